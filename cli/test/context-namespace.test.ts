import t from 'tap';
import { selectNamespace } from '../src/features/kubeconfig/context-namespace.js';

const config = (server: string, namespace?: string) => ({
  'current-context': server,
  contexts: [{ name: server, context: { cluster: server, namespace } }],
  clusters: [{ name: server, cluster: { server } }],
});

t.test('only a context of this cluster chooses the namespace', async (t) => {
  t.equal(
    selectNamespace([undefined, config('here', 'shop'), config('there', 'prod')], config('here')),
    'shop',
  );
  t.equal(selectNamespace([config('there', 'prod')], config('here')), 'default');
  t.equal(selectNamespace([{ contexts: 3 }], config('here', 'own')), 'own');
});
