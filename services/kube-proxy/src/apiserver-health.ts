import type { ApiserverMonitor } from '@kubelab/client/apiserver-monitor';
import type { Logger } from '@kubelab/telemetry';
import type { Timers } from '@kubelab/world';
import type { HandshakeMeter } from './handshake-meter.js';
import type { BackendHealth } from './proxy/tcp-proxy.adapter.js';
import type { ConnectStream } from './proxy/tcp-stream.js';
import type { Backend } from './rules/endpoints.js';
import type { DesiredListener } from './rules/rules.js';

/** An apiserver is unresponsive if it responds to no connection for this long after a ClientHello. */
const responseMsMax = 2_000;
/** As long as kubectl waits for a handshake. A resumed apiserver responds to the open check immediately. */
const checkTimeoutMs = 10_000;
/** The pause after a check that could not connect. */
const recheckMs = 250;

interface ApiserverHealthOptions {
  readonly timers: Timers;
  readonly log: Logger;
  readonly connect: ConnectStream;
  readonly meter: HandshakeMeter;
  readonly monitor: Pick<ApiserverMonitor, 'serving' | 'connected' | 'whenConnected'>;
}

interface Suspect {
  readonly isUnresponsive: boolean;
  /** Cancels its timeout or its health check. */
  cancel(): void;
}

const keyOf = ({ host, port }: Backend): string => `${host}:${port}`;

/**
 * The health checks of the API endpoint. They keep new connections away from an apiserver that is down, has
 * lost etcd, or has stopped responding. The monitor's connections show the first two.
 *
 * The clients' handshakes show the third sooner. Once such an apiserver gets no more clients, the endpoint
 * checks it: it connects, sends a FIN, and waits for the process to close too.
 */
export class ApiserverHealth implements BackendHealth {
  readonly #options: ApiserverHealthOptions;
  /** The apiservers that have received a ClientHello since their last response. */
  readonly #suspects = new Map<string, Suspect>();

  constructor(options: ApiserverHealthOptions) {
    this.#options = options;
  }

  whenKnown(callback: () => void): void {
    this.#options.monitor.whenConnected(callback);
  }

  /**
   * Apiservers without etcd are the second choice, because they can still serve their caches. Unresponsive
   * ones remain the last resort, so that a client waits instead of being reset.
   */
  withHealthyBackends(listener: DesiredListener): DesiredListener {
    const responsive = listener.backends.filter(
      (backend) => !this.#suspects.get(keyOf(backend))?.isUnresponsive,
    );
    const { monitor } = this.#options;
    const choices = [
      monitor.connected(monitor.serving(responsive)),
      monitor.connected(responsive),
      monitor.connected(listener.backends),
      responsive,
    ];
    return { ...listener, backends: choices.find((backends) => backends.length > 0) ?? listener.backends };
  }

  /** Implements `TcpConnectionOptions.beginResponseWait`. */
  beginResponseWait(backend: Backend, firstBytes?: Uint8Array): ((hasResponse: boolean) => void) | undefined {
    const { meter, timers, log } = this.#options;
    const endWait = meter.begin(backend.name, firstBytes);
    if (endWait === undefined) return undefined;
    if (firstBytes !== undefined && !this.#suspects.has(keyOf(backend))) {
      const timeout = timers.setTimeout(() => {
        log.info(
          { apiserver: backend.name },
          'an apiserver does not respond; new connections go to the others',
        );
        this.#check(backend);
      }, responseMsMax);
      this.#suspects.set(keyOf(backend), { isUnresponsive: false, cancel: () => timeout.cancel() });
    }
    return (hasResponse) => {
      endWait(hasResponse);
      // Without `firstBytes`, the attempt to connect has failed.
      if (firstBytes === undefined) {
        if (!this.#suspects.get(keyOf(backend))?.isUnresponsive) this.#check(backend);
      } else if (hasResponse) this.#clear(backend);
    };
  }

  stop(): void {
    for (const suspect of this.#suspects.values()) suspect.cancel();
  }

  #clear(backend: Backend): void {
    this.#suspects.get(keyOf(backend))?.cancel();
    this.#suspects.delete(keyOf(backend));
  }

  /** Checks that cannot connect are repeated until the monitor has noticed the loss, which takes seconds. */
  #check(backend: Backend): void {
    const { connect, meter, timers, monitor } = this.#options;
    this.#clear(backend);
    // The meter times the checks too. Otherwise, a stall would seem to end with its last client.
    let endWait: ((hasResponse: boolean) => void) | undefined;
    const onResponse = (): void => {
      endWait?.(true);
      this.#clear(backend);
    };
    const stream = connect(backend, (isConnected) => {
      if (!isConnected) {
        timeout.cancel();
        timeout = timers.setTimeout(repeat, recheckMs);
        return;
      }
      endWait = meter.begin(backend.name);
      stream.start({ onData: onResponse, onEnd: onResponse, onError: onResponse });
      stream.end();
    });
    const repeat = (): void => {
      endWait?.(false);
      if (endWait !== undefined || monitor.connected([backend]).length > 0) this.#check(backend);
      else this.#clear(backend);
    };
    let timeout = timers.setTimeout(repeat, checkTimeoutMs);
    const cancel = (): void => {
      timeout.cancel();
      stream.close();
    };
    this.#suspects.set(keyOf(backend), { isUnresponsive: true, cancel });
  }
}
