import { type KindInfo, secretKind } from '@kubelab/api';
import type { RequestScope } from '../request/scope.js';
import type { Storage, TxnAdditions } from '../storage/storage.js';
import { noTxnAdditions } from '../storage/storage.js';
import type {
  AdmissionObserver,
  AdmissionOptions,
  AdmissionPlugin,
  AdmitResult,
  Attributes,
  ConnectAttributes,
  ReviewedAttributes,
} from './contract.js';
import { mutatingWebhookKind } from './kinds.js';
import { createPhaseLookup, type Phase } from './phases.js';
import { admissionPlugins } from './plugins/index.js';

type PluginMethod = 'admit' | 'validate' | 'connect';

/** Runs the admission plugins in the order of plugins/index.ts. */
export class Admission {
  readonly #storage: Storage;
  readonly #observer: AdmissionObserver;
  readonly #phases: Readonly<Record<PluginMethod, (attributes: ReviewedAttributes) => Phase>>;
  /** The plugins that add conditions or writes to the etcd transaction that stores an object. */
  readonly #reservingPlugins: readonly AdmissionPlugin[];
  readonly #authorizingPlugins: readonly AdmissionPlugin[];
  readonly #cacheReadingPlugins: readonly AdmissionPlugin[];
  readonly restrictsNodes: boolean;
  readonly #mutex = new KeyedMutex();

