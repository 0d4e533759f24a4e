/** Orders objects like Helm (https://helm.sh/docs/topics/charts_hooks/). */
import type { KubeObject } from '@kubelab/api';
import type { VersionFault } from '../contract.js';
import { annotationValues, builtInKind, hooksOf } from '../file/manifests.js';

const firstPhaseKinds = ['Namespace', 'CustomResourceDefinition'];
/**
 * These kinds are installed before workloads, because they affect a pod only if they exist when the pod is
 * created or starts.
 */
const supportKinds = [
  'PriorityClass RuntimeClass StorageClass IngressClass NetworkPolicy ResourceQuota LimitRange ServiceAccount',
  'Secret ConfigMap PersistentVolume PersistentVolumeClaim ClusterRole ClusterRoleBinding Role RoleBinding Service',
].flatMap((line) => line.split(' '));

export type Phases = Readonly<
  Record<'namespaces' | 'first' | 'preHooks' | 'main' | 'postHooks', readonly KubeObject[]>
>;

/**
 * Groups the objects into installation phases. `namespaces` has those that the objects use but do not
 * define. Omits the objects that `isLeftOut` selects.
 */
export function groupIntoPhases(
  objects: readonly KubeObject[],
  namespace: string,
  operation: 'install' | VersionFault = 'install',
  isLeftOut: (object: KubeObject) => boolean = () => false,
): Phases {
  const isInFirstPhase = ({ kind }: KubeObject): boolean => firstPhaseKinds.includes(kind);
  const usedNamespaces = new Set([
    namespace,
    ...objects.map(({ metadata }) => metadata.namespace || namespace),
  ]);
  const missingNamespaces = [...usedNamespaces]
    .filter((name) => !objects.some(({ kind, metadata }) => kind === 'Namespace' && metadata.name === name))
    .map((name) => ({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } }));
  const laterObjects = objects
    .filter((object) => !isInFirstPhase(object) && !isLeftOut(object))
    .sort((a, b) => rankOf(a) - rankOf(b));
  const hooksForPhase = (name: string): KubeObject[] =>
    laterObjects.filter((object) => hooksOf(object).includes(name)).sort(compareHooks);
  return {
    namespaces: missingNamespaces,
    first: objects.filter((object) => isInFirstPhase(object) && !isLeftOut(object)),
    preHooks: hooksForPhase(`pre-${operation}`),
    main: laterObjects.filter(
      (object) =>
        !hooksOf(object).some((name) => name === `pre-${operation}` || name === `post-${operation}`),
    ),
    postHooks: hooksForPhase(`post-${operation}`),
  };
}

export function hasDeletePolicy(
  hook: KubeObject,
  policy: 'before-hook-creation' | 'hook-succeeded',
): boolean {
  const policies = annotationValues(hook, 'helm.sh/hook-delete-policy');
  return policies.length === 0 ? policy === 'before-hook-creation' : policies.includes(policy);
}

/** Custom resources come last, because their webhooks may be among the workloads. */
function rankOf(object: KubeObject): number {
  if (builtInKind(object) === undefined) return supportKinds.length + 1;
  return supportKinds.includes(object.kind) ? supportKinds.indexOf(object.kind) : supportKinds.length;
}

function compareHooks(a: KubeObject, b: KubeObject): number {
  const weightOf = (hook: KubeObject): number =>
    Number(annotationValues(hook, 'helm.sh/hook-weight')[0]) || 0;
  const byName = Number(a.metadata.name > b.metadata.name) - Number(a.metadata.name < b.metadata.name);
  return weightOf(a) - weightOf(b) || byName || rankOf(a) - rankOf(b);
}
