import { type KindInfo, type KubeObject, statusErrors } from '@kubelab/api';
import type { Logger } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';
import { Client } from './client.js';
import { Informer } from './informer.js';
import type { Reconcile, WorkQueue } from './work-queue.js';

/** A controller starts without an optional informer that has not synced after this time. */
const optionalSyncWaitMs = 5_000;

type AnyInformer = Pick<Informer<KubeObject>, 'synced' | 'isCurrent' | 'whenCurrent' | 'users' | 'stop'>;

interface Dependencies {
  readonly world: World;
  readonly log: Logger;
  readonly client: Client;
}

/**
 * Informers by kind, which start on first use. One map contains informers of different types; the cast is
 * safe because each kind has exactly one type.
 */
export class SharedInformers {
  readonly #dependencies: Dependencies;
  readonly #informersByKind = new Map<KindInfo, AnyInformer>();
  #isStopped = false;

  constructor(dependencies: Dependencies) {
    this.#dependencies = dependencies;
  }

  get<T extends KubeObject>(kind: KindInfo): Informer<T> {
    const existing = this.#informersByKind.get(kind);
    if (existing !== undefined) return existing as Informer<T>;
    const { world, log, client } = this.#dependencies;
    const users = { waiting: new Set<string>(), continuing: new Set<string>() };
    const informer = new Informer<T>(client, kind, {
      world,
      log,
      users,
      mayBeAbsent: kind.custom === undefined,
    });
    if (this.#isStopped) informer.stop();
    else informer.start();
    this.#informersByKind.set(kind, informer);
    return informer;
  }

  find(kind: KindInfo): AnyInformer | undefined {
    return this.#informersByKind.get(kind);
  }

  release(kind: KindInfo): void {
    this.#informersByKind.get(kind)?.stop();
    this.#informersByKind.delete(kind);
  }

  stop(): void {
    this.#isStopped = true;
    for (const informer of this.#informersByKind.values()) informer.stop();
  }
}

/**
 * Keeps one controller from acting on a cache that is incomplete. The controller reconciles only while all
 * informers that it has requested are current. If it requests an unsynced informer later, the running
 * reconciliations may have read an empty cache: their writes are rejected, and they are repeated.
 */
export class InformerGate {
  readonly #name: string;
  readonly #informers: SharedInformers;
  readonly #world: World;
  readonly #signal: AbortSignal;
  readonly #required = new Map<KindInfo, AnyInformer>();
  readonly #optionalKinds = new Set<KindInfo>();
  readonly #reconciliations = new Set<{ isInvalid: boolean }>();
  /** The controller's client. */
  readonly client: Client;

  constructor(
    name: string,
    informers: SharedInformers,
    { world, client }: Dependencies,
    signal: AbortSignal,
  ) {
    this.#name = name;
    this.#informers = informers;
    this.#world = world;
    this.#signal = signal;
    const { transport } = client;
    this.client = new Client(
      {
        request: (request) =>
          request.method !== 'GET' && [...this.#reconciliations].some(({ isInvalid }) => isInvalid)
            ? Promise.reject(
                statusErrors.serviceUnavailable('the controller is waiting for its caches to sync'),
              )
            : transport.request(request),
        stream: (request) => transport.stream(request),
        close: () => transport.close(),
      },
      client,
    );
  }

  require<T extends KubeObject>(kind: KindInfo): Informer<T> {
    const informer = this.#informers.get<T>(kind);
    if (this.#required.get(kind) !== informer) {
      this.#required.set(kind, informer);
      informer.users?.waiting.add(this.#name);
    }
    if (!informer.synced) for (const reconciliation of this.#reconciliations) reconciliation.isInvalid = true;
    return informer;
  }

  optional<T extends KubeObject>(kind: KindInfo): Informer<T> {
    const informer = this.#informers.get<T>(kind);
    informer.users?.continuing.add(this.#name);
    this.#optionalKinds.add(kind);
    return informer;
  }

  release(kind: KindInfo): void {
    this.#required.delete(kind);
    this.#optionalKinds.delete(kind);
    this.#informers.release(kind);
  }

  /** Resolves when the controller may start its workers, or must stop. */
  async whenStartable(): Promise<void> {
    if (this.#optionalKinds.size > 0 && !this.#signal.aborted) {
      const syncs = [...this.#optionalKinds].map((kind) => this.#informers.find(kind)?.whenCurrent());
      await new Promise<void>((resolve) => {
        const timer = this.#world.timers.setTimeout(resolve, optionalSyncWaitMs);
        void Promise.all(syncs).then(() => {
          timer.cancel();
          resolve();
        });
      });
    }
    await this.#whenCurrent();
  }

  guard(reconcile: Reconcile, queue: WorkQueue): Reconcile {
    return async (key, callContext) => {
      if (this.#findBlocker() !== undefined) await this.#whenCurrent();
      if (this.#signal.aborted) return undefined;
      const reconciliation = { isInvalid: false };
      this.#reconciliations.add(reconciliation);
      try {
        return await reconcile(key, callContext);
      } catch (error) {
        if (!reconciliation.isInvalid) throw error;
        return undefined;
      } finally {
        this.#reconciliations.delete(reconciliation);
        if (reconciliation.isInvalid) queue.add(key, callContext.trace);
      }
    };
  }

  #findBlocker(): AnyInformer | undefined {
    for (const [kind, informer] of this.#required)
      if (!informer.isCurrent && this.#informers.find(kind) === informer) return informer;
    return undefined;
  }

  async #whenCurrent(): Promise<void> {
    for (let blocker = this.#findBlocker(); blocker && !this.#signal.aborted; blocker = this.#findBlocker())
      await blocker.whenCurrent();
  }
}
