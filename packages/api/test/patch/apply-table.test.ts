// Runs the table-driven tests of server-side apply. Each case is a series of writes with an expected result.

import { propertiesOf } from '@kubelab/world/helpers';
import t, { type Test } from 'tap';
import {
  ApiError,
  applyIntent,
  configMapKind,
  decodeObject,
  type KindInfo,
  type KubeObject,
  podKind,
  trackUpdate,
} from '../../src/index.js';
import { type FieldSet, memberPaths, pathText } from '../../src/patch/field-set.js';
import { fieldCases } from './apply-field-cases.js';
import { listCases } from './apply-list-cases.js';
import {
  type ApplyCase,
  apply,
  type Step,
  update,
  withContainerNames,
  withFinalizers,
} from './apply-steps.js';

/**
 * Each row lists item names in order: those of the stored list, those that another manager applies, and those
 * of the merged list.
 */
const listOrders: readonly (readonly [live: string, intent: string, result: string])[] = [
  ['a b', 'a', 'a b'],
  ['a b', 'b', 'a b'],
  ['a b', 'c', 'a b c'],
  ['a b', 'a b', 'a b'],
  ['a b', 'b a', 'b a'],
  ['a b', 'a c b', 'a c b'],
  ['a b', 'c a b', 'c a b'],
  ['a b', 'c b', 'a c b'],
  ['a b', 'b c', 'a b c'],
  ['a b c', 'c a', 'b c a'],
  ['a b c', 'c x a', 'b c x a'],
  ['a b c', 'b', 'a b c'],
  ['a b c d', 'd b', 'a c d b'],
  ['a b c d', 'b d', 'a b c d'],
  ['', 'b a', 'b a'],
];

const orderRows: readonly ApplyCase[] = listOrders.flatMap(([live, intent, result]): ApplyCase[] => {
  const splitNames = (text: string) => text.split(' ').filter((name) => name !== '');
  const finalizerNames = (...names: string[]) => names.map((name) => `x/${name}`);
  return [
    {
      name: `items [${live}] with [${intent}] stand as [${result}]`,
      kind: podKind,
      steps: [
        update('u', withContainerNames(...splitNames(live))),
        apply('m', withContainerNames(...splitNames(intent))),
      ],
      expected: withContainerNames(...splitNames(result)),
    },
    {
      name: `values [${live}] with [${intent}] stand as [${result}]`,
      steps: [
        update('u', withFinalizers(...finalizerNames(...splitNames(live)))),
        apply('m', withFinalizers(...finalizerNames(...splitNames(intent)))),
      ],
      expected: { metadata: { name: 'x', finalizers: finalizerNames(...splitNames(result)) } },
    },
  ];
});

for (const testCase of [...fieldCases, ...listCases, ...orderRows])
  t.test(testCase.name, async (t) => runCase(t, testCase));

function runCase(t: Test, testCase: ApplyCase): void {
  const { kind = configMapKind, steps, expected, owners } = testCase;
  let live: KubeObject | undefined;
  for (const [stepIndex, step] of steps.entries()) {
    const conflicts = catchConflicts(() => {
      live = performStep(kind, live, step, stepIndex);
    });
    t.strictSame(conflicts, [...(step.conflicts ?? [])].sort(), `conflicts of step ${stepIndex + 1}`);
  }
  if (live === undefined) throw new Error('nothing was written');
  const { managedFields = [], ...metadata } = live.metadata;
  for (const [field, value] of Object.entries(expected ?? {})) {
    const actualValue: unknown = field === 'metadata' ? metadata : live[field];
    t.strictSame(
      JSON.parse(JSON.stringify(actualValue ?? null)),
      JSON.parse(JSON.stringify(value ?? null)),
      field,
    );
  }
  if (owners === undefined) return;
  const actualOwners = managedFields.map(({ manager, operation, subresource, fieldsV1 }) => {
    const entryName = [manager, operation, subresource].filter((part) => part !== undefined).join(' ');
    return [
      entryName,
      memberPaths(fieldsV1 as FieldSet)
        .map(pathText)
        .sort()
        .join(' '),
    ] as const;
  });
  t.strictSame(Object.fromEntries(actualOwners), owners);
}

function performStep(
  kind: KindInfo,
  live: KubeObject | undefined,
  step: Step,
  stepIndex: number,
): KubeObject {
  const body = { ...(step.apply ?? step.update) };
  const bodyMetadata = propertiesOf(body).metadata;
  const metadata = { name: 'x', ...(typeof bodyMetadata === 'object' ? bodyMetadata : {}) };
  const { object } = decodeObject(kind, { ...body, metadata });
  const nowMs = Date.parse('2026-01-01T00:00:00Z') + stepIndex * 1_000;
  const context = { kind, manager: step.manager, subresource: step.subresource ?? '', nowMs };
  if (step.apply !== undefined) return applyIntent({ ...context, force: step.force === true }, live, object);
  if (live !== undefined) object.metadata.managedFields = structuredClone(live.metadata.managedFields ?? []);
  trackUpdate(context, live, object);
  return object;
}

function catchConflicts(write: () => void): string[] {
  try {
    write();
    return [];
  } catch (error) {
    if (!(error instanceof ApiError) || error.code !== 409) throw error;
    const causes = error.status.details?.causes ?? [];
    return causes.map(({ message, field }) => `${/"([^"]+)"/.exec(message ?? '')?.[1]} ${field}`).sort();
  }
}
