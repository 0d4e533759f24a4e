import t from 'tap';
import { eventLabel } from '../src/message-label.js';

const labelOf = (object: object) => eventLabel(Buffer.from(`${JSON.stringify({ type: 'ADDED', object })}\n`));

t.test("a watch event is labelled with its object's kind and name, not with nested fields", async (t) => {
  const ownerReferences = [{ kind: 'ReplicaSet', name: 'web' }];
  t.strictSame(labelOf({ metadata: { ownerReferences, name: 'web-1' }, kind: 'Pod' }), {
    kind: 'watch pods ADDED',
    key: 'Pod/web-1',
  });
  // Nested `name` and `kind` fields with the value "planted", which the label must not pick up.
  const decoyFields = { name: 'planted', kind: 'planted', long: '}"name":"planted"\\'.repeat(100) };
  t.equal(
    labelOf({ data: decoyFields, kind: 'Secret', metadata: { annotations: decoyFields, name: 'db' } })?.key,
    'Secret/db',
  );
});

t.test('a JSON log line is not labelled as a watch event', async (t) => {
  t.equal(eventLabel(Buffer.from('{"type":"login","kind":"user","name":"planted"}\n')), undefined);
});
