import {
  type DaemonSet,
  type Deployment,
  type KubeObject,
  type Node,
  type Pod,
  rolloutProgress,
} from '@kubelab/api';
import { type AddonName, addonLabel } from './contract.js';

type Workload = Deployment | DaemonSet;

export const isWorkload = (object: KubeObject): object is Workload =>
  object.kind === 'Deployment' || object.kind === 'DaemonSet';

export const belongsToAddon = (name: AddonName, { metadata }: KubeObject): boolean =>
  metadata.labels?.[addonLabel] === name;

/** Formats an object as `Deployment kube-system/traefik`. */
export const titleOf = ({ kind, metadata: { namespace, name } }: KubeObject): string =>
  `${kind} ${namespace ? `${namespace}/` : ''}${name}`;

export interface AddonState {
  readonly state: 'disabled' | 'not ready' | 'ready';
  /** Empty unless the state is `not ready`. */
  readonly reasons: readonly string[];
}

/** Compares the objects of an add-on's manifest with its objects and pods in the cluster. */
export function computeAddonState(cluster: {
  readonly addonObjects: readonly KubeObject[];
  readonly installedObjects: readonly KubeObject[];
  readonly pods: readonly Pod[];
}): AddonState {
  const { addonObjects, installedObjects, pods } = cluster;
  if (installedObjects.length === 0) return { state: 'disabled', reasons: [] };
  const installedTitles = new Set(installedObjects.map(titleOf));
  const missingTitles = addonObjects.map(titleOf).filter((title) => !installedTitles.has(title));
  const reasons = [
    ...missingTitles.map((title) => `${title} is missing`),
    ...installedObjects.filter(isWorkload).flatMap((workload) => explainNotReady(workload, pods)),
  ];
  return { state: reasons.length === 0 ? 'ready' : 'not ready', reasons };
}

function explainNotReady(workload: Workload, pods: readonly Pod[]): string[] {
  const { metadata, spec, status } = workload;
  const title = titleOf(workload);
  if ((status?.observedGeneration ?? 0) < (metadata.generation ?? 1))
    return [`${title} is waiting for the controller-manager`];
  const { desired, updated, old, ready: totalReady } = rolloutProgress(workload);
  // During a rollout, the ready count can include pods of the old revision, so those are subtracted.
  const updatedReady = Math.max(0, totalReady - old);
  if (desired > 0 && updated >= desired && updatedReady >= desired) return [];
  const problems = pods
    .filter((pod) => pod.metadata.labels?.app === spec?.selector.matchLabels?.app)
    .flatMap((pod) => describePodProblem(pod) ?? []);
  const replicaFailure = status?.conditions?.find(({ type }) => type === 'ReplicaFailure')?.message;
  // Reports only the first problem, because the pods of a DaemonSet often all fail for the same reason.
  const problem = replicaFailure ?? problems[0];
  const summary = `${title} has ${Math.min(updatedReady, updated)} of ${desired} pods ready`;
  return [problem === undefined ? summary : `${summary}: ${problem}`];
}

function describePodProblem({ metadata: { namespace, name }, spec, status }: Pod): string | undefined {
  if (!spec?.nodeName) {
    const message = status?.conditions?.find(({ type }) => type === 'PodScheduled')?.message;
    return `${name} ${message === undefined ? 'is waiting for a scheduler' : `cannot be scheduled: ${message}`}`;
  }
  const { reason, message } = status?.containerStatuses?.[0]?.state?.waiting ?? {};
  if (reason === undefined) return undefined;
  if (reason === 'CrashLoopBackOff') return `${name} keeps crashing ('kubectl logs -n ${namespace} ${name}')`;
  return `${name} is in ${reason}${message ? `: ${message}` : ''}`;
}

/** Returns why the nodes cannot run images, with the remedy, or undefined if they can. */
export function explainNoImageSupport(nodes: readonly Node[], inContainers: boolean): string | undefined {
  const runtimes = nodes.map(({ status }) => status?.nodeInfo?.containerRuntimeVersion.split(':')[0]);
  const realRuntimes = runtimes.filter((runtime) => runtime !== 'hollow');
  if (realRuntimes.some((runtime) => runtime !== 'process' && runtime !== 'restricted')) return undefined;
  if (realRuntimes.length === 0) return "add-ons need a node that runs pods: 'kubelab add node'";
  const remedy = inContainers
    ? "set KUBELAB_RUNTIME=namespace, and run 'docker compose up' again"
    : "restart it with 'kubelab up --runtime namespace'; 'kubelab doctor' lists the requirements";
  return `add-ons are container images, but this cluster runs pods as processes. They need a cluster with containers: ${remedy}`;
}
