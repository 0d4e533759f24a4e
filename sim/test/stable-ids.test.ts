import type { Incident, IncidentSummary } from '@kubelab/history/incidents';
import t from 'tap';
import { checkStableIds } from '../src/incidents/busy-checks.js';
import type { Fault } from '../src/incidents/schedule.js';

const subject = 'component/etcd-raft-2';
const fault = { action: 'kill', victim: 'etcd-raft-2', fromMs: 10_000, toMs: 20_000 } as Fault;
const steps: Partial<Incident['steps'][number]>[] = [{ kind: 'component.ended', subject, timeMs: 10_000 }];
const incident = { id: 2, steps } as unknown as Incident;

/** Counts the violations if report 1 was about the victim, and stays apart from the fault's incident. */
function countViolations(origin: IncidentSummary['origin'], startMs: number): number {
  const report = { id: 1, origin, startMs, subjects: [subject] } as unknown as IncidentSummary;
  const sightings = [{ atMs: 12_000, reports: [report] }];
  return [...checkStableIds({ faults: [fault], sightings, finalIds: new Map([[1, 1]]) }, [incident])].length;
}

t.test("only a victim's symptoms from before its fault may keep their own ID", async (t) => {
  for (const origin of ['failure', 'overload', 'unknown'] as const) {
    t.equal(countViolations(origin, 9_500), origin === 'failure' ? 1 : 0, `${origin}, before the fault`);
    t.equal(countViolations(origin, 10_500), 1, `${origin}, after the fault`);
  }
});
