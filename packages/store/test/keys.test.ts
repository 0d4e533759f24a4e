import t from 'tap';
import { prefixEnd } from '../src/index.js';

t.test(
  'prefixEnd() returns the first key after all keys with the prefix, and does not modify its input',
  async (t) => {
    // Each case is a prefix and its expected range end, in hex.
    const cases = [
      ['612f', '6130'],
      ['61ff', '62'],
      ['ffff', '00'],
      ['', '00'],
    ] as const;
    for (const [prefixHex, expectedEnd] of cases)
      for (const prefix of [Buffer.from(prefixHex, 'hex'), new Uint8Array(Buffer.from(prefixHex, 'hex'))]) {
        t.equal(Buffer.from(prefixEnd(prefix)).toString('hex'), expectedEnd);
        t.equal(Buffer.from(prefix).toString('hex'), prefixHex);
      }
  },
);
