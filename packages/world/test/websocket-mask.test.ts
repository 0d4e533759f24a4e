import t from 'tap';
import { mask, unmask } from '../src/websocket-mask.js';

t.test('masking follows RFC 6455 at each alignment and length, and changes no other byte', async (t) => {
  const key = Uint8Array.of(0x81, 0x02, 0x7f, 0xf4);
  const source = Uint8Array.from({ length: 80 }, (_, index) => index * 7);
  const wrongCases: string[] = [];
  for (let offset = 0; offset < 8; offset++)
    for (let length = 0; length <= 70; length++) {
      const expected = new Uint8Array(90);
      expected.set(
        source.subarray(0, length).map((byte, index) => byte ^ (key[index % 4] ?? 0)),
        offset,
      );
      const output = new Uint8Array(90);
      mask(source, key, output, offset, length);
      if (output.join() !== expected.join()) wrongCases.push(`mask ${offset} ${length}`);
      const masked = output.subarray(offset, offset + length);
      unmask(masked, key);
      if (masked.join() !== source.subarray(0, length).join()) wrongCases.push(`unmask ${offset} ${length}`);
    }
  t.strictSame(wrongCases, []);
});
