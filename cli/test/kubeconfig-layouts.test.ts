// Tests that adding and removing kubelab's context preserves the formatting and comments of a user's
// kubeconfig.

import assert from 'node:assert';
import fc from 'fast-check';
import t from 'tap';
import { Document, isCollection, isScalar, parse, parseDocument, visit } from 'yaml';
import { addContext, removeContext } from '../src/features/kubeconfig/merge.js';

const name = 'kubelab';
const entry = { name, cluster: { server: 'https://127.0.0.1:6443' }, user: { token: 'x' } };
const withoutContext = (text: string) => removeContext(text, { name, authority: undefined }) ?? '';
const commentsOf = (text: string) => text.match(/# note.*/g);

/**
 * Adds the context and removes it again, checking each result with an independent YAML parser. Returns the
 * final text.
 */
function roundTrip(text: string, assertSame: (actual: unknown, expected: unknown) => void): string {
  const parseConfig = (yaml: string) => parse(yaml, { merge: true }) ?? {};
  const originalConfig = parseConfig(text);
  const [clusters, users, contexts] = ['clusters', 'users', 'contexts'].map(
    (key) => originalConfig[key] ?? [],
  );
  const mergedText = addContext(text, entry);
  assertSame(parseConfig(mergedText), {
    ...originalConfig,
    clusters: [...clusters, { name, cluster: entry.cluster }],
    users: [...users, { name, user: entry.user }],
    contexts: [...contexts, { name, context: { cluster: name, user: name } }],
    'current-context': name,
  });
  const restoredText = withoutContext(mergedText);
  assertSame(parseConfig(restoredText), {
    ...originalConfig,
    clusters,
    users,
    contexts,
    'current-context': '',
  });
  assertSame(commentsOf(restoredText), commentsOf(text));
  return restoredText;
}

t.test('adding and removing a context changes only the current context', async (t) => {
  const blockYaml = `# note 1
clusters: [] # note 2
users:
    - name: 'a, [b] # c'
      user:
         token: |
           - x: # y

# note 3
contexts:
- name: prod   # note 4
current-context: prod # note 5
`;
  const json = JSON.stringify(parse(blockYaml), undefined, 2);
  for (const text of [
    blockYaml,
    blockYaml.replaceAll('\n', '\r\n'),
    blockYaml.trimEnd(),
    `---\n${blockYaml}...\n`,
    json,
  ])
    t.equal(roundTrip(text, t.strictSame), text.replace(/(current-context"?: )"?prod"?/, '$1""'));
  t.equal(JSON.parse(addContext(json, entry))['current-context'], name, 'JSON stays JSON');
});

t.test('lists may be missing, null, aliases or in brackets with comments', async (t) => {
  for (const text of [
    '# note',
    '\n',
    '---\n',
    '{}',
    '  users: # note\n  contexts: ~\n  current-context:',
    '"users": !!seq\n- name: a\n',
    'x: &x [{name: a}]\nusers: *x # note\n',
    '<<: {users: [{name: a}]}\n',
    '{\n  users: [{name: "a",}, # note 1\n  ],\n  contexts: [ # note 2\n  ],\n}\n',
  ])
    roundTrip(text, (actual, expected) => t.strictSame(actual, expected, JSON.stringify(text)));
});

t.test('the entry is removed from any position in a list', async (t) => {
  t.equal(
    withoutContext('users:\n- name: kubelab\n  user: {}\n# note\n- name: z\n'),
    'users:\n# note\n- name: z\n',
  );
  t.equal(withoutContext('users: [{name: kubelab},{name: z}]'), 'users: [{name: z}]');
  t.equal(withoutContext('users: [{name: a},{name: kubelab},{name: z}]'), 'users: [{name: a},{name: z}]');
});

t.test('a change that would also affect other fields through a YAML alias is refused', async (t) => {
  t.throws(() => addContext('users: &all\n- name: a\nx: *all\n', entry), /users cannot be changed/);
  t.throws(
    () => withoutContext('users:\n- &own {name: kubelab}\n- name: a\nx: *own\n'),
    /users cannot be changed/,
  );
});

t.test('values and comments are preserved in randomly formatted YAML', async (t) => {
  const text = fc.string({ unit: fc.constantFrom(...'a \n:#-,[]{}\'"&é😀') }).map((middle) => `a${middle}a`);
  const list = fc.array(fc.record({ name: text, more: fc.array(text, { maxLength: 2 }) }), { maxLength: 3 });
  const config = fc.record({ clusters: list, x: text, users: list, contexts: list }, { requiredKeys: [] });
  const layout = fc.record({ indent: fc.integer({ min: 2, max: 5 }), indentSeq: fc.boolean() });
  const property = fc.property(config, layout, fc.infiniteStream(fc.nat(3)), (value, options, choices) => {
    const document = new Document(value);
    const isChosen = () => choices.next().value === 0;
    visit(document, (key, node) => {
      if (isCollection(node)) node.flow = node.items.length === 0 || isChosen();
      if (isCollection(node) && isChosen()) node.commentBefore = ' note: [';
      if (isScalar(node) && key !== 'key' && isChosen()) node.comment = ' note, "';
    });
    const yamlText = document.toString(options);
    // With some of these comments, the library writes invalid YAML.
    fc.pre(parseDocument(yamlText).errors.length === 0);
    roundTrip(yamlText, assert.deepStrictEqual);
  });
  t.doesNotThrow(() => fc.assert(property, { numRuns: 50, seed: 1 }));
});
