import { diskDriver } from '@kubelab/api/machine-disks';
import type { MayChange } from '@kubelab/wire';
import type { CloudProvider, Disks } from '../provider.js';
import type { DiskOptions } from './disks/connect.js';
import { MachineInstances } from './instances.js';
import { MachineLoadBalancers, type MachineNetwork } from './load-balancers.js';

export interface MachineOptions {
  readonly loadBalancers: MachineNetwork;
  /** The names of all nodes. Absent or empty: nodes may come and go, and this provider does not know them. */
  readonly nodes?: MayChange<readonly string[]> | undefined;
  /** Absent: the nodes share no folder, so there are no disks. */
  readonly disks?: DiskOptions | undefined;
}

/** A cloud that is a single machine, or the containers of one. */
export function machineProvider({ loadBalancers, nodes, disks }: MachineOptions): CloudProvider {
  return {
    name: 'kubelab',
    loadBalancers: new MachineLoadBalancers(loadBalancers),
    ...(nodes === undefined ? {} : { instances: new MachineInstances(nodes) }),
    ...(disks === undefined ? {} : { disks: machineDisks(disks) }),
  };
}

function machineDisks(options: DiskOptions): Disks {
  return {
    driver: diskDriver,
    className: 'disk',
    connect: async (cluster) => (await import('./disks/connect.js')).connectDisks(options, cluster),
  };
}
