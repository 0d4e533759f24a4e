// Compose starts one container at a time, in random order, and needs about 0.4 s for each. The servers go
// first, so that they become ready while the other containers start, and so that no client backs off. The
// other containers wait for the idle container `cli`, which starts together with the servers.

import type { ComponentKind } from '@kubelab/topology';

/** The load balancer needs longest to start and to stop, because it publishes over twenty ports. */
export const firstKinds: readonly ComponentKind[] = ['etcd-raft', 'apiserver', 'load-balancer'];

/** Values of `depends_on`. With either, a container starts only after `set-up` has succeeded. */
export const startsFirst = { 'set-up': '*completed' };
export const startsLater = { cli: '*started' };
