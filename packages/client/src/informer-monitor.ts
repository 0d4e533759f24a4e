import { ApiError, type KindInfo, qualifiedResource } from '@kubelab/api';
import type { Logger, Tracer } from '@kubelab/telemetry';
import type { Timer, World } from '@kubelab/world';
import type { Client } from './client.js';
import { type Stall, type StallCondition, stallCondition, stallStep } from './stall-reports.js';

const checkEveryMs = 1_000;
/** A check that is later or slower than this shows a busy machine, on which slow requests prove nothing. */
const checkDelayMaxMs = 1_000;
/** A kind is stalled if the apiserver still refuses it after having been ready for this long. */
const refusedForMs = 3_000;
/** The same for requests that hang, or fail as they do in an outage or under overload. */
const unavailableForMs = 15_000;
const unavailableCodes = [429, 503, 504];

export type Verb = 'list' | 'watch';

/** The names of the controllers that use an informer. */
export interface InformerUsers {
  /** These controllers do not reconcile while the kind cannot be listed. */
  readonly waiting: Set<string>;
  /** These controllers continue with their other kinds. */
  readonly continuing: Set<string>;
}

export interface MonitoredInformer {
  readonly kind: KindInfo;
  /** Undefined for an informer that a component reads directly. */
  readonly users?: InformerUsers | undefined;
}

/** The requests of one verb since its last success. */
interface Attempts {
  readonly informer: MonitoredInformer;
  readonly verb: Verb;
  readonly sinceMs: number;
  lastFailure?: { readonly error: ApiError; readonly atMs: number };
  isStalled?: true;
}

interface MonitorOptions {
  readonly world: World;
  readonly log: Logger;
  readonly tracer?: Tracer | undefined;
  /** The component's name. Without it, stalls are only logged. */
  readonly instance?: string;
}

const monitorsByClient = new WeakMap<Client, InformerMonitor>();

/** Monitors the informers that this client starts from now on. Clients with one base share it. */
export function monitorInformers(client: Client, options: MonitorOptions): InformerMonitor {
  const monitor = monitorOf(client) ?? new InformerMonitor(client.base, options);
  monitorsByClient.set(client.base, monitor);
  return monitor;
}

export const monitorOf = (client: Client): InformerMonitor | undefined => monitorsByClient.get(client.base);

/**
 * Finds stalled informers: those whose lists or watches keep failing or hanging while the apiserver's /readyz
 * responds promptly. An API outage or a busy machine is therefore no stall. A stall ends only when a request
 * succeeds, or when the informer stops. While all informers work, the monitor does nothing.
 */
