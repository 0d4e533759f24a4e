import { instancesOf, peerFlagsOf } from '@kubelab/topology';
import t from 'tap';
import { topologyOf } from '../src/cluster/cluster-options.js';
import { composeLayoutOf } from '../src/cluster/container-layout.js';

t.test(
  'in docker compose, only history-0 and the dashboard have the supervisor in their list of peer addresses',
  async (t) => {
    const layout = composeLayoutOf(topologyOf({ nodes: 1 }));
    const instancesWithSupervisorAddress = instancesOf(layout.topology).filter((instance) =>
      JSON.stringify(peerFlagsOf(layout, instance)).includes('supervisor=supervisor:'),
    );
    t.strictSame(
      instancesWithSupervisorAddress.map(({ name }) => name),
      ['history-0', 'dashboard-0'],
    );
  },
);
