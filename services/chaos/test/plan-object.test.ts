// Tests how the controller of fault objects decides when to inject a scheduled fault, and which status to
// report.

import type { FaultRecord } from '@kubelab/chaos';
import t from 'tap';
import { type PlanInput, planFaultObject } from '../src/plan-object.js';

const singleInjection = { startAfterMs: 0, everyMs: undefined, times: 1 };
/** The engine's record of injection `injectionIndex` (counted from 0) of the object with the UID `u`. */
const makeRecord = (
  injectionIndex: number,
  state: FaultRecord['state'],
  injectedAtMs = 1_000,
): FaultRecord => ({
  id: `f${injectionIndex + 1}`,
  text: 'kill leader',
  origin: 'object',
  state,
  targets: ['etcd-raft-0'],
  injectedAtMs,
  fault: { kind: 'kill', target: 'leader' },
  object: `u/${injectionIndex}`,
});
const planWithDefaults = (input: Partial<PlanInput>) =>
  planFaultObject({
    uid: 'u',
    createdAtMs: 0,
    schedule: singleInjection,
    status: {},
    records: [],
    nowMs: 0,
    ...input,
  });

t.test('scheduled faults are injected when they are due, once each time', async (t) => {
  const delayedSchedule = { ...singleInjection, startAfterMs: 5_000 };
  const repeatingSchedule = { startAfterMs: 5_000, everyMs: 60_000, times: 3 };
  // Each row has a title, the input, the number of the injection that is due, and the delay until the next
  // injection.
  const cases: readonly (readonly [string, Partial<PlanInput>, number | undefined, number | undefined])[] = [
    ['without a delay, the fault is due immediately', {}, 0, undefined],
    ['the start delay has not elapsed', { schedule: delayedSchedule, nowMs: 2_000 }, undefined, 3_000],
    ['the start delay has elapsed', { schedule: delayedSchedule, nowMs: 5_000 }, 0, undefined],
    ['the fault is active', { records: [makeRecord(0, 'active')] }, undefined, undefined],
    ['the fault was healed', { records: [makeRecord(0, 'healed')], nowMs: 9_000 }, undefined, undefined],
    ['the injection failed', { records: [makeRecord(0, 'failed')] }, undefined, undefined],
    [
      'only the status still records the injection',
      { status: { injections: 1, phase: 'Healed' } },
      undefined,
      undefined,
    ],
    [
      'the status lags behind',
      { status: { injections: 0 }, records: [makeRecord(0, 'healed')] },
      undefined,
      undefined,
    ],
    [
      'the next injection is due',
      { schedule: repeatingSchedule, records: [makeRecord(0, 'healed')], nowMs: 61_000 },
      1,
      undefined,
    ],
    [
      'the next injection is not due yet',
      { schedule: repeatingSchedule, records: [makeRecord(0, 'healed')], nowMs: 31_000 },
      undefined,
      30_000,
    ],
    [
      'due after a failure',
      { schedule: repeatingSchedule, records: [makeRecord(0, 'failed')], nowMs: 61_000 },
      1,
      undefined,
    ],
    [
      'no injection while the previous one is active',
      { schedule: repeatingSchedule, records: [makeRecord(0, 'active')], nowMs: 99_000 },
      undefined,
      undefined,
    ],
    [
      'all scheduled injections are done',
      { schedule: repeatingSchedule, records: [makeRecord(2, 'healed')], nowMs: 999_000 },
      undefined,
      undefined,
    ],
    [
      'only the status records the earlier injections',
      {
        schedule: repeatingSchedule,
        status: { injections: 2, injectedAt: '1970-01-01T00:01:00Z' },
        nowMs: 119_000,
      },
      undefined,
      1_000,
    ],
  ];
  for (const [name, input, dueInjection, recheckAfterMs] of cases)
    t.match(planWithDefaults(input), { dueInjection, recheckAfterMs }, name);
});

t.test('the phase shows the result of the last injection', async (t) => {
  t.match(planWithDefaults({ records: [makeRecord(0, 'active')] }).status, {
    phase: 'Injected',
    message: 'kill leader',
  });
  t.match(planWithDefaults({ records: [makeRecord(0, 'healed')] }).status, { phase: 'Healed' });
  const failedRecord = { ...makeRecord(0, 'failed'), error: 'nobody is there' };
  t.match(planWithDefaults({ records: [failedRecord] }).status, {
    phase: 'Failed',
    message: 'nobody is there',
  });
  t.match(planWithDefaults({ schedule: { ...singleInjection, startAfterMs: 90_000 } }).status, {
    phase: 'Pending',
    message: /1m30s/,
  });
});

t.test('an object whose fault the engine does not know no longer counts as injected', async (t) => {
  const plan = planFaultObject({
    uid: 'u',
    createdAtMs: 0,
    schedule: { startAfterMs: 0, everyMs: undefined, times: 1 },
    status: { phase: 'Injected', injections: 1 },
    records: [],
    nowMs: 1_000,
  });
  t.strictSame([plan.dueInjection, plan.status.phase], [undefined, 'Healed']);
});
