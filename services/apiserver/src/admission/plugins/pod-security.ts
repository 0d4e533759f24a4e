import {
  deepEqual,
  isObject,
  type KubeObject,
  minorOf,
  namespaceKind,
  type Pod,
  type PodSpec,
  podKind,
  statusErrors,
} from '@kubelab/api';
import { CachedObjectReader } from '../../storage/cached-object-reader.js';
import type { AdmissionPlugin, Attributes, PluginDependencies } from '../contract.js';
import {
  describeViolations,
  evaluatePodSecurity,
  labelErrors,
  labelPrefix,
  mayBeStricter,
  policyOf,
} from '../pod-security/evaluate.js';

/** The maximum number of existing pods that are checked when the level of a namespace becomes stricter. */
const existingPodsMax = 3_000;
const templatePaths: Readonly<Record<string, readonly string[]>> = {
  'apps/Deployment': ['spec', 'template'],
  'apps/ReplicaSet': ['spec', 'template'],
  'apps/DaemonSet': ['spec', 'template'],
  'apps/StatefulSet': ['spec', 'template'],
  'batch/Job': ['spec', 'template'],
  'batch/CronJob': ['spec', 'jobTemplate', 'spec', 'template'],
  '/ReplicationController': ['spec', 'template'],
  '/PodTemplate': ['template'],
};

/**
 * Applies the Pod Security Standards that a namespace's labels select. `enforce` rejects pods, and `warn`
 * adds warnings for pods and workloads. `audit` adds an annotation to their audit events.
 */
export function podSecurity({ storage }: PluginDependencies): AdmissionPlugin {
  const lookup = new CachedObjectReader(storage);
  const getNamespaceLabels = async (namespace: string) =>
    (await lookup.get(namespaceKind, '', namespace))?.metadata.labels;
  return {
    name: 'PodSecurity',
    validate: async (attributes) => {
      const { operation, kind, object, subresource, scope } = attributes;
      if (operation === 'DELETE') return;
      if (kind === namespaceKind) return validateNamespaceLabels(attributes, lookup);
      const path = templatePaths[`${kind.group}/${kind.kind}`];
      if (kind !== podKind && path === undefined) return;
      if (kind === podKind ? !needsCheck(attributes) : subresource !== '') return;
      const template = fieldAt(object, kind === podKind ? [] : (path ?? []));
      if (!isTemplate(template)) return;
      const pod = { metadata: template.metadata ?? {}, spec: template.spec };
      const labels = await getNamespaceLabels(object.metadata.namespace ?? '');
      if (scope.annotate !== undefined) {
        const policy = policyOf(labels, 'audit');
        const podViolations = evaluatePodSecurity(policy, pod, minorOf(lookup));
        if (podViolations.length > 0)
          scope.annotate(
            `${labelPrefix}audit-violations`,
            describeViolations('would violate', policy, podViolations),
          );
      }
      if (kind === podKind) {
        const policy = policyOf(labels, 'enforce');
        scope.annotate?.(`${labelPrefix}enforce-policy`, `${policy.level}:${policy.version}`);
        const podViolations = evaluatePodSecurity(policy, pod, minorOf(lookup));
        if (podViolations.length > 0)
          throw statusErrors.forbidden(
            kind,
            object.metadata.name,
            describeViolations('violates', policy, podViolations),
          );
      }
      const policy = policyOf(labels, 'warn');
      const warnViolations = evaluatePodSecurity(policy, pod, minorOf(lookup));
      if (warnViolations.length > 0) scope.warn(describeViolations('would violate', policy, warnViolations));
    },
  };
}

/** A pod or pod template, already decoded and validated. */
interface Template {
  readonly metadata?: Partial<Pod['metadata']>;
  readonly spec: PodSpec;
}

function isTemplate(value: unknown): value is Template {
  return isObject(value) && isObject(value.spec) && Array.isArray(value.spec.containers);
}

function fieldAt(object: KubeObject, path: readonly string[]): unknown {
  return path.reduce<unknown>((value, key) => (isObject(value) ? value[key] : undefined), object);
}

/**
 * Updates are checked only if they change container images, so that pods created before the level became
 * stricter can still be updated.
 */
function needsCheck({ object, old, subresource }: Attributes): boolean {
  if (subresource !== '' && subresource !== 'ephemeralcontainers') return false;
  const imagesOf = ({ spec }: Pod) =>
    [spec?.initContainers, spec?.containers, spec?.ephemeralContainers].map((list = []) =>
      list.map(({ image }) => image),
    );
  return old === undefined || !deepEqual(imagesOf(object), imagesOf(old));
}

async function validateNamespaceLabels(
  { kind, object, old, subresource, scope, operation }: Attributes,
  lookup: CachedObjectReader,
): Promise<void> {
  if (subresource !== '') return;
  const { labels, name } = object.metadata;
  const errors = labelErrors(labels);
  const oldLabels = old?.metadata.labels;
  if (errors.length > 0 && (operation === 'CREATE' || !deepEqual(errors, labelErrors(oldLabels))))
    throw statusErrors.invalid(kind, name, errors);
  const policy = policyOf(labels, 'enforce');
  if (operation === 'CREATE' || !mayBeStricter(policy, policyOf(oldLabels, 'enforce'))) return;
  const allPods = await lookup.list<Pod>(podKind, name);
  const pods = allPods.slice(0, existingPodsMax);
  if (pods.length < allPods.length)
    scope.warn(
      `new PodSecurity enforce level only checked against the first ${pods.length} of ${allPods.length} existing pods`,
    );
  const podsByViolation = new Map<string, string[]>();
  for (const pod of pods) {
    if (pod.spec === undefined) continue;
    const podViolations = evaluatePodSecurity(
      policy,
      { metadata: pod.metadata, spec: pod.spec },
      minorOf(lookup),
    );
    if (podViolations.length === 0) continue;
    const reasons = podViolations.map(({ reason }) => reason).join(', ');
    podsByViolation.set(reasons, [...(podsByViolation.get(reasons) ?? []), pod.metadata.name]);
  }
  if (podsByViolation.size === 0) return;
  scope.warn(
    `existing pods in namespace "${name}" violate the new PodSecurity enforce level "${policy.level}:${policy.version}"`,
  );
  for (const [reasons, [firstPod = '', ...otherPods]] of podsByViolation) {
    const otherPodsSuffix =
      otherPods.length === 1 ? ' (and 1 other pod)' : ` (and ${otherPods.length} other pods)`;
    scope.warn(`${firstPod}${otherPods.length === 0 ? '' : otherPodsSuffix}: ${reasons}`);
  }
}