export class InformerMonitor {
  readonly #client: Client;
  readonly #options: MonitorOptions;
  readonly #attempts: Readonly<Record<Verb, Map<MonitoredInformer, Attempts>>> = {
    list: new Map(),
    watch: new Map(),
  };
  /** The start of the current series of successful checks. */
  #apiReadySinceMs: number | undefined;
  #timer: Timer | undefined;
  #isChecking = false;
  /** Identifies the stalls that the last incident step has reported. */
  #reportedKey = '';

  constructor(client: Client, options: MonitorOptions) {
    this.#client = client;
    this.#options = options;
  }

  /** For `RunningComponent.hostConditions`, through which `kubelab status` and `why` learn of a stall. */
  conditions(): StallCondition[] {
    const stalls = this.#stalls();
    return stalls.length === 0 ? [] : [stallCondition(this.#options.instance ?? '', stalls)];
  }

  isStalled(informer: MonitoredInformer, verb: Verb): boolean {
    return this.#attempts[verb].get(informer)?.isStalled === true;
  }

  started(informer: MonitoredInformer, verb: Verb): void {
    if (this.#attempts[verb].has(informer)) return;
    this.#attempts[verb].set(informer, { informer, verb, sinceMs: this.#nowMs() });
    this.#scheduleCheck();
  }

  failed(informer: MonitoredInformer, verb: Verb, error: ApiError): void {
    this.started(informer, verb);
    const attempts = this.#attempts[verb].get(informer);
    if (attempts !== undefined) attempts.lastFailure = { error, atMs: this.#nowMs() };
  }

  /** Call this when the informer no longer waits for these verbs. */
  settled(informer: MonitoredInformer, ...verbs: readonly Verb[]): void {
    const wasStalled = verbs.some((verb) => this.isStalled(informer, verb));
    for (const verb of verbs) this.#attempts[verb].delete(informer);
    if (wasStalled) {
      const resource = qualifiedResource(informer.kind);
      this.#options.log.info({ resource, verbs }, 'this kind is no longer stalled');
      // Several stalls often end together, so the next check reports those that remain.
      if (this.#stalls().length === 0) this.#report();
    }
    if (this.#attempts.list.size + this.#attempts.watch.size > 0) return;
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#apiReadySinceMs = undefined;
  }

  #nowMs(): number {
    return this.#options.world.clock.monotonicMs();
  }

  #allAttempts(): Attempts[] {
    return [...this.#attempts.list.values(), ...this.#attempts.watch.values()];
  }

  #scheduleCheck(): void {
    if (this.#timer !== undefined || this.#isChecking) return;
    const dueAtMs = this.#nowMs() + checkEveryMs;
    this.#timer = this.#options.world.timers.setTimeout(() => void this.#check(dueAtMs), checkEveryMs);
  }

  async #check(dueAtMs: number): Promise<void> {
    this.#timer = undefined;
    this.#isChecking = true;
    const isReady = (await this.#isApiReady()) && this.#nowMs() - dueAtMs <= checkDelayMaxMs;
    this.#isChecking = false;
    const allAttempts = this.#allAttempts();
    this.#apiReadySinceMs =
      isReady && allAttempts.length > 0 ? (this.#apiReadySinceMs ?? dueAtMs) : undefined;
    for (const attempts of allAttempts) {
      if (attempts.isStalled || !this.#hasLastedTooLong(attempts)) continue;
      attempts.isStalled = true;
      const { resource, verb, reason, users } = this.#describe(attempts);
      this.#options.log.warn(
        { resource, error: reason, controllers: [...(users?.waiting ?? []), ...(users?.continuing ?? [])] },
        `cannot ${verb} this kind although the apiserver is ready; retrying`,
      );
    }
    this.#report();
    if (allAttempts.length > 0) this.#scheduleCheck();
  }

  async #isApiReady(): Promise<boolean> {
    try {
      const request = { method: 'GET', path: '/readyz', deadlineMs: checkDelayMaxMs } as const;
      return (await this.#client.transport.request(request)).code === 200;
    } catch (error) {
      if (error instanceof ApiError) return false;
      throw error;
    }
  }

  #hasLastedTooLong({ sinceMs, lastFailure }: Attempts): boolean {
    if (this.#apiReadySinceMs === undefined) return false;
    const fromMs = Math.max(sinceMs, this.#apiReadySinceMs);
    const isRefused = lastFailure !== undefined && !unavailableCodes.includes(lastFailure.error.code);
    return (
      (isRefused && lastFailure.atMs - fromMs >= refusedForMs) || this.#nowMs() - fromMs >= unavailableForMs
    );
  }

  #describe({ informer: { kind, users }, verb, sinceMs, lastFailure }: Attempts): Stall {
    const { code, message } = lastFailure?.error ?? {};
    return {
      resource: qualifiedResource(kind),
      verb,
      reason: message === undefined ? 'no response' : `status ${code}: ${message.trim()}`,
      // Failures during an earlier API outage belong to that outage.
      ageMs: this.#nowMs() - Math.max(sinceMs, (this.#apiReadySinceMs ?? 0) - checkEveryMs),
      users,
    };
  }

  #stalls(): Stall[] {
    return this.#allAttempts()
      .filter(({ isStalled }) => isStalled)
      .map((attempts) => this.#describe(attempts));
  }

  #report(): void {
    const { tracer, instance } = this.#options;
    const stalls = this.#stalls();
    const key = stalls.map(({ verb, resource }) => `${verb} ${resource}`).join();
    if (key === this.#reportedKey) return;
    const isFirst = this.#reportedKey === '';
    this.#reportedKey = key;
    if (tracer !== undefined && instance !== undefined)
      tracer.recordStep(stallStep(instance, stalls, { nowMs: tracer.nowMs(), isFirst }));
  }
}
