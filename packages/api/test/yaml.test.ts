import { propertiesOf } from '@kubelab/world/helpers';
import t from 'tap';
import { decodeYamlBody, parseFirstDocument, parseJson, parseManifests, parseYaml } from '../src/index.js';
import { apiErrorOf } from './support.js';

const tooDeepError = /^400 error converting YAML to JSON: nested deeper than 100 levels$/;

t.test('scalars are parsed as in Kubernetes', async (t) => {
  const text = 'a: 0644\nb: 0o644\nc: 644\nd: "0644"\ne: 08\nf: 1.0\ng: 2020-01-01\nh: ~\ni: true\nj: "no"\n';
  t.strictSame(parseYaml(text), {
    a: 420,
    b: 420,
    c: 644,
    d: '0644',
    e: 8,
    f: 1,
    g: '2020-01-01',
    h: null,
    i: true,
    j: 'no',
  });
});

t.test('booleans, strings and numbers are parsed by the rules of YAML 1.1, as in kubectl', async (t) => {
  t.strictSame(parseYaml('[y, Y, Yes, on, ON, n, NO, Off, yEs, tRUE, "yes", !!str no]'), [
    true,
    true,
    true,
    true,
    true,
    false,
    false,
    false,
    'yEs',
    'tRUE',
    'yes',
    'no',
  ]);
  t.strictSame(parseYaml('[1_000, 0b11, 0X1F, -017, 0_7, 1_0.5, 08, 1:30, 10.0.0.1, _1, 0x]'), [
    1000,
    3,
    31,
    -15,
    7,
    10.5,
    8,
    '1:30',
    '10.0.0.1',
    '_1',
    '0x',
  ]);
  t.strictSame(parseYaml('yes: 1\n017: 2\n"on": 3\n'), { true: 1, 15: 2, on: 3 });
});

t.test('JSON is valid YAML', async (t) => {
  t.strictSame(parseYaml('{"a": [1, {"b": "c\\n"}]}'), { a: [1, { b: 'c\n' }] });
});

t.test('anchors and merge keys are resolved', async (t) => {
  t.strictSame(parseYaml('a: &a {x: 1, z: 2}\nb:\n  <<: *a\n  z: 3\n'), {
    a: { x: 1, z: 2 },
    b: { x: 1, z: 3 },
  });
});

t.test('brackets and spaces inside strings and comments do not count as nesting', async (t) => {
  const brackets = '[{'.repeat(200);
  t.strictSame(parseYaml(`a: "${brackets}"`), { a: brackets });
  t.strictSame(parseYaml(`a: '${brackets}'`), { a: brackets });
  t.strictSame(parseYaml(`a: x${brackets}`), { a: `x${brackets}` });
  t.strictSame(parseYaml(`# ${brackets}\na: 1 # ${brackets}\n`), { a: 1 });
  t.strictSame(parseYaml(`a: |\n  ${brackets}\n  ${' '.repeat(500)}x\nb: 1\n`), {
    a: `${brackets}\n${' '.repeat(500)}x\n`,
    b: 1,
  });
  t.strictSame(parseYaml(`a: "x\n${' '.repeat(500)}y"\n`), { a: 'x y' });
  t.strictSame(parseYaml(`- "]]]]"\n- "${brackets}"\n`), [']]]]', brackets]);
});

t.test('nesting depth is limited in flow style, block style and JSON', async (t) => {
  const nestedKeys = Array.from({ length: 150 }, (_, index) => `${' '.repeat(index)}a:`).join('\n');
  t.match(
    apiErrorOf(() => parseYaml('['.repeat(5000))),
    tooDeepError,
  );
  t.match(
    apiErrorOf(() => parseYaml(`"]]]]]": ${'{a: '.repeat(150)}`)),
    tooDeepError,
  );
  t.match(
    apiErrorOf(() => parseYaml(`${'- '.repeat(150)}a`)),
    tooDeepError,
  );
  t.match(
    apiErrorOf(() => parseYaml(`${'- '.repeat(500_000)}a`)),
    tooDeepError,
    'deep nesting is refused before the parser recurses',
  );
  t.match(
    apiErrorOf(() => parseYaml(`a:\n  ${'- '.repeat(500_000)}a`)),
    tooDeepError,
  );
  t.match(
    apiErrorOf(() => parseYaml(`${'? '.repeat(500_000)}a`)),
    tooDeepError,
  );
  t.match(
    apiErrorOf(() => parseYaml(nestedKeys)),
    tooDeepError,
  );
  t.match(
    apiErrorOf(() => parseJson(new TextEncoder().encode('['.repeat(101) + ']'.repeat(101)))),
    /^400 error decoding JSON: nested deeper than 100 levels$/,
  );
  const deepJson = `${'['.repeat(100_000)}1234567890123456789${']'.repeat(100_000)}`;
  t.match(
    apiErrorOf(() => parseJson(Buffer.from(deepJson))),
    /^400 error decoding JSON: nested deeper than 100 levels$/,
  );
  t.ok(parseYaml(`${'['.repeat(100)}${']'.repeat(100)}`));
});

