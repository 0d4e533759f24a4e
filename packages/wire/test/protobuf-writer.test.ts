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

for (const [name, [write, hex]] of Object.entries(cases))
  t.test(`${name} is written correctly, also if the buffer must grow for it`, async (t) => {
    const wrong: number[] = [];
    for (let filled = 0; filled <= 1_100; filled += 1) {
      const writer = new ProtobufWriter();
      for (let at = 0; at < filled; at += 1) writer.varint(7);
      write(writer);
      if (Buffer.from(writer.take()).toString('hex') !== hex + '07'.repeat(filled)) wrong.push(filled);
    }
    t.strictSame(wrong, []);
  });
