import { diskDriver } from '@kubelab/api/machine-disks';
import type { MaybeLive } from '@kubelab/wire';
import type { CloudProvider, Disks } from '../provider.js';
import type { DiskOptions } from './disks/connect.js';
import { MachineInstances } from './instances.js';
import { MachineLoadBalancers, type MachineNetwork } from './load-balancers.js';

export interface MachineOptions {
  readonly loadBalancers: MachineNetwork;
  /** The names of all nodes. If absent or empty, the provider neither initializes nor deletes Nodes. */
  readonly nodes?: MaybeLive<readonly string[]> | undefined;
  /** Not set if the nodes share no directory. The provider then offers no disks. */
  readonly disks?: DiskOptions | undefined;
}

/**
 * Creates kubelab's built-in cloud provider, for a cluster whose nodes are processes or containers on a
 * single machine.
 */
export function createMachineProvider({ loadBalancers, nodes, disks }: MachineOptions): CloudProvider {
  return {
    name: 'kubelab',
    loadBalancers: new MachineLoadBalancers(loadBalancers),
    ...(nodes === undefined ? {} : { instances: new MachineInstances(nodes) }),
    ...(disks === undefined ? {} : { disks: createMachineDisks(disks) }),
  };
}

function createMachineDisks(options: DiskOptions): Disks {
  return {
    driver: diskDriver,
    storageClassName: 'disk',
    connect: async (connectOptions) =>
      (await import('./disks/connect.js')).connectDisks(options, connectOptions),
  };
}
