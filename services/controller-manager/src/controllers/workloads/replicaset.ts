import { type ReplicaSet, type ReplicationController, replicaSetKind } from '@kubelab/api';
import { replicationControllerKind } from '../../kinds.js';
import { createReplicaController } from './replicas.js';

export const replicaSetController = createReplicaController<ReplicaSet>({
  name: 'replicaset',
  eventSource: 'replicaset-controller',
  kind: replicaSetKind,
  selectorOf: (set) => set.spec?.selector ?? {},
});

/** ReplicationControllers have a selector that is a plain map and defaults to the template's labels. */
export const replicationController = createReplicaController<ReplicationController>({
  name: 'replicationcontroller',
  eventSource: 'replication-controller',
  kind: replicationControllerKind,
  selectorOf: ({ spec }) => ({ matchLabels: spec?.selector ?? spec?.template?.metadata?.labels ?? {} }),
});
