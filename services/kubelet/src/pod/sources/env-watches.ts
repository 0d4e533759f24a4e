import { configMapKind, type KubeObject, type Pod, secretKind } from '@kubelab/api';
import { type Client, Informer, keyOf } from '@kubelab/client';
import type { Logger } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';
import { containersOf } from '../spec.js';
import type { LastKnownSources } from './last-known.js';

/**
 * Leaves room for other calls on the kubelet's connection, which carries 4,096. Further objects are read only
 * when a container starts.
 */
const watchesMax = 2_000;
/** Longer than an informer's default, because all watches retry during an outage. */
const retryDelayMinMs = 1_000;
const kinds = { configMap: configMapKind, secret: secretKind };

interface Dependencies {
  readonly world: World;
  readonly log: Logger;
  readonly client: Client;
}

interface Reference {
  readonly type: keyof typeof kinds;
  readonly namespace: string;
  readonly name: string;
}

interface ObjectWatch {
  readonly informer: Informer<KubeObject>;
  /** The sources of the pods that refer to the object, by `namespace/name` of the pod. */
  readonly subscribers: Map<string, LastKnownSources>;
  readonly publishTo: (sources: LastKnownSources) => void;
}

/**
 * Watches each ConfigMap and Secret that a container's environment refers to, as Kubernetes' kubelet does. A
 * container that restarts during an API outage thus gets the values from just before the outage. Pods share
 * the watch of an object.
 */
export class EnvWatches {
  readonly #dependencies: Dependencies;
  readonly #watches = new Map<string, ObjectWatch>();
  #isStopped = false;

  constructor(dependencies: Dependencies) {
    this.#dependencies = dependencies;
  }

  /** Keeps `sources` up to date until the pod is released, or replaced by a pod of the same name. */
  subscribe(pod: Pod, sources: LastKnownSources): void {
    if (this.#isStopped) return;
    const podKey = keyOf(pod);
    this.release(podKey, sources);
    for (const reference of envReferencesOf(pod)) {
      const watch = this.#ensureWatch(reference);
      if (watch === undefined || watch.subscribers.has(podKey)) continue;
      watch.subscribers.set(podKey, sources);
      if (watch.informer.synced) watch.publishTo(sources);
    }
  }

  /** Ends the subscriptions of the pod `namespace/name`, except those of `retainedSources`. */
  release(podKey: string, retainedSources?: LastKnownSources): void {
    for (const [key, { informer, subscribers }] of this.#watches) {
      if (subscribers.get(podKey) !== retainedSources) subscribers.delete(podKey);
      if (subscribers.size > 0) continue;
      informer.stop();
      this.#watches.delete(key);
    }
  }

  stop(): void {
    this.#isStopped = true;
    for (const { informer } of this.#watches.values()) informer.stop();
  }

  #ensureWatch({ type, namespace, name }: Reference): ObjectWatch | undefined {
    const key = `${type}/${namespace}/${name}`;
    if (this.#watches.has(key) || this.#watches.size >= watchesMax) return this.#watches.get(key);
    const { world, log, client } = this.#dependencies;
    const fieldSelector = `metadata.name=${name}`;
    const informer = new Informer<KubeObject>(client, kinds[type], {
      world,
      log,
      namespace,
      fieldSelector,
      retryDelayMinMs,
    });
    const watch: ObjectWatch = {
      informer,
      subscribers: new Map(),
      publishTo: (sources) =>
        sources.setFromWatch(`env/${type}/${name}`, informer.get(`${namespace}/${name}`)),
    };
    const publish = (): void => {
      for (const sources of watch.subscribers.values()) watch.publishTo(sources);
    };
    informer.addHandlers({ changed: publish, deleted: publish });
    // A missing object causes no event, but an optional reference needs to know that it is missing.
    void informer.whenSynced().then(publish);
    informer.start();
    this.#watches.set(key, watch);
    return watch;
  }
}

function envReferencesOf(pod: Pod): Reference[] {
  const { namespace = 'default' } = pod.metadata;
  const referenceTo = (type: Reference['type'], name: string | undefined): Reference[] =>
    name ? [{ type, namespace, name }] : [];
  return containersOf(pod).flatMap(({ env = [], envFrom = [] }) => [
    ...envFrom.flatMap(({ configMapRef }) => referenceTo('configMap', configMapRef?.name)),
    ...envFrom.flatMap(({ secretRef }) => referenceTo('secret', secretRef?.name)),
    ...env.flatMap(({ valueFrom }) => referenceTo('configMap', valueFrom?.configMapKeyRef?.name)),
    ...env.flatMap(({ valueFrom }) => referenceTo('secret', valueFrom?.secretKeyRef?.name)),
  ]);
}
