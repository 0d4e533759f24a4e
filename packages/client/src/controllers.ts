import { type FeatureName, hasFeature, type KindInfo, type KubeObject } from '@kubelab/api';
import type { Logger, Tracer } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';
import type { Client } from './client.js';
import type { EventRecorder } from './events.js';
import type { Informer } from './informer.js';
import { monitorInformers } from './informer-monitor.js';
import type { QueueMetrics } from './queue-metrics.js';
import { InformerGate, SharedInformers } from './shared-informers.js';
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
  /**
   * The controller does not reconcile while this informer has not synced, or can no longer list. With
   * `isOptional`, it does: it must then use the informer only as a trigger, and decide by live reads.
   */
  informer<T extends KubeObject>(kind: KindInfo, options?: { readonly isOptional?: boolean }): Informer<T>;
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

/**
 * Runs the controllers until the signal aborts. A controller reconciles only while the informers that it has
 * requested are synced, so a kind that cannot be listed blocks only the controllers that need it.
 */
export async function runControllers<Base extends ControllerDependencies>(
  controllers: readonly ControllerOf<Base & ControllerRunContext>[],
  dependencies: Base,
  signal: AbortSignal,
): Promise<void> {
  const { world, log, tracer, client } = dependencies;
  const tracerOption = tracer === undefined ? {} : { tracer };
  monitorInformers(client, { world, log });
  const informers = new SharedInformers(dependencies);
  const enabledControllers = controllers.filter(({ feature }) => !feature || hasFeature(world, feature));
  const startedControllers = enabledControllers.map((controller) => {
    const { name, eventSource = `${name}-controller` } = controller;
    const queue = new WorkQueue(world, dependencies.queueMetrics?.observerFor(name));
    const gate = new InformerGate(name, informers, dependencies, signal);
    const runContext: ControllerRunContext = {
      informer: (kind, options) => (options?.isOptional ? gate.optional(kind) : gate.require(kind)),
      releaseInformer: (kind) => gate.release(kind),
      stopSignal: signal,
    };
    const events = dependencies.events.forComponent(eventSource);
    const reconcile = controller.start(
      { ...dependencies, ...runContext, events, client: gate.client },
      queue,
    );
    return { controller, queue, gate, reconcile };
  });
  const stop = () => {
    for (const { queue } of startedControllers) queue.stop();
    informers.stop();
  };
  signal.addEventListener('abort', stop, { once: true });
  if (signal.aborted) stop();
  await Promise.all(
    startedControllers.map(async ({ controller: { name, workers }, queue, gate, reconcile }) => {
      await gate.whenStartable();
      await runWorkers(queue, gate.guard(reconcile, queue), { workers, log, name, ...tracerOption });
    }),
  );
}