  constructor(storage: Storage, options: AdmissionOptions, observer: AdmissionObserver) {
    this.#storage = storage;
    this.#observer = observer;
    const plugins = admissionPlugins({ ...options, storage, observer });
    this.#phases = {
      admit: createPhaseLookup('admit', plugins, observer),
      validate: createPhaseLookup('validate', plugins, observer),
      connect: createPhaseLookup('connect', plugins, observer),
    };
    this.restrictsNodes = plugins.some(({ name }) => name === 'NodeRestriction');
    this.#authorizingPlugins = plugins.filter((plugin) => plugin.authorizeWrite !== undefined);
    this.#cacheReadingPlugins = plugins.filter((plugin) => plugin.cacheCondition !== undefined);
    this.#reservingPlugins = plugins.filter(
      ({ lockKey, reserve }) => lockKey !== undefined || reserve !== undefined,
    );
  }

  /** Whether a plugin can be skipped, because no object of the kind that configures it exists. */
  #isUnconfigured(configuredBy: KindInfo | undefined, { kind, scope }: ReviewedAttributes): boolean {
    // The plugins for webhooks and policies also validate their configurations, so they must run even for the
    // first configuration, when the cache is still empty.
    if (configuredBy === undefined || kind.group === mutatingWebhookKind.group) return false;
    const cache = this.#storage.cache(configuredBy);
    return cache.loaded && cache.size === 0 && !scope.bypassesCaches;
  }

  /** Call this before `admit`. The conditions hold if the plugins' caches lack nothing that matters. */
  cacheConditions({ bypassesCaches }: RequestScope, kind: KindInfo, namespace: string): TxnAdditions {
    if (bypassesCaches || !kind.namespaced) return noTxnAdditions;
    const compare = this.#cacheReadingPlugins.flatMap(
      (plugin) => plugin.cacheCondition?.(kind, namespace) ?? [],
    );
    return { compare, operations: [] };
  }

  async admit(attributes: Attributes): Promise<void> {
    const { tracer, trace } = attributes.scope;
    const span = tracer?.start('admission mutate', 'internal', trace);
    const admit = (passAttributes: Attributes) =>
      this.#runPhase('admit', passAttributes, (plugin) => plugin.admit?.(passAttributes));
    try {
      // Like in Kubernetes, all plugins run again after a policy or webhook has changed the object, to
      // default and check the added fields.
      if (await admit(attributes)) await admit({ ...attributes, again: true });
    } catch (error) {
      span?.end(redactSpanError(attributes, error));
      throw error;
    }
    span?.end();
  }

  authorizeWrite(attributes: Attributes): void {
    for (const plugin of this.#authorizingPlugins) plugin.authorizeWrite?.(attributes);
  }

  async validate(attributes: Attributes): Promise<void> {
    const { tracer, trace } = attributes.scope;
    const span = tracer?.start('admission validate', 'internal', trace);
    try {
      await this.#runPhase('validate', attributes, (plugin) => plugin.validate?.(attributes));
    } catch (error) {
      span?.end(redactSpanError(attributes, error));
      throw error;
    }
    span?.end();
  }

  async connect(attributes: ConnectAttributes): Promise<void> {
    await this.#runPhase('connect', attributes, (plugin) => plugin.connect?.(attributes));
  }

  /** Returns whether a plugin requested that all plugins run again. */
  async #runPhase(
    method: PluginMethod,
    attributes: ReviewedAttributes,
    callPlugin: (plugin: AdmissionPlugin) => AdmitResult | undefined | Promise<AdmitResult>,
  ): Promise<boolean> {
    const { clock } = this.#observer;
    const phase = this.#phases[method](attributes);
    const { bodyKind, scope } = attributes;
    // A subresource request such as an Eviction is admitted in two parts. Webhooks and policies see the
    // request itself, and the other plugins later see the write that it causes.
    const isSubresourceRequest = bodyKind !== undefined;
    const runsAllPlugins = method === 'connect' || (!isSubresourceRequest && scope.skipsWebhooks !== true);
    let shouldReinvoke = false;
    const phaseStartedAtMs = clock.monotonicMs();
    let stepStartedAtMs = phaseStartedAtMs;
    for (const step of phase.steps) {
      if (!runsAllPlugins && step.seesOriginalRequest !== isSubresourceRequest) continue;
      if (this.#isUnconfigured(step.configuredBy, attributes)) {
        step.accepted(0);
        continue;
      }
      try {
        const result = callPlugin(step.plugin);
        // Await only real promises. Most plugins return immediately, and each await costs time.
        if ((result instanceof Promise ? await result : result) === 'again') shouldReinvoke = true;
      } catch (error) {
        step.rejected((clock.monotonicMs() - stepStartedAtMs) / 1000);
        phase.rejected((clock.monotonicMs() - phaseStartedAtMs) / 1000);
        throw error;
      }
      const nowMs = clock.monotonicMs();
      step.accepted((nowMs - stepStartedAtMs) / 1000);
      stepStartedAtMs = nowMs;
    }
    phase.accepted((stepStartedAtMs - phaseStartedAtMs) / 1000);
    return shouldReinvoke;
  }

  /**
   * Calls `write` with the conditions and writes that the plugins add to its transaction, such as a quota's
   * usage. Writes with the same key from `lockKey` run one after the other.
   */
  async withReservations<T>(
    attributes: Attributes,
    write: (txnAdditions: TxnAdditions) => Promise<T>,
  ): Promise<T> {
    for (const plugin of this.#reservingPlugins) {
      if (plugin.lockKey === undefined || this.#isUnconfigured(plugin.configuredBy, attributes)) continue;
      const key = await plugin.lockKey(attributes);
      if (key !== undefined)
        return this.#mutex.runExclusive(key, async () => write(await this.#reserve(attributes)));
    }
    return write(await this.#reserve(attributes));
  }

  async #reserve(attributes: Attributes): Promise<TxnAdditions> {
    let reservations = noTxnAdditions;
    for (const plugin of this.#reservingPlugins) {
      if (plugin.reserve === undefined || this.#isUnconfigured(plugin.configuredBy, attributes)) continue;
      const reservation = await plugin.reserve(attributes);
      if (reservation !== undefined) reservations = mergeTxnAdditions(reservations, reservation);
    }
    return reservations;
  }
}

export function mergeTxnAdditions(first: TxnAdditions, second: TxnAdditions): TxnAdditions {
  if (second === noTxnAdditions) return first;
  return {
    compare: [...first.compare, ...second.compare],
    operations: [...first.operations, ...second.operations],
  };
}

/**
 * Runs work with the same key one after the other. The queue needs no limit, because the server already
 * limits the requests in flight.
 */
class KeyedMutex {
  readonly #lastByKey = new Map<string, Promise<unknown>>();

  async runExclusive<T>(key: string, work: () => Promise<T>): Promise<T> {
    const previousWork = this.#lastByKey.get(key) ?? Promise.resolve();
    const result = previousWork.then(work, work);
    this.#lastByKey.set(key, result);
    try {
      return await result;
    } finally {
      if (this.#lastByKey.get(key) === result) this.#lastByKey.delete(key);
    }
  }
}

/**
 * Hides the error for Secrets: the history service stores spans, and a webhook's or policy's message may
 * quote secret values.
 */
function redactSpanError({ kind }: Attributes, error: unknown): unknown {
  return kind === secretKind ? 'the Secret was not admitted' : error;
}
