import type { Entry, StableNames } from '@kubelab/checker/objects';
import type { Baseline } from './baseline.js';
import { type Plan, planKinds, type Trigger } from './contract.js';
import { planText } from './plan-text.js';

/**
 * Derives the fault plans that `kubelab shake` tries, from the operator's writes and watch events in the
 * fault-free runs. The result interleaves fault kinds and stages. A stage is a scenario step that changes
 * objects, plus the waits after it. A plan's trigger is the write or watch event at which its fault starts.
 */
export function derivePlans(baseline: Baseline): Plan[] {
  const candidatePlans = baseline.runs.flatMap(({ entries }) =>
    baseline.stages.flatMap(({ step }) => plansOfStage(baseline, entries, step)),
  );
  const occurrenceOf = (plan: Plan) => ('trigger' in plan ? plan.trigger.occurrence : 1);
  const plans = [...new Map(candidatePlans.map((plan) => [planText(plan), plan])).values()].sort(
    (a, b) => occurrenceOf(a) - occurrenceOf(b),
  );
  return interleave(
    planKinds.map((kind) =>
      interleave(
        baseline.stages.map(({ step }) => plans.filter((plan) => plan.kind === kind && plan.step === step)),
      ),
    ),
  );
}

function interleave(queues: readonly (readonly Plan[])[]): Plan[] {
  const length = Math.max(0, ...queues.map((queue) => queue.length));
  return Array.from({ length }, (_, index) => queues.flatMap((queue) => queue[index] ?? [])).flat();
}

/**
 * Returns a trigger for each effective write, or each watch event, of one stage. Repeats of the same action
 * on the same object are numbered.
 */
export function triggersOf(
  entries: readonly Entry[],
  step: number,
  entryType: 'write' | 'event',
  stableNames: StableNames,
): Trigger[] {
  const occurrences = new Map<string, number>();
  return entries.flatMap((entry) => {
    if (entry.step !== step || entry.is !== entryType || (entry.is === 'write' && !entry.hadEffect))
      return [];
    const object = stableNames.idOf(entry.target);
    const key = `${entry.action} ${object}`;
    const occurrence = (occurrences.get(key) ?? 0) + 1;
    occurrences.set(key, occurrence);
    return [{ action: entry.action, object, occurrence }];
  });
}

function plansOfStage(baseline: Baseline, entries: readonly Entry[], step: number): Plan[] {
  const writes = triggersOf(entries, step, 'write', baseline.stableNames);
  const events = triggersOf(entries, step, 'event', baseline.stableNames);
  if (step === 0 && writes.length === 0) return [];
  const resources = [...new Set(events.map(({ object }) => object.split('/')[0] ?? ''))];
  const plans: Plan[] = [
    { step, kind: 'restart' },
    ...plansForUndoneChanges(baseline, entries, step, events),
  ];
  if (step > 0) plans.push({ step, kind: 'down' });
  for (const trigger of writes)
    for (const kind of ['kill', 'lose', 'fail'] as const) plans.push({ step, kind, trigger });
  for (const trigger of events) plans.push({ step, kind: 'miss', trigger, until: step });
  for (const resource of resources) {
    plans.push({ step, kind: 'lag', resource });
    if (allowsStale(entries, resource))
      plans.push({ step, kind: 'stale', resource, side: 'before', from: step });
  }
  return plans;
}

function allowsStale(entries: readonly Entry[], resource: string): boolean {
  return entries.some((entry) => entry.is === 'read' && entry.resource === resource && entry.allowsStale);
}

/** Plans for objects that this stage changes, and that a later stage changes back or creates again. */
function plansForUndoneChanges(
  baseline: Baseline,
  entries: readonly Entry[],
  step: number,
  events: readonly Trigger[],
): Plan[] {
  const scenarioInputs = entries.filter((entry) => entry.is === 'input');
  return scenarioInputs
    .filter((input) => input.step === step)
    .flatMap(({ target }): Plan[] => {
      const objectId = baseline.stableNames.idOf(target);
      const trigger = events.find(({ object }) => object === objectId);
      const isDeleted = baseline.stateAt(step)?.counts(objectId).existence === 0;
      const until = scenarioInputs.find(
        (laterInput) =>
          laterInput.step > step &&
          baseline.stableNames.idOf(laterInput.target) === objectId &&
          (isDeleted || baseline.isRestored(objectId, { step, until: laterInput.step })),
      )?.step;
      if (trigger === undefined || until === undefined) return [];
      // Never withhold watch events across a stage that deletes an object. The operator would not remove its
      // finalizer, so the next step would still find the old object.
      const interveningStages = baseline.stages.filter((stage) => stage.step > step && stage.step < until);
      const canWithholdEvents = interveningStages.every(({ steps }) => steps[0]?.do !== 'delete');
      if (!isDeleted || trigger.action === 'DELETED')
        return canWithholdEvents ? [{ step, kind: 'miss', trigger, until }] : [];
      // With a finalizer the operator cannot miss the deletion, but a stale list can show it a second time.
      const { resource } = target;
      return allowsStale(entries, resource)
        ? [{ step: until, kind: 'stale', resource, side: 'after', from: step }]
        : [];
    });
}
