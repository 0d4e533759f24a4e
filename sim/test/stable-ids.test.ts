import type { Incident, IncidentSummary } from '@kubelab/history/incidents';
import t from 'tap';
import { checkStableIds } from '../src/incidents/busy-checks.js';
import type { Fault } from '../src/incidents/schedule.js';

const subject = 'component/etcd-raft-2';
const fault = { action: 'kill', victim: 'etcd-raft-2', fromMs: 10_000, toMs: 20_000 } as Fault;
const step = { kind: 'component.ended', subject, timeMs: 10_000 } as Incident['steps'][number];
const incidentFields: Partial<Incident> = { id: 2, steps: [step] };
const incident = incidentFields as Incident;

/** Counts the violations if report 1 was about the victim, and stays apart from the fault's incident. */
function countViolations(origin: IncidentSummary['origin'], startMs: number): number {
  const report: Partial<IncidentSummary> = { id: 1, origin, startMs, subjects: [subject] };
  const sightings = [{ atMs: 12_000, reports: [report as IncidentSummary] }];
  return [...checkStableIds({ faults: [fault], sightings, finalIds: new Map([[1, 1]]) }, [incident])].length;
}

t.test("only a victim's symptoms from before its fault may keep their own ID", async (t) => {
  for (const origin of ['failure', 'overload', 'unknown'] as const) {
    t.equal(countViolations(origin, 9_500), origin === 'failure' ? 1 : 0, `${origin}, before the fault`);
    t.equal(countViolations(origin, 10_500), 1, `${origin}, after the fault`);
  }
});
