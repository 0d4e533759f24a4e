import t from 'tap';
import { selectNamespace } from '../src/features/kubeconfig/context-namespace.js';

/**
 * A kubeconfig with one context. In the test, the server `here` is the kubelab cluster, and `there` is
 * another cluster.
 */
const kubeconfigFor = (server: string, namespace?: string) => ({
  'current-context': server,
  contexts: [{ name: server, context: { cluster: server, namespace } }],
  clusters: [{ name: server, cluster: { server } }],
});

t.test("the namespace of kubectl's context is used only if that context is for this cluster", async (t) => {
  t.equal(
    selectNamespace(
      [undefined, kubeconfigFor('here', 'shop'), kubeconfigFor('there', 'prod')],
      kubeconfigFor('here'),
    ),
    'shop',
  );
  t.equal(selectNamespace([kubeconfigFor('there', 'prod')], kubeconfigFor('here')), 'default');
  t.equal(selectNamespace([{ contexts: 3 }], kubeconfigFor('here', 'own')), 'own');
});
