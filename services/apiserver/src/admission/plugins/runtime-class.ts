import {
  canonicalKey,
  compareQuantities,
  deepEqual,
  getField,
  type Pod,
  podKind,
  type Resources,
  type RuntimeClass,
  statusErrors,
  type Toleration,
} from '@kubelab/api';
import { CachedObjectReader } from '../../storage/cached-object-reader.js';
import type { AdmissionPlugin, PluginDependencies } from '../contract.js';
import { runtimeClassKind } from '../kinds.js';
import { nameForError } from '../name-for-error.js';

/** Copies the overhead, node selector and tolerations of the RuntimeClass into the pod (KEP-688, KEP-894). */
export function runtimeClass({ storage }: PluginDependencies): AdmissionPlugin {
  const lookup = new CachedObjectReader(storage);
  const getRuntimeClass = async ({ metadata, spec }: Pod) => {
    const name = spec?.runtimeClassName;
    if (!name) return undefined;
    const podClass = await lookup.get<RuntimeClass>(runtimeClassKind, '', name);
    if (podClass !== undefined) return podClass;
    throw statusErrors.forbidden(
      podKind,
      nameForError(metadata),
      `pod rejected: RuntimeClass "${name}" not found`,
    );
  };
  const assertClassHasOverhead = async (pod: Pod) => {
    if ((await getRuntimeClass(pod))?.overhead !== undefined) return;
    const why = 'pod rejected: Pod Overhead set without corresponding RuntimeClass defined Overhead';
    throw statusErrors.forbidden(podKind, pod.metadata.name, why);
  };
  return {
    name: 'RuntimeClass',
    kinds: [podKind],
    operations: ['CREATE'],
    admit: async ({ kind, object, subresource }) => {
      if (subresource !== '') return;
      const { metadata, spec } = object as Pod;
      if (spec === undefined) return;
      const forbiddenError = (why: string) => statusErrors.forbidden(kind, nameForError(metadata), why);
      const podClass = await getRuntimeClass(object);
      if (podClass === undefined) return;
      const overhead = podClass.overhead?.podFixed;
      if (overhead !== undefined) {
        if (!resourcesEqual(spec.overhead ?? overhead, overhead))
          throw forbiddenError("pod rejected: Pod's Overhead doesn't match RuntimeClass's defined Overhead");
        spec.overhead = { ...overhead };
      }
      if (podClass.scheduling === undefined) return;
      const { nodeSelector = {}, tolerations = [] } = podClass.scheduling;
      for (const [key, value] of Object.entries(nodeSelector)) {
        const podValue = getField(spec.nodeSelector, key);
        if (podValue !== undefined && podValue !== value)
          throw forbiddenError(
            `conflict: runtimeClass.scheduling.nodeSelector[${key}] = ${value}; pod.spec.nodeSelector[${key}] = ${podValue}`,
          );
      }
      if (Object.keys(nodeSelector).length > 0) spec.nodeSelector = { ...spec.nodeSelector, ...nodeSelector };
      spec.tolerations = mergeTolerations([...(spec.tolerations ?? []), ...structuredClone(tolerations)]);
    },
    validate: ({ object }) =>
      (object as Pod).spec?.overhead === undefined ? undefined : assertClassHasOverhead(object),
  };
}

function resourcesEqual(a: Resources, b: Resources): boolean {
  return (
    deepEqual(Object.keys(a).sort(), Object.keys(b).sort()) &&
    Object.entries(a).every(([name, amount]) => compareQuantities(amount, b[name] ?? '') === 0)
  );
}

/**
 * Above this many tolerations, only exact duplicates are removed, because comparing all pairs takes quadratic
 * time.
 */
const mergedTolerationsMax = 500;

/** Removes duplicate tolerations, and tolerations that a broader toleration makes redundant. */
function mergeTolerations(tolerations: readonly Toleration[]): Toleration[] {
  const uniqueTolerations = [
    ...new Map(tolerations.map((toleration) => [canonicalKey(toleration), toleration])).values(),
  ];
  if (uniqueTolerations.length > mergedTolerationsMax) return uniqueTolerations;
  const neededTolerations = new Set(uniqueTolerations);
  for (const toleration of uniqueTolerations)
    if ([...neededTolerations].some((other) => other !== toleration && covers(other, toleration)))
      neededTolerations.delete(toleration);
  return [...neededTolerations];
}

function covers(wide: Toleration, narrow: Toleration): boolean {
  const secondsOf = ({ tolerationSeconds = Number.POSITIVE_INFINITY }: Toleration) => tolerationSeconds;
  if (wide.effect && wide.effect !== narrow.effect) return false;
  if (secondsOf(wide) < secondsOf(narrow)) return false;
  if (wide.operator === 'Exists') return !wide.key || wide.key === narrow.key;
  return wide.key === narrow.key && narrow.operator === 'Equal' && wide.value === narrow.value;
}
