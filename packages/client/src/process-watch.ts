import { dialWire, type WireContext } from '@kubelab/wire';
import { type Address, NetworkError, type TlsMaterial } from '@kubelab/world';

const confirmTimeoutMs = 3_000;

/**
 * Observes whether the process at an address still runs. When a process exits, its machine closes its
 * connections and refuses new ones. A process that is paused, disconnected or slow never counts as exited,
 * because these cases cannot be distinguished.
 */
export interface ProcessWatch {
  /**
   * When the process was first found to have exited (monotonic time). Undefined while it
   * runs, or while nothing is known.
   */
  readonly exitedAtMs: number | undefined;
  /** Whether the process has ever responded during this watch. */
  readonly hasResponded: boolean;
  /**
   * False while the process has exited or is unresponsive. The connection to an unresponsive process closes
   * after a few seconds.
   */
  readonly isConnected: boolean;
  /**
   * Connects again to confirm that nothing listens at the address, because the process may have been
   * restarted.
   */
  confirmExited(): Promise<boolean>;
  close(): void;
}

interface ProcessWatchOptions {
  readonly address: Address;
  readonly tls: TlsMaterial;
  /**
   * The name of the watched component, which identifies the connection in traces and in injected network
   * faults.
   */
  readonly to: string;
  /** Called each time the process is found to have exited. */
  readonly onExit?: () => void;
}

export type WatchProcess = (options: Omit<ProcessWatchOptions, 'tls'>) => ProcessWatch;

/** A component that can be watched and can watch others. */
export interface WatchableProcess {
  /**
   * The address at which other components watch this process. If it listens on 0.0.0.0, the component's name
   * is used as the hostname.
   */
  readonly address: Address;
  readonly watch: WatchProcess;
}

export function createWatchableProcess(
  context: WireContext,
  { name, address, tls }: { readonly name: string; readonly address: Address; readonly tls: TlsMaterial },
): WatchableProcess {
  return {
    address: { ...address, host: address.host === '0.0.0.0' ? name : address.host },
    watch: (options) => watchProcess(context, { ...options, tls }),
  };
}

function watchProcess(context: WireContext, options: ProcessWatchOptions): ProcessWatch {
  const { address, tls, to, onExit } = options;
  const { clock, network } = context.world;
  let exitedAtMs: number | undefined;
  let hasResponded = false;
  const client = dialWire(context, {
    addresses: [address],
    tls,
    to,
    onRefused: () => {
      // Ignore "connection refused" while a fault blocks the link. A node that is cut off or powered off must
      // look unresponsive, as on a real network. `hello` is the handshake message of a connection.
      if (exitedAtMs !== undefined || context.links.faultFor(to, 'hello')?.blocked === true) return;
      exitedAtMs = clock.monotonicMs();
      onExit?.();
    },
    onOpen: () => {
      exitedAtMs = undefined;
      hasResponded = true;
    },
  });
  return {
    get exitedAtMs() {
      return exitedAtMs;
    },
    get hasResponded() {
      return hasResponded;
    },
    get isConnected() {
      return client.connected;
    },
    confirmExited: async () => {
      if (exitedAtMs === undefined) return false;
      try {
        const connection = await network.connect({
          address,
          tls,
          messageBytesMax: 1_024,
          timeoutMs: confirmTimeoutMs,
        });
        connection.close(1000, 'only a look');
        return false;
      } catch (error) {
        if (!(error instanceof NetworkError)) throw error;
        return error.code === 'refused' || error.code === 'unreachable';
      }
    },
    close: () => void client.close(),
  };
}
