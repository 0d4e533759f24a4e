import {
  compileRequiredAffinity,
  type HostPort,
  hostPortsOf,
  type NodeMatcher,
  type Pod,
} from '@kubelab/api';
import { keyOf } from '@kubelab/client';
import { type AffinityTerm, compileTerm } from './affinity-term.js';
import { type Amounts, podRequests } from './amounts.js';
import type { Labels } from './selector.js';

export interface PodAffinities {
  readonly required: readonly AffinityTerm[];
  readonly requiredAnti: readonly AffinityTerm[];
  readonly preferred: readonly AffinityTerm[];
  readonly preferredAnti: readonly AffinityTerm[];
}

/** A pod with precomputed data for scheduling cycles. Immutable: a changed pod gets a new PodInfo. */
export interface PodInfo {
  readonly pod: Pod;
  /** The namespace and name, such as `default/web`. */
  readonly key: string;
  readonly uid: string;
  readonly namespace: string;
  readonly labels: Labels;
  readonly priority: number;
  readonly requests: Amounts;
  /** The requests used for scoring, which include defaults for containers without requests. */
  readonly scoredRequests: Amounts;
  readonly hostPorts: readonly HostPort[];
  readonly affinities: PodAffinities;
  /**
   * Tests a node against the pod's nodeSelector and required node affinity. Undefined if the pod has neither.
   */
  readonly matchesNode: NodeMatcher | undefined;
  /** The keys of the pod's PVCs, such as `default/data`, including the PVCs of ephemeral volumes. */
  readonly claimKeys: readonly string[];
  readonly terminating: boolean;
  /** Milliseconds since the epoch, or Infinity if the pod has not started. */
  readonly startedAtMs: number;
}

const emptyList: readonly never[] = [];
const noAffinities: PodAffinities = {
  required: emptyList,
  requiredAnti: emptyList,
  preferred: emptyList,
  preferredAnti: emptyList,
};

function affinitiesOf(pod: Pod): PodAffinities {
  const { podAffinity, podAntiAffinity } = pod.spec?.affinity ?? {};
  if (podAffinity === undefined && podAntiAffinity === undefined) return noAffinities;
  const compileRequired = (terms: typeof podAffinity) =>
    (terms?.requiredDuringSchedulingIgnoredDuringExecution ?? []).map((term) => compileTerm(pod, term));
  const compilePreferred = (terms: typeof podAffinity) =>
    (terms?.preferredDuringSchedulingIgnoredDuringExecution ?? []).map(({ podAffinityTerm, weight }) =>
      compileTerm(pod, podAffinityTerm, weight),
    );
  return {
    required: compileRequired(podAffinity),
    requiredAnti: compileRequired(podAntiAffinity),
    preferred: compilePreferred(podAffinity),
    preferredAnti: compilePreferred(podAntiAffinity),
  };
}

interface ClaimName {
  readonly name: string;
  readonly ephemeral: boolean;
}

/**
 * Returns the names of the pod's PVCs. The PVC of an ephemeral volume is named after the pod and the volume.
 */
export function claimNames(pod: Pod): ClaimName[] {
  return (pod.spec?.volumes ?? []).flatMap((volume): ClaimName[] => {
    if (volume.persistentVolumeClaim !== undefined)
      return [{ name: volume.persistentVolumeClaim.claimName, ephemeral: false }];
    return volume.ephemeral === undefined
      ? []
      : [{ name: `${pod.metadata.name}-${volume.name}`, ephemeral: true }];
  });
}

export function createPodInfo(pod: Pod): PodInfo {
  const namespace = pod.metadata.namespace ?? '';
  const startTime = pod.status?.startTime;
  return {
    pod,
    key: keyOf(pod),
    uid: pod.metadata.uid ?? '',
    namespace,
    labels: pod.metadata.labels,
    priority: pod.spec?.priority ?? 0,
    requests: podRequests(pod, { withDefaults: false }),
    scoredRequests: podRequests(pod, { withDefaults: true }),
    hostPorts: hostPortsOf(pod),
    affinities: affinitiesOf(pod),
    matchesNode: compileRequiredAffinity(pod),
    claimKeys: claimNames(pod).map(({ name }) => `${namespace}/${name}`),
    terminating: pod.metadata.deletionTimestamp !== undefined,
    startedAtMs: startTime === undefined ? Number.POSITIVE_INFINITY : Date.parse(startTime),
  };
}
