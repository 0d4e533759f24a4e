import fc from 'fast-check';
import t from 'tap';
import { readableYaml } from '../src/yaml/readable-yaml.js';
import { parseDocuments } from '../src/yaml/yaml-parser.js';

t.test('values only get the quotes and escapes that they need', async (t) => {
  for (const [value, expectedYaml] of [
    ['-c', '-c'],
    ['10.0.0.1', '10.0.0.1'],
    ['09_2026', '"09_2026"'],
    ['0X1F', '"0X1F"'],
    [12, '12'],
    ['no', '"no"'],
    ['22:22', '"22:22"'],
    ['2026-01-01T00:00:00Z', '"2026-01-01T00:00:00Z"'],
    ['{"a":1}', `'{"a":1}'`],
    ['all:\n\tcc\n', '|\n  all:\n  \tcc'],
    ['a\n\u001b[2J\u009b', '"a\\n\\e[2J\\x9B"'],
    [2n ** 62n + 1n, '4611686018427387905'],
  ])
    t.equal(readableYaml({ value }), `value: ${expectedYaml}\n`);
});

t.test('keys keep their order, and the caller chooses the layout of lists', async (t) => {
  const ports = [80, 443];
  const value = { z: [{ ports }], missing: undefined, a: ports };
  const layout = { indentsLists: false, isOneLine: (key: string) => key === 'ports' };
  t.equal(readableYaml(value, layout), 'z:\n- ports: [80, 443]\na:\n- 80\n- 443\n');
});

t.test('any string survives a YAML round trip, as a key and as a value', async (t) => {
  const stringArbitrary = fc.string({ unit: fc.constantFrom(...'a1 \n\t\r:#-,[\'"\\\u0085') });
  const property = fc.property(stringArbitrary, fc.boolean(), (text, isOneLine) => {
    const value = { list: [{ [text]: text }] };
    const [parsedValue] = parseDocuments(readableYaml(value, { isOneLine: () => isOneLine }));
    return JSON.stringify(parsedValue) === JSON.stringify(value);
  });
  t.doesNotThrow(() => fc.assert(property, { numRuns: 1_000, seed: 1 }));
});
