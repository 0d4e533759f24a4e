import type { FaultableNode } from '@kubelab/component';
import type { ClusterDns } from '../../pod/sources/dns.js';
import type { ProbeClient } from '../../probes/client.js';
import type { SimulatedRuntime } from '../../runtime/hollow/contract.js';
import type { HollowNodesOptions } from '../hollow-nodes.js';

/**
 * A node of the in-browser cluster or the simulation. Its pods run no real processes, but have simulated
 * files and networking. The machine's state survives kubelet restarts.
 */
export interface SimulatedMachine {
  readonly nodeName: string;
  readonly nodeIp: string;
  readonly podCidr: string;
  readonly capacity: HollowNodesOptions['capacity'];
  readonly clusterDns: ClusterDns;
  readonly runtime: SimulatedRuntime;
  readonly probeClient: ProbeClient;
  /** The folder of static pods on the kubelet's disk. Default: there are no static pods. */
  readonly manifestDirectory?: string | undefined;
  /** Absent in simulations without chaos-0. */
  readonly faults?: FaultableNode;
  /** Replaces the content of a folder of the machine. `files` maps relative paths to file contents. */
  writeFolder(path: string, files: ReadonlyMap<string, string>): void;
  /**
   * Returns undefined if there is no such file. The method is omitted on machines whose containers do not
   * write files.
   */
  readFile?(path: string): string | undefined;
}
