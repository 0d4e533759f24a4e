import t from 'tap';
import { decodeDocument, encodeDocument } from '../src/index.js';

const supportedFormat = 2;
const decode = (text: string) => decodeDocument('a.json', text, supportedFormat);

t.test('a document keeps its fields and its format; without a format it is format 1', async (t) => {
  t.strictSame(JSON.parse(encodeDocument(supportedFormat, { a: 1 })), { format: 2, a: 1 });
  t.strictSame(decode(encodeDocument(supportedFormat, { a: [1] })), { a: [1] });
  t.strictSame(decode('{"a":1}'), { a: 1 });
  t.strictSame(decodeDocument('a.json', new TextEncoder().encode('\ufeff{"a":1}\r\n'), supportedFormat), {
    a: 1,
  });
});

t.test('a newer format and malformed content throw different errors', async (t) => {
  t.throws(() => decode('{"format":3,"b":{}}'), {
    name: 'NewerFormatError',
    message:
      /^a\.json was written by a newer version of kubelab \(format 3; this version reads up to format 2\)/,
  });
  for (const text of ['', '{"a":', '[]', 'null', '1', '{"format":"3"}', '{"format":0}', '{"format":1.5}'])
    t.throws(() => decode(text), { name: 'DamagedDocumentError' }, text);
});