t.test('an alias that expands too far, or contains itself, is refused', async (t) => {
  const listOfTen = (name: string) => `[${Array.from({ length: 10 }, () => name).join(', ')}]`;
  const anchorLine = (name: string, element: string) => `${name}: &${name} ${listOfTen(element)}\n`;
  const billionLaughs = ['x', '*a', '*b', '*c', '*d', '*e', '*f', '*g', '*h']
    .map((element, index) => anchorLine('abcdefghi'.charAt(index), element))
    .join('');
  t.match(
    apiErrorOf(() => parseYaml(billionLaughs)),
    /^400 .*document contains excessive aliasing/,
  );
  t.match(
    apiErrorOf(() => parseYaml('a: &a [*a]')),
    tooDeepError,
  );
  t.match(
    apiErrorOf(() => parseYaml('a: *x')),
    /^400 error converting YAML to JSON: yaml: unknown anchor 'x' referenced/,
  );
});

t.test('each alias becomes a separate copy, and 500 aliases are accepted', async (t) => {
  const value = parseYaml(`a: &a {x: [1]}\nb: [${'*a, '.repeat(500)}]\n`) as { a: object; b: object[] };
  t.equal(value.b.length, 500);
  t.strictSame(value.b[499], { x: [1] });
  t.not(value.b[0], value.b[1], 'otherwise setting a default in one alias would change the other');
});

t.test('the error for a duplicate key includes the line number', async (t) => {
  t.equal(
    apiErrorOf(() => parseYaml('a: 1\nb:\n  c: 1\n  "c": 2\n')),
    '400 error converting YAML to JSON: yaml: line 4: key "c" already set in map',
  );
});

t.test('a key that is not a string is refused', async (t) => {
  for (const text of ['? [a]\n: 1\n', '{{a: 1}: 2}', '? {a: 1}\n'])
    t.match(
      apiErrorOf(() => parseYaml(text)),
      /^400 .*line 1: a key has to be a string/,
      text,
    );
  t.strictSame(parseYaml('1: a\ntrue: b\n'), { 1: 'a', true: 'b' });
});

t.test('the largest YAML body that the apiserver accepts is parsed quickly', async (t) => {
  const lengthMax = 1.5 * 2 ** 20;
  const podYaml =
    '- kind: Pod\n  metadata: {name: a, labels: {a: b}}\n  spec:\n    containers:\n      - name: "c"\n';
  for (const [label, repeatedText, suffix] of [
    ['objects', podYaml, ''],
    ['items', '- a\n', ''],
    ['flow style', '- {a: 1}\n', ''],
    ['empty lines before the document', '\n', '---\na: 1'],
    ['empty lines with CRLF endings', ' \r\n', '---\na: 1'],
  ] as const) {
    const text = repeatedText.repeat((lengthMax - suffix.length) / repeatedText.length) + suffix;
    const cpuBefore = process.cpuUsage();
    parseYaml(text, lengthMax);
    const { user, system } = process.cpuUsage(cpuBefore);
    // A slow machine needs 3 s. Quadratic work on this many lines takes minutes.
    t.ok(user + system < 10_000_000, `${label}: ${user + system} µs`);
  }
});

t.test('a map with many keys takes linear time', async (t) => {
  const makeMapYaml = (count: number) =>
    `a:\n${Array.from({ length: count }, (_, index) => `  k${index}: v\n`).join('')}`;
  // If each key were compared with all previous ones, this would take 450 million comparisons
  // and exceed the test's time limit.
  const value = parseYaml(makeMapYaml(30_000));
  t.equal(Object.keys(Object.values(propertiesOf(value)).at(0) ?? {}).length, 30_000);
});

t.test('for invalid YAML, the error names the problem', async (t) => {
  for (const text of ['a: [1', 'a: "x', '\tb: 1', 'a: b: c', '- a\nb: 1'])
    t.match(
      apiErrorOf(() => parseYaml(text)),
      /^400 error converting YAML to JSON: yaml: /,
      text,
    );
});

t.test('a manifest contains all objects of all documents, and the items of lists', async (t) => {
  const text = [
    '# only a comment',
    '---',
    'apiVersion: v1\nkind: Pod\nmetadata: {name: a}',
    '---',
    'apiVersion: v1\nkind: List\nitems:\n- apiVersion: v1\n  kind: Pod\n  metadata: {name: b}',
    '---',
    '',
  ].join('\n');
  t.strictSame(
    parseManifests(text).map((object) => object.metadata.name),
    ['a', 'b'],
  );
  t.strictSame(parseManifests(''), []);
});

t.test('a manifest that is not an object is rejected, and the error includes the line number', async (t) => {
  const validPrefix = 'apiVersion: v1\nkind: Pod\nmetadata: {}\n---\n---\n';
  for (const text of [
    'a',
    '[]',
    'kind: Pod',
    'apiVersion: v1\nkind: Pod',
    'apiVersion: 1\nkind: Pod\nmetadata: {}',
  ])
    t.throws(() => parseManifests(validPrefix + text), {
      message: /^line 6: a manifest needs apiVersion, kind and metadata.name/,
    });
});

