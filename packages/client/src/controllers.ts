import { type FeatureName, hasFeature, type KindInfo, type KubeObject } from '@kubelab/api';
import type { Logger, Tracer } from '@kubelab/telemetry';
import { type World, waitForAbort } from '@kubelab/world';
import type { Client } from './client.js';
import type { EventRecorder } from './events.js';
import { Informer } from './informer.js';
import type { QueueMetrics } from './queue-metrics.js';
import { type Reconcile, runWorkers, WorkQueue } from './work-queue.js';

/**
 * The dependencies that every controller receives. A component can extend this interface with further
 * dependencies.
 */
export interface ControllerDependencies {
  readonly world: World;
  readonly log: Logger;
  readonly tracer?: Tracer;
  readonly client: Client;
  readonly events: EventRecorder;
  /** The `workqueue_*` metrics of each controller's queue. */
  readonly queueMetrics?: QueueMetrics;
}

/**
 * The fields that `runControllers` adds to each controller's context. The controllers share their informers,
 * so there is one watch per kind.
 */
export interface ControllerRunContext {
  informer<T extends KubeObject>(kind: KindInfo): Informer<T>;
  /** Stops the informer of a kind that is no longer served. */
  releaseInformer(kind: KindInfo): void;
  /** Aborts when the controllers must stop. */
  readonly stopSignal: AbortSignal;
}

/** A controller adds keys to its queue when objects change, and reconciles one key at a time. */
export interface ControllerOf<Context> {
  readonly name: string;
  readonly workers: number;
  /** If set, the controller runs only in the versions of Kubernetes that have this feature. */
  readonly feature?: FeatureName;
  /** The source component in the controller's Events. Default: NAME-controller. */
  readonly eventSource?: string;
  /** Subscribes to informers, which add keys to the queue. Returns the function that reconciles a key. */
  start(context: Context, queue: WorkQueue): Reconcile;
}

type AnyInformer = Pick<Informer<KubeObject>, 'synced' | 'whenSynced' | 'whenSettled' | 'stop'>;

/**
 * Informers by kind, which start on first use. One map contains informers of different types; the cast is
 * safe because each kind has exactly one type.
 */
class SharedInformers {
  readonly #world: World;
  readonly #log: Logger;
  readonly #client: Client;
  readonly #informersByKind = new Map<KindInfo, AnyInformer>();

  constructor({ world, log, client }: ControllerDependencies) {
    this.#world = world;
    this.#log = log;
    this.#client = client;
  }

  get<T extends KubeObject>(kind: KindInfo): Informer<T> {
    const existing = this.#informersByKind.get(kind);
    if (existing !== undefined) return existing as Informer<T>;
    const informer = new Informer<T>(this.#client, kind, {
      world: this.#world,
      log: this.#log,
      mayBeAbsent: kind.custom === undefined,
    });
    informer.start();
    this.#informersByKind.set(kind, informer);
    return informer;
  }

  release(kind: KindInfo): void {
    this.#informersByKind.get(kind)?.stop();
    this.#informersByKind.delete(kind);
  }

  whenSettled(): Promise<unknown> {
    return Promise.all([...this.#informersByKind.values()].map((informer) => informer.whenSettled()));
  }

  stop(): void {
    for (const informer of this.#informersByKind.values()) informer.stop();
  }
}

/**
 * Runs the controllers until the signal aborts. Reconciliations begin when all informers are synced. If RBAC
 * forbids listing a kind, only the controllers that requested its informer in `start` keep waiting.
 */
export async function runControllers<Base extends ControllerDependencies>(
  controllers: readonly ControllerOf<Base & ControllerRunContext>[],
  dependencies: Base,
  signal: AbortSignal,
): Promise<void> {
  const { log, tracer } = dependencies;
  const tracerOption = tracer === undefined ? {} : { tracer };
  const informers = new SharedInformers(dependencies);
  // While a controller's `start` runs, this map collects the informers that the controller requests.
  let requestedInformers: Map<KindInfo, AnyInformer> | undefined;
  const runContext: ControllerRunContext = {
    informer: <T extends KubeObject>(kind: KindInfo) => {
      const informer = informers.get<T>(kind);
      requestedInformers?.set(kind, informer);
      return informer;
    },
    releaseInformer: (kind) => informers.release(kind),
    stopSignal: signal,
  };
  const enabledControllers = controllers.filter(
    ({ feature }) => !feature || hasFeature(dependencies.world, feature),
  );
  const startedControllers = enabledControllers.map((controller) => {
    const queue = new WorkQueue(dependencies.world, dependencies.queueMetrics?.observerFor(controller.name));
    const events = dependencies.events.forComponent(
      controller.eventSource ?? `${controller.name}-controller`,
    );
    requestedInformers = new Map();
    const reconcile = controller.start({ ...dependencies, ...runContext, events }, queue);
    return { controller, queue, reconcile, requiredInformers: [...requestedInformers] };
  });
  requestedInformers = undefined;
  const stop = () => {
    for (const { queue } of startedControllers) queue.stop();
    informers.stop();
  };
  signal.addEventListener('abort', stop, { once: true });
  if (signal.aborted) stop();
  const whenStopped = waitForAbort(signal);
  // An informer is settled when it has synced, or when the apiserver keeps forbidding its list request.
  await Promise.race([informers.whenSettled(), whenStopped]);
  await Promise.all(
    startedControllers.map(async ({ controller: { name, workers }, queue, reconcile, requiredInformers }) => {
      const unsyncedInformers = requiredInformers.filter(([, informer]) => !informer.synced);
      if (unsyncedInformers.length > 0 && !signal.aborted) {
        const resources = unsyncedInformers.map(([{ resource }]) => resource);
        log.warn(
          { controller: name, resources },
          'this controller is waiting for permission to list these kinds; check its RBAC rules',
        );
        await Promise.race([
          Promise.all(unsyncedInformers.map(([, informer]) => informer.whenSynced())),
          whenStopped,
        ]);
      }
      await runWorkers(queue, reconcile, { workers, log, name, ...tracerOption });
    }),
  );
}
