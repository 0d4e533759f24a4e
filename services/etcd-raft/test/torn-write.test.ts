// Tests which invalid frames at the end of a log count as interrupted writes.

import t from 'tap';
import { encodeHeader, frameAt, headerBytes } from '../src/wal/frames.js';
import { isTornWrite } from '../src/wal/torn-write.js';

const sectorBytes = 512;
/** Frames that begin at, shortly before and far from the start of a sector. */
const positions = [0, 100, 487, 488, 489, 500, 511, 512];
const filled = (length: number) => Buffer.from(Array.from({ length }, (_, index) => 1 + ((index * 7) % 255)));
const payloads = {
  small: () => filled(40),
  large: () => filled(1_100),
  'with blank sectors': () => Buffer.concat([filled(30), Buffer.alloc(1_100), filled(3)]),
  'with zeros at its end': () => Buffer.concat([filled(30), Buffer.alloc(600)]),
};

function segmentWith(position: number, payload: Uint8Array): Buffer {
  const { header } = encodeHeader(position, [payload]);
  return Buffer.concat([filled(position), header, payload, Buffer.alloc(1_024)]);
}

const flipBit = (segment: Buffer, bit: number) =>
  segment.writeUInt8(segment.readUInt8(bit >> 3) ^ (1 << (bit % 8)), bit >> 3);

for (const [name, createPayload] of Object.entries(payloads)) {
  t.test(`no flipped bit in a frame counts as a torn write: ${name}`, async (t) => {
    const payload = createPayload();
    const missedBits = positions.flatMap((position) => {
      const segment = segmentWith(position, payload);
      // All bits of the header, and one in each byte of the payload.
      const headerBits = Array.from({ length: 8 * headerBytes }, (_, bit) => bit);
      const payloadBits = Array.from(payload, (_, offset) => 8 * (headerBytes + offset) + (offset % 8));
      return [...headerBits, ...payloadBits].filter((bit) => {
        flipBit(segment, 8 * position + bit);
        const isTorn = isTornWrite(segment, position);
        flipBit(segment, 8 * position + bit);
        return isTorn;
      });
    });
    t.strictSame(missedBits, []);
  });

  t.test(`any subset of a frame's sectors counts as a torn write, at any file size: ${name}`, async (t) => {
    const refused: string[] = [];
    for (const position of positions)
      for (let lostSectors = 0; lostSectors < 32; lostSectors += 1) {
        const segment = segmentWith(position, createPayload());
        for (let offset = position; offset < segment.length; offset += 1)
          if ((lostSectors >> Math.floor(offset / sectorBytes)) & 1) segment[offset] = 0;
        for (const size of [position + 1, position + headerBytes + 1, 1_024, segment.length]) {
          const file = segment.subarray(0, size);
          if (frameAt(file, position) === undefined && !isTornWrite(file, position))
            refused.push(`position ${position}, sectors ${lostSectors}, size ${size}`);
        }
      }
    t.strictSame(refused, []);
  });
}

t.test('a short last sector explains a mismatch only if other bytes in it would match', async (t) => {
  for (const tail of [[1], [0, 128], [9, 9, 9], [0, 0, 0, 1]]) {
    const head = filled(sectorBytes - headerBytes);
    t.ok(isTornWrite(segmentWith(0, Buffer.concat([head, Buffer.from(tail)])).fill(0, sectorBytes), 0));
    const overwritten = segmentWith(0, Buffer.concat([head, Buffer.alloc(tail.length)])).fill(7, 100, 120);
    t.equal(isTornWrite(overwritten, 0), tail.length >= 4, `${tail.length} bytes`);
  }
});

t.test('zeros that fill no sector, or that a later write follows, are damage', async (t) => {
  t.notOk(isTornWrite(segmentWith(0, filled(1_100)).fill(0, 1_100), 0));
  t.notOk(isTornWrite(segmentWith(0, filled(1_100)).fill(0, 0, headerBytes), 0));
  t.notOk(isTornWrite(segmentWith(0, filled(1_100)).fill(0, 512, 1_024).fill(1, 1_536), 0));
});
