/**
 * Each diagnosed cause of a failed failover test can suggest manifest changes. This file combines those
 * changes into one patch per object.
 */
import { findResourceByName, isKubeObject, type KubeObject, strategicMergePatch } from '@kubelab/api';
import { readableYaml } from '@kubelab/api/readable-yaml';
import { hiddenValue } from '@kubelab/telemetry/redaction';
import { isRecord, valueAt } from '@kubelab/world/helpers';
import { type Patch, workloadKinds } from '../contract.js';
import type { Cause, Change } from '../diagnosis/contract.js';
import { adviceFor } from '../install/origins.js';
import { findAutoscaler, findManifest, type Manifests, withLiveObjects } from './objects.js';
import { findHarm } from './safety.js';

/** The fields that identify the items of these lists in a merge. Other lists are replaced. */
const mergeKeys: Readonly<Record<string, string>> = {
  containers: 'name',
  topologySpreadConstraints: 'topologyKey',
};
const probeHandlerNames = ['httpGet', 'tcpSocket', 'exec', 'grpc'];
const oneLineLengthMax = 60;

/**
 * Keeps the changes of a cause only if all are applicable and safe, because they depend on each other.
 * Otherwise, the advice says why there is no patch. `liveObjects` stand in for objects without a manifest.
 */
export function withApplicableChanges(
  cause: Cause,
  manifests: Manifests,
  liveObjects: readonly KubeObject[] = [],
): Cause {
  const application = withLiveObjects(manifests, liveObjects);
  const editable = manifests.objects.length === 0 ? application : manifests;
  const changes = cause.changes.flatMap((change) => delegateToAutoscaler(change, application));
  const { workload } = cause;
  const isOperated = changes.length > 0 && workload !== undefined && !workloadKinds.includes(workload.kind);
  const refusal =
    (isOperated ? `an operator creates the pods of ${workload.kind} ${workload.name}` : undefined) ??
    changes.map((change) => findObstacle(change, editable)).find(Boolean) ??
    checkSafety(changes, application);
  if (refusal === undefined) return { ...cause, changes };
  return {
    ...cause,
    advice: `${cause.advice} There is no patch, because ${refusal}.${describeSpread(changes)}`,
    changes: [],
  };
}

/** A spread constraint that is written from a description tends to lack the fields that rollouts need. */
function describeSpread(changes: readonly Change[]): string {
  const [constraint] = changes.flatMap(
    ({ spec }) => valueAt(spec, 'template', 'spec', 'topologySpreadConstraints') ?? [],
  );
  if (constraint === undefined) return '';
  const yaml = readableYaml({ topologySpreadConstraints: [constraint] }, { isOneLine: (key) => key !== '' });
  return ` Once the pods can move, add to their spec: ${yaml.trim()}`;
}

function findObstacle({ target, spec, isNew }: Change, editable: Manifests): string | undefined {
  if (JSON.stringify(spec).includes(hiddenValue))
    return 'it would quote a command or a query, which reports leave out';
  const subject = `${target.kind} ${target.name}`;
  const original = findManifest(editable, target);
  if (isNew) return original && `${subject} already exists`;
  if (original === undefined) return `${subject} is not in the manifests`;
  const owner = original.metadata.ownerReferences?.find(({ controller }) => controller);
  return owner && `${owner.kind} ${owner.name} manages ${subject}`;
}

function checkSafety(changes: readonly Change[], before: Manifests): string | undefined {
  const objects = applyPatches(before, mergeChanges(changes, before));
  const harm = findHarm({ before, after: { ...before, objects } });
  return harm && `the change would ${harm}`;
}

/** Raises the autoscaler's minimum instead of `replicas`, which each apply would reset. */
function delegateToAutoscaler(change: Change, application: Manifests): Change[] {
  const { replicas, ...spec } = change.spec;
  const autoscaler = findAutoscaler(application, change.target);
  if (typeof replicas !== 'number' || autoscaler === undefined) return [change];
  return [
    ...(Object.keys(spec).length > 0 ? [{ ...change, spec }] : []),
    ...(autoscaler.min < replicas
      ? [{ target: autoscaler.id, spec: { [autoscaler.minField]: replicas } }]
      : []),
  ];
}

/** Leaves out a cause whose changes are unsafe in combination with those of earlier causes. */
export function buildPatches(
  causes: readonly Cause[],
  manifests: Manifests,
  liveObjects: readonly KubeObject[] = [],
): Patch[] {
  const application = withLiveObjects(manifests, liveObjects);
  const accepted: Change[] = [];
  for (const { changes } of causes) {
    if (checkSafety([...accepted, ...changes], application) === undefined) accepted.push(...changes);
  }
  return mergeChanges(accepted, manifests).map((patch) => {
    const advice = adviceFor(patch, manifests.origins);
    const { kind, namespace, name } = patch.target;
    const kustomizeName = manifests.origins?.get(`${kind}/${namespace}/${name}`)?.kustomizeName;
    return { ...patch, ...(advice && { advice }), ...(kustomizeName && { kustomizeName }) };
  });
}

function mergeChanges(changes: readonly Change[], manifests: Manifests): Patch[] {
  const patches = new Map<string, Patch>();
  for (const { target, spec, isNew = false } of changes) {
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
    patches.set(file, {
      file,
      target,
      isNew: patches.get(file)?.isNew ?? isNew,
      object: JSON.parse(JSON.stringify(object)),
    });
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
  if (
    typeof first === 'number' &&
    typeof second === 'number' &&
    /^(seconds|timeoutSeconds)$|GracePeriod/.test(field)
  )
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

/** Custom resources do not support strategic merge patches. */
function isCustomKind(kind: string): boolean {
  return findResourceByName(kind) === undefined;
}

export function applyPatches(manifests: Manifests, patches: readonly Patch[]): KubeObject[] {
  const patchByManifest = new Map(
    patches.map(({ target, object }) => [findManifest(manifests, target), object]),
  );
  const patchedObjects = manifests.objects.map((object) => {
    const patch = patchByManifest.get(object);
    if (patch === undefined) return object;
    const [version, group = 'core'] = object.apiVersion.split('/').reverse();
    const result = isCustomKind(object.kind)
      ? mergePatches(object, patch, '')
      : strategicMergePatch(`io.k8s.api.${group}.${version}.${object.kind}`, object, patch);
    if (!isKubeObject(result)) throw new Error(`expected the patched ${object.kind} to be an object`);
    return result;
  });
  return [...patchedObjects, ...patches.filter(({ isNew }) => isNew).map(({ object }) => object)];
}

/** The content of the patch's file, which begins with comments that show how to apply the patch. */
export function patchText({ file, target, isNew, object, kustomizeName }: Patch): string {
  const { kind, name, namespace } = target;
  const typeFlag = isCustomKind(kind) ? ' --type merge' : '';
  const command = isNew ? 'apply --filename' : `patch ${kind.toLowerCase()} ${name}${typeFlag} --patch-file`;
  const isOneLine = (_key: string, value: object): boolean =>
    JSON.stringify(value).length <= oneLineLengthMax;
  const namespaceFlag = namespace === 'default' ? '' : ` --namespace ${namespace}`;
  // Without a target, kustomize rejects the patch if the same kustomization sets the namespace.
  const kustomizeEntry = isNew
    ? `resources: [${file}]`
    : `patches: [{ path: ${file}, target: { kind: ${kind}, name: ${kustomizeName ?? name} } }]`;
  return [
    `# kubectl ${command} ${file}${namespaceFlag}`,
    `# With kustomize: ${kustomizeEntry}`,
    readableYaml(object, { isOneLine }),
  ].join('\n');
}
