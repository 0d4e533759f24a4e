/**
 * Each diagnosed cause of a failed failover test can suggest manifest changes. This file combines those
 * changes into one patch per object.
 */
import { findResourceByName, isKubeObject, type KubeObject, strategicMergePatch } from '@kubelab/api';
import { readableYaml } from '@kubelab/api/readable-yaml';
import { hiddenValue } from '@kubelab/telemetry/redaction';
import { isRecord, valueAt } from '@kubelab/world/helpers';
import type { FailoverTest, Patch } from '../contract.js';
import type { Cause, Change } from '../diagnosis/contract.js';
import type { ObjectId } from '../evidence/contract.js';
import { isSameObject } from '../evidence/records.js';

export type Manifests = Pick<FailoverTest, 'objects' | 'namespace'>;

/** The fields that identify the items of these lists in a merge. Other lists are replaced. */
const mergeKeys: Readonly<Record<string, string>> = {
  containers: 'name',
  topologySpreadConstraints: 'topologyKey',
};
const probeHandlerNames = ['httpGet', 'tcpSocket'];
const oneLineLengthMax = 60;

function findManifest({ objects, namespace }: Manifests, target: ObjectId): KubeObject | undefined {
  return objects.findLast(({ kind, metadata }) =>
    isSameObject({ kind, namespace: metadata.namespace || namespace, name: metadata.name }, target),
  );
}

/**
 * Drops suggested changes that contain redacted values, or that target an object outside the manifests, such
 * as an object created by an operator.
 */
export function withApplicableChanges(cause: Cause, manifests: Manifests): Cause {
  const changes = cause.changes
    .filter(({ target, isNew }) => isNew || manifests.objects.length === 0 || findManifest(manifests, target))
    .filter(({ spec }) => !JSON.stringify(spec).includes(hiddenValue));
  return {
    ...cause,
    changes: changes.flatMap((change) => [change, ...autoscalerChanges(change, manifests)]),
  };
}

/**
 * If a change adds replicas, also raises `minReplicas` of the workload's HorizontalPodAutoscaler, which would
 * otherwise scale the workload back down.
 */
function autoscalerChanges({ target, spec: { replicas } }: Change, manifests: Manifests): Change[] {
  if (typeof replicas !== 'number') return [];
  return manifests.objects.flatMap((object) => {
    const id = { kind: 'HorizontalPodAutoscaler', namespace: target.namespace, name: object.metadata.name };
    const specValueAt = (...path: string[]): unknown => valueAt(object, 'spec', ...path);
    const scalesTarget =
      specValueAt('scaleTargetRef', 'kind') === target.kind &&
      specValueAt('scaleTargetRef', 'name') === target.name;
    if (
      !scalesTarget ||
      findManifest(manifests, id) !== object ||
      Number(specValueAt('minReplicas')) >= replicas
    )
      return [];
    return {
      target: id,
      spec: { minReplicas: replicas, maxReplicas: Math.max(replicas, Number(specValueAt('maxReplicas'))) },
    };
  });
}

export function buildPatches(causes: readonly Cause[], manifests: Manifests): Patch[] {
  const patches = new Map<string, Patch>();
  for (const { target, spec, isNew = false } of causes.flatMap(({ changes }) => changes)) {
    const { kind, name, namespace } = target;
    const file = `fixes/${kind.toLowerCase()}-${name}${namespace === manifests.namespace ? '' : `_${namespace}`}.yaml`;
    const original = findManifest(manifests, target);
    const kindInfo = findResourceByName(kind);
    // kustomize finds the object only if the patch names the namespace as the manifest does.
    const patchNamespace = original ? original.metadata.namespace : namespace !== 'default' && namespace;
    const object = {
      apiVersion: original?.apiVersion ?? [kindInfo?.group, kindInfo?.version].filter(Boolean).join('/'),
      kind,
      metadata: { name, ...(patchNamespace && { namespace: patchNamespace }) },
      spec: mergePatches(patches.get(file)?.object.spec, spec, ''),
    };
    patches.set(file, { file, target, isNew, object: JSON.parse(JSON.stringify(object)) });
  }
  return [...patches.values()];
}

/** Whether the patch still contains `spec`. A later change to the same fields may have overwritten it. */
export function includesChange({ object }: Patch, spec: Change['spec']): boolean {
  return JSON.stringify(mergePatches(object.spec, spec, '')) === JSON.stringify(object.spec);
}

/** Merges two patches. Unlike applying a patch, merging keeps the nulls that delete fields. */
function mergePatches(first: unknown, second: unknown, field: string): unknown {
  const key = mergeKeys[field];
  if (Array.isArray(first) && Array.isArray(second) && key !== undefined) {
    const items = new Map<unknown, unknown>();
    for (const item of [...first, ...second])
      items.set(item[key], mergePatches(items.get(item[key]), item, ''));
    return [...items.values()];
  }
  // Test cases can suggest different delays, because they measure different latencies. The longest delay
  // satisfies all cases.
  if (typeof first === 'number' && typeof second === 'number' && /^seconds$|GracePeriod/.test(field))
    return Math.max(first, second);
  if (!isRecord(first) || !isRecord(second)) return second;
  // A probe may have only one handler, so a new handler deletes the earlier one.
  const replacesHandler = probeHandlerNames.some((name) => second[name]);
  const deletedHandlers = probeHandlerNames
    .filter((name) => replacesHandler && first[name])
    .map((name) => [name, null]);
  const fields = Object.entries(second).map(([name, value]) => [
    name,
    mergePatches(first[name], value, name),
  ]);
  return { ...first, ...Object.fromEntries([...deletedHandlers, ...fields]) };
}

export function applyPatches(manifests: Manifests, patches: readonly Patch[]): KubeObject[] {
  const patchByManifest = new Map(
    patches.map(({ target, object }) => [findManifest(manifests, target), object]),
  );
  const patchedObjects = manifests.objects.map((object) => {
    const patch = patchByManifest.get(object);
    if (patch === undefined) return object;
    const [version, group = 'core'] = object.apiVersion.split('/').reverse();
    const result = strategicMergePatch(`io.k8s.api.${group}.${version}.${object.kind}`, object, patch);
    if (!isKubeObject(result)) throw new Error(`expected the patched ${object.kind} to be an object`);
    return result;
  });
  return [...patchedObjects, ...patches.filter(({ isNew }) => isNew).map(({ object }) => object)];
}

/** The content of the patch's file, which begins with comments that show how to apply the patch. */
export function patchText({ file, target: { kind, name, namespace }, isNew, object }: Patch): string {
  const command = isNew ? 'apply --filename' : `patch ${kind.toLowerCase()} ${name} --patch-file`;
  const isOneLine = (_key: string, value: object): boolean =>
    JSON.stringify(value).length <= oneLineLengthMax;
  const namespaceFlag = namespace === 'default' ? '' : ` --namespace ${namespace}`;
  // Without a target, kustomize rejects the patch if the same kustomization sets the namespace.
  const kustomizeEntry = isNew
    ? `resources: [${file}]`
    : `patches: [{ path: ${file}, target: { kind: ${kind}, name: ${name} } }]`;
  return [
    `# kubectl ${command} ${file}${namespaceFlag}`,
    `# With kustomize: ${kustomizeEntry}`,
    readableYaml(object, { isOneLine }),
  ].join('\n');
}
