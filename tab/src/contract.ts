import type { ApiTransport } from '@kubelab/client';
import type { ComponentConfig, RunningComponent } from '@kubelab/component';
import type { WireContext } from '@kubelab/wire';
import type { Address, Identity, TlsMaterial, World } from '@kubelab/world';

/**
 * The boundary between the cluster (cluster/), its nodes and pods (pods/) and the shell (shell/).
 *
 * A run is a function of its seed and its inputs. So this code waits only for its world: no import() that is
 * awaited during the run, no streams of Node.js, no Intl, and no state in modules.
 */

/** A component on a simulated host of the same name. The supervisor starts, kills and pauses it. */
export interface HostDefinition {
  /** `node-1`, `kube-proxy-1`, `dns-0` */
  readonly name: string;
  /** `kubelet`, `kube-proxy`, `dns` */
  readonly component: string;
  readonly identity: Identity;
  /** Connections to this address reach the host too. */
  readonly ip?: string;
  /** Called at each start. It serves `config.debug` at `config.listen`. A killed component just stops. */
  start(world: World, config: ComponentConfig): Promise<RunningComponent>;
  /** Called if a fault affects the whole node, including its pods. */
  machineChanged?(state: HostState): void;
}

export type HostState = 'running' | 'paused' | 'down';

export interface ClusterLayout {
  readonly apiservers: readonly Address[];
  readonly nodeNames: readonly string[];
  readonly serviceCidr: string;
  stateOf(host: string): HostState;
  /** Returns the world of a further host, which no fault affects. */
  world(host: string): World;
}

/**
 * Kubelets, kube-proxies, DNS servers and the network of pods. The page reads `kubelet.containerLogs`,
 * `kubelet.stats` and `kubelet.page` from outside of the run, also during a pause. So these methods must
 * answer at once, draw no random numbers, and change nothing.
 */
export interface Nodes {
  readonly hosts: readonly HostDefinition[];
  /** Sends a GET from the host of `world`. Returns an error message, or undefined for the status 200. */
  httpFailure(
    world: World,
    target: Address & { readonly path: string },
    timeoutMs: number,
  ): Promise<string | undefined>;
}

/** The user's machine, which is a host of the simulation. */
export interface ShellContext {
  readonly wire: WireContext;
  /** Has the groups system:masters and kubelab:operators. */
  readonly tls: TlsMaterial;
  readonly api: ApiTransport;
  /** The wire addresses of all components. */
  readonly components: Readonly<Record<string, Address>>;
  /** Serves `supervisor.status` and `supervisor.control`. */
  readonly supervisor: Address;
  /** The user's files by name. The page's editor shares them. */
  readonly files: Map<string, string>;
}

export interface CommandIo {
  stdout(text: string): void;
  stderr(text: string): void;
  /** Aborts at Ctrl+C. */
  readonly signal: AbortSignal;
  /** Opens the editor. Returns the saved text, or undefined if the user cancels. */
  edit(name: string, text: string): Promise<string | undefined>;
}

export interface Shell {
  /** Returns the exit code. Several commands may run at a time. */
  run(line: string, io: CommandIo): Promise<number>;
  /**
   * Returns the words that can replace the last word. Completion is no part of the run: it may only use
   * `reader` and read files, and must leave nothing behind that run() uses, such as a cache of discovery.
   */
  complete(line: string, reader: ApiTransport): Promise<readonly string[]>;
}
