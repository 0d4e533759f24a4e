import type { NamespaceStatus } from '@kubelab/api';
import { withCondition } from '../../common/conditions.js';

type Conditions = NonNullable<NamespaceStatus['conditions']>;

/** The remaining content of a namespace: the number of objects by kind, and by finalizer. */
export interface NamespaceContent {
  readonly countsByKind: Map<string, number>;
  readonly countsByFinalizer: Map<string, number>;
  /** Errors of kinds that could not be listed or deleted. */
  readonly failures: Error[];
  /** The `GROUP/VERSION` of each API whose kinds are unknown. */
  readonly undiscoveredApis?: readonly string[];
}

/**
 * Returns what to report while a terminating namespace still has pods. As in Kubernetes 1.34, the pods are
 * not counted, and a failure is reported only after their grace period.
 */
export function contentWhilePodsRemain(namespace: string, arePodsPastGracePeriod: boolean): NamespaceContent {
  const failure = new Error(
    `unexpected items still remain in namespace: ${namespace} for gvr: /v1, Resource=pods`,
  );
  return {
    countsByKind: new Map(),
    countsByFinalizer: new Map(),
    failures: arePodsPastGracePeriod ? [failure] : [],
  };
}

/** The reason and message of each condition when there is no problem, as in Kubernetes. */
const okConditions: readonly (readonly [type: string, reason: string, message: string])[] = [
  ['NamespaceDeletionDiscoveryFailure', 'ResourcesDiscovered', 'All resources successfully discovered'],
  [
    'NamespaceDeletionGroupVersionParsingFailure',
    'ParsedGroupVersions',
    'All legacy kube types successfully parsed',
  ],
  [
    'NamespaceDeletionContentFailure',
    'ContentDeleted',
    'All content successfully deleted, may be waiting on finalization',
  ],
  ['NamespaceContentRemaining', 'ContentRemoved', 'All content successfully removed'],
  ['NamespaceFinalizersRemaining', 'ContentHasNoFinalizers', 'All content-preserving finalizers finished'],
];

/**
 * Computes the conditions that explain why a terminating namespace still exists, as shown by `kubectl
 * describe namespace`. Pure.
 */
export function computeNamespaceConditions(
  currentConditions: Conditions | undefined,
  { countsByKind, countsByFinalizer, failures, undiscoveredApis = [] }: NamespaceContent,
  nowMs: number,
): Conditions {
  const problems = new Map<string, readonly [reason: string, message: string]>();
  if (undiscoveredApis.length > 0) {
    const details = undiscoveredApis.map((api) => `${api}: stale GroupVersion discovery: ${api}`).join(', ');
    const cause = `unable to retrieve the complete list of server APIs: ${details}`;
    const message = `Discovery failed for some groups, ${undiscoveredApis.length} failing: ${cause}`;
    problems.set('NamespaceDeletionDiscoveryFailure', ['DiscoveryFailed', message]);
  }
  if (failures.length > 0) {
    const details = failures
      .map(({ message }) => message)
      .sort()
      .join(', ');
    const message = `Failed to delete all resource types, ${failures.length} remaining: ${details}`;
    problems.set('NamespaceDeletionContentFailure', ['ContentDeletionFailed', message]);
  }
  if (countsByKind.size > 0) {
    const message = `Some resources are remaining: ${formatCounts(countsByKind, 'has')}`;
    problems.set('NamespaceContentRemaining', ['SomeResourcesRemain', message]);
  }
  if (countsByFinalizer.size > 0) {
    const message = `Some content in the namespace has finalizers remaining: ${formatCounts(countsByFinalizer, 'in')}`;
    problems.set('NamespaceFinalizersRemaining', ['SomeFinalizersRemain', message]);
  }
  let conditions = currentConditions ?? [];
  for (const [type, ...okReasonAndMessage] of okConditions) {
    const [reason, message] = problems.get(type) ?? okReasonAndMessage;
    const status = problems.has(type) ? 'True' : 'False';
    conditions = withCondition(conditions, { type, status, reason, message }, nowMs);
  }
  return conditions;
}

function formatCounts(counts: ReadonlyMap<string, number>, verb: string): string {
  const texts = [...counts].map(([name, count]) => `${name} ${verb} ${count} resource instances`);
  return texts.sort().join(', ');
}
