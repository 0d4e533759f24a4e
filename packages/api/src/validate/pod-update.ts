import type { FieldError } from '../contract.js';
import type { Affinity, Container, PodSpec } from '../generated/types.js';
import { deepEqual } from '../json/json.js';
import { fieldErrors } from '../status-errors.js';
import { allErrors, errorsOfEach } from './error-lists.js';
import { addedTolerationErrors } from './taints.js';

const required = 'requiredDuringSchedulingIgnoredDuringExecution';

/**
 * Only images, the deadline, tolerations and scheduling gates can change after the creation. As long as a
 * pod has scheduling gates, its choice of nodes can be narrowed (KEP-3838).
 */
export function podUpdateErrors(spec: PodSpec, old: PodSpec): FieldError[] {
  const resized = (['containers', 'initContainers'] as const).filter(
    (list) => (spec[list] ?? []).length !== (old[list] ?? []).length,
  );
  if (resized.length > 0)
    return resized.map((list) =>
      fieldErrors.forbidden(`spec.${list}`, 'pod updates may not add or remove containers'),
    );
  const isGated = (old.schedulingGates ?? []).length > 0;
  const errors = allErrors(
    deadlineUpdateErrors(spec.activeDeadlineSeconds, old.activeDeadlineSeconds),
    addedTolerationErrors(spec.tolerations, old.tolerations, 'spec.tolerations'),
    gateErrors(spec, old),
    isGated ? allErrors(narrowedSelectorErrors(spec, old), narrowedAffinityErrors(spec, old)) : [],
  );
  const images = (list: Container[] | undefined, oldList: Container[] | undefined) =>
    list?.map((container, index) => ({ ...container, image: oldList?.[index]?.image }));
  const hasSameNeighbours = deepEqual(podAffinities(spec.affinity), podAffinities(old.affinity));
  const frozen = {
    ...spec,
    containers: images(spec.containers, old.containers),
    initContainers: images(spec.initContainers, old.initContainers),
    activeDeadlineSeconds: old.activeDeadlineSeconds,
    tolerations: old.tolerations,
    schedulingGates: old.schedulingGates,
    ...(isGated ? { nodeSelector: old.nodeSelector } : {}),
    ...(isGated && hasSameNeighbours ? { affinity: old.affinity } : {}),
  };
  if (deepEqual(frozen, old)) return errors;
  const allowed =
    '`spec.containers[*].image`,`spec.initContainers[*].image`,`spec.activeDeadlineSeconds`,`spec.tolerations` (only additions to existing tolerations),`spec.terminationGracePeriodSeconds` (allow it to be set to 1 if it was previously negative)';
  return [
    ...errors,
    fieldErrors.forbidden('spec', `pod updates may not change fields other than ${allowed}`),
  ];
}

function podAffinities({ podAffinity, podAntiAffinity }: Affinity = {}): Affinity {
  return { podAffinity, podAntiAffinity };
}

function narrowedSelectorErrors({ nodeSelector }: PodSpec, old: PodSpec): FieldError[] {
  if (Object.entries(old.nodeSelector ?? {}).every(([key, value]) => nodeSelector?.[key] === value))
    return [];
  const text = 'only additions to spec.nodeSelector are allowed (no mutations or deletions)';
  return [fieldErrors.invalid('spec.nodeSelector', nodeSelector ?? null, text)];
}

/** A node must match one term, and all of its requirements. So only requirements may be added. */
function narrowedAffinityErrors(spec: PodSpec, old: PodSpec): FieldError[] {
  const termsOf = ({ affinity }: PodSpec) => affinity?.nodeAffinity?.[required]?.nodeSelectorTerms ?? [];
  const [terms, before] = [termsOf(spec), termsOf(old)];
  const field = `spec.affinity.nodeAffinity.${required}.nodeSelectorTerms`;
  if (before.length === 0) return [];
  if (terms.length !== before.length) {
    const text = 'no additions/deletions to non-empty NodeSelectorTerms list are allowed';
    return [fieldErrors.invalid(field, terms, text)];
  }
  return errorsOfEach(before, (was, at) => {
    const term = terms[at] ?? {};
    const keeps = (list: 'matchExpressions' | 'matchFields') =>
      (was[list] ?? []).every((requirement, index) => deepEqual(requirement, term[list]?.[index]));
    const wasEmpty = Object.keys(was).length === 0;
    if (wasEmpty ? Object.keys(term).length === 0 : keeps('matchExpressions') && keeps('matchFields'))
      return [];
    return [
      fieldErrors.invalid(`${field}[${at}]`, term, 'only additions are allowed (no mutations or deletions)'),
    ];
  });
}

/** A deadline can be added or reduced. */
function deadlineUpdateErrors(deadline: number | undefined, old: number | undefined): FieldError[] {
  const field = 'spec.activeDeadlineSeconds';
  if (old === undefined) return [];
  if (deadline === undefined)
    return [fieldErrors.invalid(field, null, 'must not update from a positive integer to nil value')];
  if (deadline <= old) return [];
  return [fieldErrors.invalid(field, deadline, 'must be less than or equal to previous value')];
}

function gateErrors(spec: PodSpec, old: PodSpec): FieldError[] {
  const known = new Set((old.schedulingGates ?? []).map((gate) => gate.name));
  return errorsOfEach(spec.schedulingGates, ({ name }, index) => {
    if (known.has(name)) return [];
    const detail = `only deletion is allowed, but found new scheduling gate '${name}'`;
    return [fieldErrors.forbidden(`spec.schedulingGates[${index}].name`, detail)];
  });
}
