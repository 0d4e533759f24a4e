// Fixtures that build recorded runs for the tests of `kubelab shake`.

import type { ObjectMeta } from '@kubelab/api';
import type { ChangeType, Entry } from '@kubelab/checker/objects';
import type { Run, Stage } from '../src/features/shake/contract.js';

/** A recorded write to a ConfigMap during the scenario step `step`. */
export function configMapChange(
  step: number,
  metadata: ObjectMeta,
  fields: object = {},
  type: ChangeType = 'ADDED',
): Entry & { is: 'change' } {
  const { name, generateName = '' } = metadata;
  const target = { resource: 'configmaps', namespace: 'default', name, generateName };
  const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata, ...fields };
  return { is: 'change', step, type, target, object, revision: 1 };
}

export function makeRun(entries: readonly Entry[], overrides: Partial<Run> = {}): Run {
  return {
    entries,
    lastStep: 0,
    differences: [],
    hasFired: true,
    pausesMs: new Map(),
    output: [],
    ...overrides,
  };
}

export const stages: readonly Stage[] = [0, 1, 2, 3].map((step) => ({ step, text: '', steps: [] }));
