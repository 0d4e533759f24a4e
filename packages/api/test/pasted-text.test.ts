import t from 'tap';
import { parseFirstDocument, parseManifests, parseYamlNodes } from '../src/index.js';

const configMapHeader = 'apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: a\n';

t.test('copy-and-paste mistakes in YAML are reported with their line number', async (t) => {
  const cases = [
    [`${configMapHeader}data:\n\u00a0\u00a0a: b\n`, 6, /indented with a no-break space/],
    [`${configMapHeader}data:\u00a0{}\nimmutable: true\n`, 5, /no-break space/],
    [`\`\`\`yaml\n${configMapHeader}\`\`\`\n`, 1, /Markdown fence/],
    [`${configMapHeader}data:\n  a: |\n    {{ fine }}\n  b: {{ .Values.x }}\n`, 8, /placeholder/],
    [`${configMapHeader}<<<<<<< HEAD\ndata: {}\n`, 5, /merge conflict/],
  ] as const;
  for (const parse of [parseManifests, parseFirstDocument, parseYamlNodes])
    for (const [text, line, reason] of cases)
      t.throws(() => parse(text), new RegExp(`^line ${line}: .*${reason.source}`));
});

t.test(
  'block scalars may contain any pasted text, and each document may have a byte order mark',
  async (t) => {
    const [object] = parseManifests(`${configMapHeader}data:\n  a: |\n    \u00a0b: {{ c }}\n    \`\`\`\n`);
    t.strictSame(object?.data, { a: '\u00a0b: {{ c }}\n```\n' });
    t.equal(
      parseManifests(`${configMapHeader}---\n\ufeff${configMapHeader}\ufeff---\n${configMapHeader}`).length,
      3,
    );
  },
);
