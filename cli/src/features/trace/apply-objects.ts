// Applies manifests as part of one trace, and waits until the objects are ready and their Services respond.
// Used by `kubelab trace`.

import {
  ApiError,
  type Endpoints,
  endpointsKind,
  findKind,
  isObject,
  type KindInfo,
  type KubeObject,
  objectPath,
  rolloutStage,
  type Service,
  serviceKind,
} from '@kubelab/api';
import { applyManifest, type Client, findCustomKind } from '@kubelab/client';
import { type ClusterOptions, local, nodePortAddress, placementOf } from '@kubelab/supervisor/cluster';
import type { Traceparent, Tracer } from '@kubelab/telemetry';
import { UsageError } from '@kubelab/terminal';
import type { CommandHost } from '../../host/command-host.js';
import { receivesFirstByte } from './first-byte.adapter.js';

const pollMs = 100;
const firstByteTimeoutMs = 1_000;
export interface ApplyContext {
  readonly host: CommandHost;
  readonly cluster: ClusterOptions;
  readonly client: Client;
  readonly tracer: Tracer;
  readonly rootTraceparent: Traceparent;
  readonly untilMs: number;
}

export interface Target {
  readonly kind: KindInfo;
  readonly object: KubeObject;
  readonly namespace: string | undefined;
  readonly displayName: string;
}

export async function resolveTarget(
  client: Client,
  object: KubeObject,
  defaultNamespace: string,
): Promise<Target> {
  const [version = '', group = ''] = (object.apiVersion ?? '').split('/').reverse();
  const requestedKind = { group, version, kind: object.kind ?? '' };
  const isRequestedKind = (kind: KindInfo) =>
    kind.group === group && kind.version === version && kind.kind === requestedKind.kind;
  const kind = findKind(requestedKind) ?? (await findCustomKind(client, isRequestedKind));
  if (kind === undefined)
    throw new UsageError(
      `the cluster has no kind ${object.kind} in ${object.apiVersion}; correct the manifest, or apply the CustomResourceDefinition first`,
    );
  const namespace = kind.namespaced ? (object.metadata.namespace ?? defaultNamespace) : undefined;
  const displayName = `${kind.singular}/${object.metadata.name}`;
  return { kind, namespace, object: { ...object, metadata: { ...object.metadata, namespace } }, displayName };
}

/**
 * Applies an object server-side. Retries while the apiserver or the etcd leader is unavailable, which is
 * safe because applying is idempotent.
 */
export async function applyTarget(
  { host, client, tracer, rootTraceparent, untilMs }: ApplyContext,
  target: Target,
): Promise<void> {
  const span = tracer.start('apply', 'client', rootTraceparent);
  span?.rename(`apply ${target.displayName}`);
  span?.set('url.path', objectPath(target.kind, target.namespace, target.object.metadata.name));
  const trace = span?.traceparent;
  const objectRef = { namespace: target.namespace, name: target.object.metadata.name };
  for (;;) {
    try {
      await applyManifest(client.for(target.kind), objectRef, target.object, {
        trace,
        fieldManager: 'kubelab-trace',
      });
      span?.end();
      return;
    } catch (error) {
      const isTransient = error instanceof ApiError && error.code >= 500;
      if (!isTransient || host.world.clock.monotonicMs() >= untilMs) {
        span?.end(error);
        throw error instanceof ApiError ? new UsageError(`${target.displayName}: ${error.message}`) : error;
      }
    }
    await host.world.timers.sleep(pollMs);
  }
}

/** Waits until all objects are ready. Returns those that are not ready at the timeout. */
export async function waitUntilServing(context: ApplyContext, targets: readonly Target[]): Promise<string[]> {
  const { host, untilMs } = context;
  let pendingTargets = [...targets];
  for (;;) {
    const stillPending: Target[] = [];
    for (const target of pendingTargets)
      if (!(await isServing(context, target, pendingTargets.length === 1))) stillPending.push(target);
    pendingTargets = stillPending;
    if (pendingTargets.length === 0 || host.world.clock.monotonicMs() >= untilMs)
      return pendingTargets.map(({ displayName }) => displayName);
    await host.world.timers.sleep(pollMs);
  }
}

/**
 * Returns an address at which the CLI can reach a Service, if there is one. A ClusterIP is reachable only
 * from the nodes' network.
 */
function addressOfService(
  { host, cluster }: ApplyContext,
  ip: string,
  { port, nodePort }: { readonly port: number; readonly nodePort?: number | undefined },
) {
  if (host.simulatedCluster !== undefined) return undefined;
  if (cluster.containers === true) return nodePortAddress(cluster, nodePort);
  // The placement `machine` means that the cluster runs in the host network.
  if (placementOf(host, cluster) === 'machine') return { host: ip, port };
  return nodePort === undefined ? undefined : local(nodePort);
}

async function isServing(
  context: ApplyContext,
  { kind, namespace, object }: Target,
  isLastTarget: boolean,
): Promise<boolean> {
  const { client } = context;
  try {
    const current = await client.for<KubeObject>(kind).get(namespace, object.metadata.name);
    if (kind !== serviceKind) return isReady(current);
    const { spec } = await client.for<Service>(serviceKind).get(namespace, object.metadata.name);
    const [port] = (spec?.ports ?? []).filter(({ protocol }) => (protocol ?? 'TCP') === 'TCP');
    const ip = spec?.clusterIP ?? 'None';
    if (port === undefined || ip === 'None' || ip === '') return true;
    const address = addressOfService(context, ip, port);
    if (address !== undefined)
      return receivesFirstByte(address, isLastTarget ? firstByteTimeoutMs : firstByteTimeoutMs / 2);
    // The CLI cannot connect to the Service, so check for a ready endpoint instead.
    const { subsets = [] } = await client.for<Endpoints>(endpointsKind).get(namespace, object.metadata.name);
    return subsets.some(({ addresses = [] }) => addresses.length > 0);
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    return false; // The apiserver or the etcd leader is changing. The caller retries.
  }
}

/**
 * Reports whether an object is ready, by the same rules as `kubectl rollout status` and `kubectl wait`. Kinds
 * without such a rule are ready when they exist.
 */
export function isReady(object: KubeObject): boolean {
  const { kind, metadata, spec, status } = object;
  const specFields = isObject(spec) ? spec : {};
  const statusFields = isObject(status) ? status : {};
  const numberOr = (value: unknown, fallback: number) => (typeof value === 'number' ? value : fallback);
  const isGenerationObserved = numberOr(statusFields.observedGeneration, 0) >= (metadata.generation ?? 0);
  switch (kind) {
    case 'Deployment':
    case 'StatefulSet':
    case 'DaemonSet':
      return rolloutStage(object) === 'complete';
    case 'ReplicaSet':
      return (
        isGenerationObserved && numberOr(statusFields.readyReplicas, 0) >= numberOr(specFields.replicas, 1)
      );
    case 'Pod': {
      const conditions = Array.isArray(statusFields.conditions) ? statusFields.conditions : [];
      return conditions.some(
        (condition) => isObject(condition) && condition.type === 'Ready' && condition.status === 'True',
      );
    }
    default:
      return true;
  }
}