t.test('an unquoted name that YAML reads as another type is refused like in Kubernetes', async (t) => {
  const parsePod = (metadata: string) => parseManifests(`apiVersion: v1\nkind: Pod\nmetadata: ${metadata}\n`);
  t.throws(() => parsePod('{name: 123}'), {
    message:
      'line 3: Pod in version "v1" cannot be handled as a Pod: json: cannot unmarshal number into Go struct field ObjectMeta.metadata.name of type string',
  });
  t.throws(() => parsePod('{name: true}'), /cannot unmarshal bool into .*metadata\.name/);
  t.throws(() => parsePod('{name: a, namespace: [x]}'), /array into .*metadata\.namespace/);
  t.throws(() => parsePod('{generateName: 1}'), /number into .*metadata\.generateName/);
  t.equal(parsePod('{generateName: a-}').length, 1);
});

t.test('an object whose kind ends with List is not a list if it has a name', async (t) => {
  const text = 'apiVersion: a.b/v1\nkind: AllowList\nmetadata: { name: a }\nitems: [b]\n';
  t.match(parseManifests(text), [{ kind: 'AllowList', items: ['b'] }]);
});

t.test('only the first of several documents is parsed', async (t) => {
  for (const [text, value] of [
    ['a: 1\n---\na: 2\n', { a: 1 }],
    ['---\na: 1\n---\n[[[', { a: 1 }],
    ['# c\n---\na: 1\n...\nb: {', { a: 1 }],
    ['%YAML 1.2\n---\na: 1\n', { a: 1 }],
    ['a: |\n  x\n  ---\nb: 2\n', { a: 'x\n---\n', b: 2 }],
    ['a: "x\n  --- y"\n', { a: 'x --- y' }],
    ['a: "---"\nb: 1\n', { a: '---', b: 1 }],
    ['\ufeffa: 1\n', { a: 1 }],
    ['', undefined],
  ] as const)
    t.strictSame(parseYaml(text), value, JSON.stringify(text));
});

t.test('JSON in a YAML document is read by the rules of YAML', async (t) => {
  t.strictSame(parseYaml('{"a": [1, {"b": null}], "c": "\\u00e9"}'), { a: [1, { b: null }], c: 'é' });
  t.strictSame(parseYaml('{a: "\\x41", b: 0644}'), { a: 'A', b: 420 }, 'flow style is not parsed as JSON');
  t.match(
    apiErrorOf(() => parseYaml('{"a": 1, "a": 2}')),
    /^400 .*key "a" already set in map$/,
  );
  t.match(
    apiErrorOf(() => parseYaml(`{"a":${'['.repeat(200)}${']'.repeat(200)}}`)),
    tooDeepError,
  );
});

t.test('UTF-16 with a byte-order mark is decoded, and errors name other encodings', async (t) => {
  const text = 'apiVersion: v1\nkind: ConfigMap\nmetadata: { name: crème }\n';
  const littleEndian = Buffer.from(`\ufeff${text}`, 'utf16le');
  for (const bytes of [littleEndian, Buffer.from(littleEndian).swap16(), Buffer.from(`\ufeff${text}`)])
    t.match(parseManifests(decodeYamlBody(bytes)), [{ metadata: { name: 'crème' } }]);
  t.match(
    apiErrorOf(() => decodeYamlBody(Buffer.from(text, 'latin1'))),
    /^400 .*the text is not valid UTF-8: it may be saved as Windows-1252 or Latin-1; save it as UTF-8$/,
  );
});

t.test('a duplicate key can be reported as a warning instead of an error', async (t) => {
  const duplicates: string[] = [];
  t.strictSame(parseYaml('a: 1\nb: 2\na: 3\n', undefined, duplicates), { a: 3, b: 2 });
  t.strictSame(duplicates, ['line 3: key "a" already set in map']);
});

t.test('indentation is ignored within brackets and quotes, like in go-yaml', async (t) => {
  const text = 'a:\n  - args: [\n      x,\n    ]\n    b: {\nc: "d\ne"\n}\n    f: |\n      g\n';
  for (const lineEnd of ['\n', '\r\n'])
    t.strictSame(parseYaml(text.replaceAll('\n', lineEnd)), {
      a: [{ args: ['x'], b: { c: 'd e' }, f: 'g\n' }],
    });
  t.match(
    apiErrorOf(() => parseYaml(`a: [\n${'1,\n'.repeat(600)}]`)),
    /line 501: a file of this size may have at most 499 unindented lines within brackets or quotes; indent/,
  );
});

t.test('!!binary is decoded, as kubectl does', async (t) => {
  t.strictSame(parseFirstDocument('a: !!binary aGk=\nb: !!binary |\n  aG\n  k=\n'), { a: 'hi', b: 'hi' });
  t.throws(() => parseFirstDocument('a: !!binary "%%%"'), /binary/);
});
