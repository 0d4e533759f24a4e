import { failureCauseOf, formatSeconds, type Subject, type Telemetry } from '@kubelab/telemetry';
import type { ConnectionLoss } from './contract.js';
import { limits } from './limits.js';

const lossDescriptions: Readonly<Record<ConnectionLoss, string>> = {
  cut: 'the connection closed',
  silent: 'it does not respond to pings',
  leaving: 'it is shutting down',
};

/**
 * Records how a client loses its server and fails over to another one, as steps in the timeline of an
 * incident report.
 */
export class FailoverRecorder {
  readonly #telemetry: Telemetry;
  readonly #subject: Subject<'link'>;
  readonly #failsOverImmediately: boolean;
  #lostServer: string | undefined;

  /**
   * `serverKind` is the servers' component kind. `failsOverImmediately`: the client looks for another server
   * immediately, and not only with its next request.
   */
  constructor(
    telemetry: Telemetry,
    serverKind: string,
    { failsOverImmediately }: { readonly failsOverImmediately: boolean },
  ) {
    this.#telemetry = telemetry;
    this.#subject = `link/${telemetry.instance}/${serverKind}`;
    this.#failsOverImmediately = failsOverImmediately;
  }

  recordLoss(server: string, loss: ConnectionLoss): void {
    if (this.#lostServer === server) return;
    this.#lostServer = loss === 'silent' && !this.#failsOverImmediately ? undefined : server;
    // The step's `wait` shows this timeout beside Kubernetes' default. `endsHere` tells the report not to
    // expect a later recovery step.
    const value = formatSeconds(limits.pingAfterMs + limits.silenceMaxMs);
    const kubernetesDefault = '45 s in client-go, 40 s for connections to etcd';
    this.#telemetry.tracer.recordStep({
      kind: 'connection.lost',
      subject: this.#subject,
      // The etcd client fails over long before it closes an unresponsive connection, so its step only says
      // that the old connection closed.
      text: `${loss === 'silent' && !this.#failsOverImmediately ? 'closes its old connection to' : 'loses'} ${server}: ${lossDescriptions[loss]}`,
      causes: [{ ...failureCauseOf(server), inferred: loss === 'silent' ? true : undefined }],
      wait:
        loss === 'silent'
          ? {
              setting: 'the fixed limit for silent connections',
              value,
              kubernetes: kubernetesDefault,
              since: 'the last answer',
            }
          : undefined,
      endsHere: this.#failsOverImmediately ? undefined : true,
    });
  }

  /** Records that the client leaves an apiserver that has lost etcd. */
  recordLeaving(server: string): void {
    this.#lostServer = server;
    this.#telemetry.tracer.recordStep({
      kind: 'connection.lost',
      subject: this.#subject,
      text: `leaves ${server}: its requests to etcd do not complete`,
      causes: [{ kind: 'api.stalled', subject: `api/${server}/writes` }],
      wait: {
        setting: 'the fixed limit for an apiserver without etcd',
        value: formatSeconds(limits.notServingAfterMs + limits.steadyMinMs),
        kubernetes: "set by the load balancer's health check",
      },
    });
  }

  /** Records the reconnection or failover. Does nothing if no server has been lost. */
  recordRecovery(server: string | undefined): void {
    if (this.#lostServer === undefined || server === undefined) return;
    const text = server === this.#lostServer ? `reconnects to ${server}` : `switches to ${server}`;
    this.#lostServer = undefined;
    const subject = this.#subject;
    const causes = [{ kind: 'connection.lost', subject } as const];
    this.#telemetry.tracer.recordStep({ kind: 'connection.moved', subject, server, text, causes });
  }
}
