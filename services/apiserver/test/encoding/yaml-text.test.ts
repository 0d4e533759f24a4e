import { yamlText } from '@kubelab/api';
import fc from 'fast-check';
import t from 'tap';
import { parse } from 'yaml';
import { checkProperty } from '../fuzz/fuzz-support.js';

t.test('yamlText formats an object like `kubectl get -o yaml`', async (t) => {
  const pod = {
    kind: 'Pod',
    apiVersion: 'v1',
    metadata: {
      name: 'web',
      labels: { 'app.kubernetes.io/name': 'web', on: 'yes', version: '1.0' },
      finalizers: [],
    },
    spec: {
      containers: [
        { name: 'c', image: 'nginx:1.27', args: ['-c', 'echo a\necho b\n'], resources: {}, tty: false },
      ],
      tolerations: [{ key: 'a b', tolerationSeconds: 300 }],
    },
  };
  t.equal(
    yamlText(pod),
    `apiVersion: v1
kind: Pod
metadata:
  finalizers: []
  labels:
    app.kubernetes.io/name: web
    "on": "yes"
    version: "1.0"
  name: web
spec:
  containers:
  - args:
    - "-c"
    - |
      echo a
      echo b
    image: nginx:1.27
    name: c
    resources: {}
    tty: false
  tolerations:
  - key: a b
    tolerationSeconds: 300
`,
  );
});

t.test('strings that look like other types are quoted', async (t) => {
  const ambiguousScalars = [
    '',
    'true',
    'No',
    'y',
    'null',
    '~',
    '1',
    '-1',
    '0x1',
    '1e3',
    'E0',
    '.5',
    '1:30',
    '2026-01-01',
    'a: b',
    'a #b',
  ];
  const yamlSyntaxStrings = [
    '- a',
    '? a',
    '*a',
    '&a',
    '!a',
    '%a',
    '@a',
    '`a',
    '"a"',
    "'a'",
    '{a}',
    '[a]',
    'a:',
    ' a',
    'a ',
    '<<',
    '=',
    '---',
  ];
  for (const text of [
    ...ambiguousScalars,
    ...yamlSyntaxStrings,
    'a\n b\n',
    'a\n\n',
    '\na',
    'a \nb',
    'a\tb\nc',
    'a\u2028b',
    'a\r\nb',
    '\ufeffa',
  ])
    for (const version of ['1.1', '1.2'] as const)
      t.strictSame(
        parse(yamlText({ a: [text], [text]: { b: text } }), { version }),
        { a: [text], [text]: { b: text } },
        JSON.stringify(text).replaceAll('\u2028', ' (a separator) '),
      );
});

t.test('random JSON values survive a round trip through YAML 1.1 and 1.2 parsers', async (t) => {
  const arbitraryText = fc.oneof(
    fc.string(),
    fc.string({ unit: fc.constantFrom('a', ' ', '\n', ':', '#', '-', '1', "'", 'é', '\t') }),
  );
  const { value } = fc.letrec((tie) => ({
    value: fc.oneof(
      { maxDepth: 4 },
      arbitraryText,
      fc.integer(),
      fc.boolean(),
      fc.constant(null),
      fc.array(tie('value'), { maxLength: 3 }),
      fc.dictionary(
        arbitraryText.filter((key) => key !== '__proto__'),
        tie('value'),
        { maxKeys: 3 },
      ),
    ),
  }));
  const property = fc.asyncProperty(value, async (generatedValue) => {
    const jsonValue: unknown = JSON.parse(JSON.stringify(generatedValue));
    for (const version of ['1.1', '1.2'] as const)
      if (
        JSON.stringify(toSortedEntries(parse(yamlText(jsonValue), { version }))) !==
        JSON.stringify(toSortedEntries(jsonValue))
      )
        throw new Error(yamlText(jsonValue));
  });
  await checkProperty(t, 'YAML round trip', property, 400);
});

function toSortedEntries(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(toSortedEntries);
  if (typeof value !== 'object' || value === null) return value;
  return Object.entries(value)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([key, field]) => [key, toSortedEntries(field)]);
}
