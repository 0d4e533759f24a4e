import t from 'tap';
import { ProtobufWriter } from '../src/protobuf/index.js';

const cases: Readonly<Record<string, readonly [write: (writer: ProtobufWriter) => void, hex: string]>> = {
  byte: [(writer) => writer.byte(0xa5), 'a5'],
  bytes: [(writer) => writer.bytes(Uint8Array.of(1, 2)), '0102'],
  text: [(writer) => writer.text('é'), 'c3a9'],
  varint: [(writer) => writer.varint(300), 'ac02'],
  bigVarint: [(writer) => writer.bigVarint(300n), 'ac02'],
  double: [(writer) => writer.double(1), '000000000000f03f'],
};

for (const [name, [write, expectedHex]] of Object.entries(cases))
  t.test(`${name} is written correctly, also if the buffer must grow for it`, async (t) => {
    const failingFillLevels: number[] = [];
    for (let prefilledBytes = 0; prefilledBytes <= 1_100; prefilledBytes += 1) {
      const writer = new ProtobufWriter();
      for (let at = 0; at < prefilledBytes; at += 1) writer.varint(7);
      write(writer);
      // The writer fills its buffer backwards, so the value that was written last comes first.
      if (Buffer.from(writer.take()).toString('hex') !== expectedHex + '07'.repeat(prefilledBytes))
        failingFillLevels.push(prefilledBytes);
    }
    t.strictSame(failingFillLevels, []);
  });
