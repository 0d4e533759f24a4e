import t from 'tap';
import { eventLabel } from '../src/message-label.js';

const labelOf = (object: object) => eventLabel(Buffer.from(`${JSON.stringify({ type: 'ADDED', object })}\n`));

t.test('an event is labelled with the kind and the name of its own object', async (t) => {
  const ownerReferences = [{ kind: 'ReplicaSet', name: 'web' }];
  t.strictSame(labelOf({ metadata: { ownerReferences, name: 'web-1' }, kind: 'Pod' }), {
    kind: 'watch pods ADDED',
    key: 'Pod/web-1',
  });
  const values = { name: 'planted', kind: 'planted', long: '}"name":"planted"\\'.repeat(100) };
  t.equal(
    labelOf({ data: values, kind: 'Secret', metadata: { annotations: values, name: 'db' } })?.key,
    'Secret/db',
  );
});

t.test('a line of a log has no label', async (t) => {
  t.equal(eventLabel(Buffer.from('{"type":"login","kind":"user","name":"planted"}\n')), undefined);
});
