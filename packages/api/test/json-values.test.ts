import fc from 'fast-check';
import t from 'tap';
import { deepClone, duplicateFields, parseTextStrictly } from '../src/json/json.js';

const fastCheckOptions = { seed: 1, numRuns: 300 };
/**
 * Generates object keys and strings. The set is small, so that duplicate keys are likely, and it includes
 * quotes, colons and backslashes, which could confuse a scanner.
 */
const keyArbitrary = fc.constantFrom('a', 'b', ':', '"', '\\', '\\"', '":', '\\\\', '__proto__');
// Generates JSON source text, which unlike a JavaScript object can contain duplicate keys.
const { text } = fc.letrec<{ text: string }>((tie) => ({
  text: fc.oneof(
    { maxDepth: 3 },
    keyArbitrary.map((text) => JSON.stringify(text)),
    fc.array(tie('text'), { maxLength: 3 }).map((items) => `[${items.join(', ')}]`),
    fc
      .array(fc.tuple(keyArbitrary, tie('text')), { maxLength: 4 })
      .map((fields) => `{${fields.map(([key, value]) => `${JSON.stringify(key)} : ${value}`).join(',')}}`),
  ),
}));

t.test('`parseTextStrictly` finds every duplicate key', async (t) => {
  let casesWithDuplicates = 0;
  const findsAllDuplicates = (json: string) => {
    const expectedPaths = duplicateFields(json);
    if (expectedPaths.length > 0) casesWithDuplicates += 1;
    return parseTextStrictly(json).duplicates.length === expectedPaths.length;
  };
  t.doesNotThrow(() => fc.assert(fc.property(text, findsAllDuplicates), fastCheckOptions));
  t.ok(casesWithDuplicates > 10);
});

t.test('`deepClone` preserves the JSON, even with a `__proto__` field', async (t) => {
  const isClonedExactly = (json: string) => {
    const value: unknown = JSON.parse(json);
    return JSON.stringify(deepClone(value)) === JSON.stringify(value);
  };
  t.doesNotThrow(() => fc.assert(fc.property(text, isClonedExactly), fastCheckOptions));
});

t.test('a repeated key is found even with many spaces before its colon', async (t) => {
  t.strictSame(duplicateFields(`{"a": 1, "a"${' '.repeat(40)}: 2}`), ['a']);
});
