import t from 'tap';
import { jsonText, parseExact } from '../src/index.js';

t.test(
  'large 64-bit integers parse to exact bigints, and all other values parse as with JSON.parse',
  async (t) => {
    const largeInteger = 1234567890123456789n;
    for (const [text, value] of [
      ['1234567890123456789', largeInteger],
      ['-9223372036854775808', -(2n ** 63n)],
      ['9007199254740993', 2n ** 53n + 1n],
      ['9007199254740991', 2 ** 53 - 1],
      ['9223372036854775808', 2 ** 63],
      ['1234567890123456789.5e3', Number('1234567890123456789.5e3')],
      ['1234567890123456789e3', Number('1234567890123456789e3')],
      ['"1234567890123456789"', '1234567890123456789'],
      [
        '{"1234567890123456789":[1,{"a":1234567890123456789}]}',
        { '1234567890123456789': [1, { a: largeInteger }] },
      ],
      [
        '["\\u0001", "\\u00011234567890123456789", 1234567890123456789]',
        ['\u0001', `\u0001${largeInteger}`, largeInteger],
      ],
      ['{"\\u00015":1234567890123456789, "a\\"b": "\\\\"}', { '\u00015': largeInteger, 'a"b': '\\' }],
      ['{"__proto__":1234567890123456789}', JSON.parse('{"__proto__":0}')],
    ] as const) {
      const parsedValue = parseExact(text);
      if (text.includes('__proto__')) t.equal(jsonText(parsedValue), text);
      else t.strictSame(parsedValue, value, text);
      t.strictSame(parseExact(jsonText(parsedValue)), parsedValue, `${text}, written`);
      t.strictSame(parseExact(jsonText(parsedValue, 2)), parsedValue, `${text}, indented`);
    }
    t.throws(() => parseExact('{"a":1234567890123456789'), SyntaxError);
    t.equal(jsonText({ a: undefined, b: [largeInteger] }), '{"b":[1234567890123456789]}');
    t.equal(jsonText(undefined), 'null');
  },
);
