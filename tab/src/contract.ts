import type { ApiRequest, ApiTransport } from '@kubelab/client';
import type { WireContext } from '@kubelab/wire';
import type { Address, TlsMaterial } from '@kubelab/world';
import type { Tty } from './pods/system/tty.js';

/**
 * Interfaces of the cluster that is simulated in a browser tab. They connect the cluster (cluster/), its
 * nodes and pods (pods/) and the shell (shell/).
 *
 * The simulation must be deterministic for a given seed and user input. Simulated code may therefore await
 * only operations of its `World`, and must not use dynamic import(), Node.js streams, Intl or module-level
 * state.
 *
 * The dashboard calls the RPC methods `kubelet.containerLogs`, `kubelet.stats` and `kubelet.page` from
 * outside the simulation, even while it is paused. So these methods must respond immediately, draw no random
 * numbers, and change nothing.
 */

/** The user's machine, which is a host of the simulation. */
export interface ShellContext {
  readonly wire: WireContext;
  /** The user's certificate, with the groups system:masters and kubelab:operators. */
  readonly tls: TlsMaterial;
  readonly api: ApiTransport;
  /** The RPC addresses of all components. */
  readonly components: Readonly<Record<string, Address>>;
  /** Serves `supervisor.status` and `supervisor.control`. */
  readonly supervisor: Address;
  /** The user's files by name. The dashboard's editor shares them. */
  readonly files: Map<string, string>;
}

/** These folders of the user's machine are on a disk of their own, which the dashboard's editor lacks. */
export const hiddenFolders = ['/.kube', '/tmp'];

export interface CommandIo {
  stdout(text: string): void;
  stderr(text: string): void;
  /** The terminal input. If absent, the input is empty. */
  readonly stdin?: Tty;
  /** Aborts at Ctrl+C, unless a program in a pod handles that key. */
  readonly signal: AbortSignal;
  /** Opens the editor. Returns the saved text, or undefined if the user cancels. */
  edit(name: string, text: string): Promise<string | undefined>;
  /** Reports each request of kubectl before it is sent. */
  readonly onApiRequest?: (request: ApiRequest) => void;
}

export interface Shell {
  /** Returns the exit code. Several commands may run at a time. */
  run(line: string, io: CommandIo): Promise<number>;
  /**
   * Returns the words that can replace the last word. Completion must not affect the simulation: it may only
   * use `reader` and read files, and must not change state that run() uses, such as the discovery cache.
   */
  complete(line: string, reader: ApiTransport): Promise<readonly string[]>;
}
