import type { FaultableNode } from '@kubelab/component';
import type { ClusterDns } from '../../pod/sources/dns.js';
import type { ProbeClient } from '../../probes/client.js';
import type { SimulatedRuntime } from '../../runtime/hollow/contract.js';
import type { HollowNodesOptions } from '../hollow-nodes.js';

/** A node without processes whose pods still have files and a network. It outlives its kubelets. */
export interface SimulatedMachine {
  readonly nodeName: string;
  readonly nodeIp: string;
  readonly podCidr: string;
  readonly capacity: HollowNodesOptions['capacity'];
  readonly clusterDns: ClusterDns;
  readonly runtime: SimulatedRuntime;
  readonly probeClient: ProbeClient;
  /** Absent in simulations without chaos-0. */
  readonly faults?: FaultableNode;
  /** Replaces the content of a folder of the machine. `files` has texts by their relative paths. */
  writeFolder(path: string, files: ReadonlyMap<string, string>): void;
  /** Returns undefined if there is no such file. Absent if containers write none. */
  readFile?(path: string): string | undefined;
}
