import t from 'tap';
import { deepEqual, parseJsonStrictly } from '../src/index.js';

t.test('deepEqual treats undefined fields as absent, and ignores inherited properties', async (t) => {
  const cases: readonly (readonly [unknown, unknown, boolean])[] = [
    [{ a: undefined }, {}, true],
    [{ a: 1, b: { c: [1] } }, { b: { c: [1] }, a: 1 }, true],
    [{ a: 1 }, { a: 1, b: null }, false],
    [{ constructor: 1 }, {}, false],
    [{ a: [1] }, { a: [1, 2] }, false],
    [{}, [], false],
  ];
  for (const [a, b, isEqual] of cases) {
    t.equal(deepEqual(a, b), isEqual, JSON.stringify([a, b]));
    t.equal(deepEqual(b, a), isEqual, JSON.stringify([b, a]));
  }
});

t.test('duplicate JSON keys are found regardless of escapes, white space and nesting', async (t) => {
  const cases: readonly (readonly [text: string, duplicates: readonly string[]])[] = [
    ['{"a":1,"b":{"c":"\\u0041"}}\n', []],
    ['{"a":"\\u003cb\\u003e \\u0026 \\\\u003c"}', []],
    ['{"a":1,"a":1}', ['a']],
    ['{"a":"\\u003c","a":"<"}', ['a']],
    ['{"\\u003c":1,"<":1}', ['<']],
    ['{ "a": [ {"b": 1, "b": 2} ] }', ['a[0].b']],
    ['{"10":1,"9":{"a":"","a":""}}', ['9.a']],
    ['{"a":12345678901234567890,"a":1}', ['a']],
  ];
  for (const [text, duplicates] of cases)
    t.strictSame(parseJsonStrictly(new TextEncoder().encode(text)).duplicates, duplicates, text);
});
