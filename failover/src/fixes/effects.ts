/** Derives from the fields of a patch which rows it can affect, so that `--try-fixes` can skip the others. */
import { isRecord } from '@kubelab/world/helpers';
import { nodeFaults, type Patch, type SuiteFault, suiteFaults, type TestCase } from '../contract.js';
import type { ObjectId } from '../evidence/contract.js';
import { isSameObject } from '../evidence/records.js';

export interface Candidate {
  readonly patch: Patch;
  /** The workloads whose causes led to the patch. */
  readonly workloads: readonly ObjectId[];
  /** The rows that have those causes. */
  readonly rowIds: readonly string[];
}

const terminationFaults = ['rolling-restart', 'pod-deletion'] as const;
/** These faults need room for a new pod. A drain removes a node as a power-off does, and is much shorter. */
const schedulingFaults = ['rolling-restart', 'drain'] as const;
/** A field that is not listed puts all faults at risk. */
const faultsAtRisk: Readonly<Record<string, readonly SuiteFault[]>> = {
  lifecycle: terminationFaults,
  terminationGracePeriodSeconds: terminationFaults,
  readinessProbe: ['rolling-restart', 'freeze'],
  livenessProbe: ['crash', 'freeze'],
  startupProbe: ['rolling-restart', 'crash'],
  publishNotReadyAddresses: ['rolling-restart', 'crash'],
  strategy: ['rolling-restart'],
  replicas: schedulingFaults,
  minReplicas: schedulingFaults,
  minReplicaCount: schedulingFaults,
  affinity: schedulingFaults,
  nodeName: schedulingFaults,
  nodeSelector: schedulingFaults,
  topologySpreadConstraints: schedulingFaults,
};

/** The fields that a patch sets in the object's spec, its pod spec and its containers. */
function changedFields(value: unknown): string[] {
  if (Array.isArray(value)) return value.flatMap(changedFields);
  return Object.entries(isRecord(value) ? value : {})
    .filter(([field]) => field !== 'name')
    .flatMap(([field, item]) =>
      ['template', 'spec', 'containers'].includes(field) ? changedFields(item) : field,
    );
}

/** Whether the row's fault acts on the patched object. A disruption budget applies only to evictions. */
function isExercised({ patch, workloads }: Candidate, row: TestCase): boolean {
  if (row.name === 'steps') return true;
  if (patch.target.kind === 'PodDisruptionBudget') return row.name === 'drain';
  return (
    nodeFaults.includes(row.name) ||
    row.workloads.some(({ kind: { kind }, name, namespace = patch.target.namespace }) =>
      workloads.some((workload) => isSameObject(workload, { kind, namespace, name })),
    )
  );
}

export function mayWorsen(candidate: Candidate, row: TestCase): boolean {
  const faults = changedFields(candidate.patch.object.spec).flatMap(
    (field) => faultsAtRisk[field] ?? suiteFaults,
  );
  return isExercised(candidate, row) && (row.name === 'steps' || faults.some((name) => name === row.name));
}

/** Readiness and liveness probes also act on pods that no fault hits. */
export function mayAffect(candidate: Candidate, row: TestCase): boolean {
  return (
    candidate.rowIds.includes(row.id) ||
    isExercised(candidate, row) ||
    changedFields(candidate.patch.object.spec).some((field) =>
      ['readinessProbe', 'livenessProbe'].includes(field),
    )
  );
}
