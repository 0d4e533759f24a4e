import { ApiError, isKubeObject, type Lease } from '@kubelab/api';
import type { Telemetry } from '@kubelab/telemetry';
import type { Address, Timer, World } from '@kubelab/world';
import { electionTimes, holderAnnotations, holderNameOf } from '../leader-election.js';
import { recordLeaseLost, recordTakeover } from '../lease-steps.js';
import type { ApiRequest, ApiResponse, ApiTransport } from '../transport.js';

const leasesPath = '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases';
/** Timeout for annotating the Lease. The program waits meanwhile, and must not miss its renew deadline. */
const annotateTimeoutMs = 2_000;

export interface ObservedLeaseOptions {
  readonly world: World;
  readonly telemetry: Pick<Telemetry, 'log' | 'tracer'>;
  readonly transport: ApiTransport;
  /** The name of the Lease. */
  readonly lease: string;
  /** The name of this component instance, such as `scheduler-0`. */
  readonly name: string;
  /** The address to which standbys connect to detect that this process has exited. */
  readonly address: Address;
  /** Called whenever the program becomes the leader. The signal aborts when the program stops leading. */
  readonly lead?: ((signal: AbortSignal) => Promise<void>) | undefined;
}

/**
 * Tracks whether an external program, such as the real kube-scheduler, is the leader, by inspecting its
 * requests for the leader election Lease. The program's holder identity is not known in advance, so any
 * successful write that names a holder is taken to mean that the program holds the Lease.
 */
export class ObservedLease {
  readonly #options: ObservedLeaseOptions;
  /** The Lease as the program last saw it. */
  #lastSeenLease: Lease | undefined;
  #usesElection = false;
  #hasLed = false;
  #term: { readonly identity: string; readonly controller: AbortController } | undefined;
  #expiryTimer: Timer | undefined;

  constructor(options: ObservedLeaseOptions) {
    this.#options = options;
  }

  /**
   * The role is `serving` if the program has never requested the Lease, so it runs without leader election.
   */
  get role(): 'active' | 'standby' | 'serving' {
    if (this.#term !== undefined) return 'active';
    return this.#usesElection ? 'standby' : 'serving';
  }

  /** Inspects a request of the program and its response. Returns the response to pass on to the program. */
  async observe({ method, path, query }: ApiRequest, response: ApiResponse): Promise<ApiResponse> {
    const isElectionLeasePath = path === `${leasesPath}/${this.#options.lease}`;
    if (isElectionLeasePath) this.#usesElection = true;
    const lease = isElectionLeasePath || path === leasesPath ? parseLease(response) : undefined;
    if (lease?.metadata.name !== this.#options.lease || query?.dryRun !== undefined) return response;
    const previousLease = this.#lastSeenLease;
    this.#lastSeenLease = lease;
    this.#usesElection = true;
    const holder = lease.spec?.holderIdentity ?? '';
    if (this.#term !== undefined && this.#term.identity !== holder) this.#loseLease(undefined);
    if (holder === '' || method === 'GET' || method === 'DELETE') return response;
    if (this.#term === undefined) this.#startTerm(holder, previousLease);
    this.#expiryTimer?.cancel();
    const durationMs = durationMsOf(lease);
    this.#expiryTimer = this.#options.world.timers.setTimeout(() => this.#loseLease(durationMs), durationMs);
    if (holderNameOf(lease) === this.#options.name) return response;
    return { ...response, body: (await this.#annotate(lease, holder)) ?? response.body };
  }

  /** Ends the current leadership term. Called when the program exits or loses the Lease. */
  stop(): void {
    this.#expiryTimer?.cancel();
    this.#term?.controller.abort();
    this.#term = undefined;
  }

  #startTerm(identity: string, previousLease: Lease | undefined): void {
    const { telemetry, lease, name, lead } = this.#options;
    telemetry.log.info({ lease, identity }, 'started leading');
    recordTakeover(
      { tracer: telemetry.tracer, name: lease, identity: name },
      {
        previousHolder: previousLease && holderNameOf(previousLease),
        isReleased: !previousLease?.spec?.holderIdentity,
        expiredAfterMs: previousLease && durationMsOf(previousLease),
        timeMs: undefined,
        hasLed: this.#hasLed,
      },
    );
    this.#hasLed = true;
    this.#term = { identity, controller: new AbortController() };
    void lead?.(this.#term.controller.signal);
  }

  #loseLease(expiredAfterMs: number | undefined): void {
    const { telemetry, lease, name } = this.#options;
    telemetry.log.info({ lease }, 'stopped leading');
    // A released Lease is not recorded as lost: the program releases it on a normal shutdown.
    if (this.#lastSeenLease?.spec?.holderIdentity)
      recordLeaseLost({ tracer: telemetry.tracer, name: lease, identity: name }, expiredAfterMs);
    this.stop();
  }

  /**
   * Annotates the Lease with this instance's address, so that kubelab's standbys take over as soon as this
   * process exits. That is safe, because the program reaches the API only through this process. Returns the
   * updated Lease, because the program needs its resourceVersion for the next renewal. If the update fails,
   * it is retried at the next renewal.
   */
  async #annotate({ metadata }: Lease, identity: string): Promise<Uint8Array | undefined> {
    const { transport, telemetry, lease, name, address } = this.#options;
    const annotations = { ...metadata.annotations, ...holderAnnotations(identity, address, name) };
    const body = JSON.stringify({ ...this.#lastSeenLease, metadata: { ...metadata, annotations } });
    try {
      const path = `${leasesPath}/${lease}`;
      const response = await transport.request({
        method: 'PUT',
        path,
        body: Buffer.from(body),
        deadlineMs: annotateTimeoutMs,
      });
      return response.code === 200 ? response.body : undefined;
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      telemetry.log.debug({ lease, error: error.message }, 'the Lease could not be annotated');
      return undefined;
    }
  }
}

function durationMsOf({ spec }: Lease): number {
  const dayMs = 86_400_000;
  return Math.min(dayMs, (spec?.leaseDurationSeconds ?? 0) * 1000 || electionTimes.leaseDurationMs);
}

function parseLease({ code, headers, body }: ApiResponse): Lease | undefined {
  if (code >= 300 || !(headers['content-type'] ?? '').startsWith('application/json')) return undefined;
  const value: unknown = JSON.parse(new TextDecoder().decode(body));
  return isLease(value) ? value : undefined;
}

const isLease = (value: unknown): value is Lease => isKubeObject(value) && value.kind === 'Lease';
