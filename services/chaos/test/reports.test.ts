// Tests the failover report, which summarizes the measured impact of a fault.

import type { FaultRecord } from '@kubelab/chaos';
import { Recorder } from '@kubelab/checker';
import type { Incident, IncidentStep } from '@kubelab/history/incidents';
import { unknownEffect } from '@kubelab/history/unknown-effect';
import t from 'tap';
import { buildFailoverReport } from '../src/report/failover-report.js';
import { FailureLog } from '../src/report/failure-log.js';
import { GapLog } from '../src/report/gap-log.js';
import { findMajorityLeader, LeaderHistory } from '../src/report/leader-history.js';
import { classifyMissingWrites, OperationLog } from '../src/report/operation-log.js';
import { ReadinessLog } from '../src/report/readiness-log.js';
import { checkReport } from '../src/scenario/evaluate.js';

const healedFault: FaultRecord = {
  id: 'f1',
  fault: { kind: 'kill', target: 'node-1' },
  text: 'kill node-1',
  targets: ['node-1'],
  origin: 'command',
  state: 'healed',
  injectedAtMs: 10,
  healedAtMs: 50,
};
const makeMemberView = (name: string, role: string, term: number, leader: string) => ({
  name,
  role,
  term,
  leader,
});

const stepDefaults = { text: '', causes: [], inferred: false, isMain: true };
/**
 * The history service's timeline: the leader a exits 8 ms after the injection, and b is elected 312 ms later.
 */
const leaderKillIncident: Incident = {
  id: 4,
  title: 'a ended',
  state: 'resolved',
  startMs: 9_000,
  lastMs: 9_320,
  open: [],
  subjects: ['fault/f1', 'component/a'],
  effect: unknownEffect({ title: 'a ended', startMs: 9_000, lastMs: 9_320 }),
  remedies: [],
  notes: [],
  down: [],
  downtimes: [],
  stepCount: 3,
  steps: [
    {
      ...stepDefaults,
      number: 1,
      timeMs: 9_000,
      instance: 'chaos-0',
      kind: 'fault.injected',
      subject: 'fault/f1',
    },
    {
      ...stepDefaults,
      number: 2,
      timeMs: 9_008,
      instance: 'a',
      kind: 'component.ended',
      subject: 'component/a',
    },
    { ...stepDefaults, number: 3, timeMs: 9_320, instance: 'b', kind: 'raft.elected', subject: 'term/2' },
  ],
  omitted: 0,
  gaps: [],
};

t.test('the leader is the member that a majority follows, not one that claims to lead', (t) => {
  const partitionedLeader = [
    makeMemberView('a', 'leader', 4, 'a'),
    makeMemberView('b', 'follower', 4, ''),
    makeMemberView('c', 'follower', 4, ''),
  ];
  t.equal(findMajorityLeader(partitionedLeader, 3), undefined, 'no follower recognizes the leader');
  const twoLeaders = [
    makeMemberView('a', 'leader', 4, 'a'),
    makeMemberView('b', 'leader', 5, 'b'),
    makeMemberView('c', 'follower', 5, 'b'),
  ];
  t.equal(findMajorityLeader(twoLeaders, 3), 'b');
  t.equal(
    findMajorityLeader(twoLeaders.slice(0, 2), 3),
    undefined,
    'no majority responds for the newest leader',
  );
  t.end();
});

t.test('a report contains the measurements between injection and recovery', (t) => {
  const measurements = {
    operations: new OperationLog(),
    leaderHistory: new LeaderHistory(),
    watchGaps: new GapLog(),
    readiness: new ReadinessLog(),
    failures: new FailureLog(),
  };
  const { operations, leaderHistory, watchGaps, readiness, failures } = measurements;
  const recorder = new Recorder();
  const recordResponse = (
    calledAtMs: number,
    returnedAtMs: number,
    revision: number,
    changedStore: boolean,
  ) =>
    recorder.revisions.push({
      client: 'c',
      description: 'x',
      calledAtMs,
      returnedAtMs,
      revision,
      changedStore,
    });
  // The fault begins at 1,000 ms. etcd sends no response from 1,100 to 1,900 ms, and has no leader from 1,050
  // to 1,400 ms.
  recordResponse(900, 990, 1, true);
  recordResponse(1_000, 1_100, 2, true);
  operations.importFrom(recorder);
  t.notOk(operations.wroteAfter(1_050));
  recordResponse(1_890, 1_900, 3, false);
  recordResponse(2_000, 2_010, 4, true);
  const writeOperation = { type: 'write', key: 'k', value: 'v' } as const;
  const readOperation = { type: 'read', key: 'k', found: undefined } as const;
  const neverReturned = Number.POSITIVE_INFINITY;
  recorder.registerHistory.push({
    client: 'c',
    operation: writeOperation,
    calledAtMs: 1_200,
    returnedAtMs: neverReturned,
  });
  recorder.registerHistory.push({
    client: 'c',
    operation: readOperation,
    calledAtMs: 1_200,
    returnedAtMs: neverReturned,
  });
  operations.importFrom(recorder);
  operations.importFrom(recorder);
  t.ok(operations.wroteAfter(1_050));

  const viewsWithLeader = (leader: string, term: number) =>
    ['a', 'b', 'c'].map((name) =>
      makeMemberView(name, name === leader ? 'leader' : 'follower', term, leader),
    );
  leaderHistory.add(950, viewsWithLeader('a', 1), 3);
  leaderHistory.add(1_050, viewsWithLeader('', 1), 3);
  leaderHistory.add(1_150, viewsWithLeader('', 2), 3);
  leaderHistory.add(1_400, viewsWithLeader('b', 2), 3);
  leaderHistory.add(2_000, viewsWithLeader('b', 2), 3);
  watchGaps.beginGap('watch of apiserver-0', 1_080);
  watchGaps.beginGap('watch of apiserver-0', 1_300);
  watchGaps.endGap('watch of apiserver-0', 1_580);
  readiness.recordCounts(
    500,
    new Map([
      ['ReplicaSet default/web', 3],
      ['ReplicaSet default/gone', 1],
    ]),
  );
  readiness.recordCounts(1_200, new Map([['ReplicaSet default/web', 1]]));
  readiness.recordCounts(1_700, new Map([['ReplicaSet default/web', 3]]));
  for (const atMs of [10, 1_010, 1_500]) failures.add(atMs);

  const faultRecord = { id: 'f1', text: 'kill leader' };
  const desiredReplicas = new Map([['ReplicaSet default/web', 3]]);
  const span = { fromMs: 1_000, toMs: 2_000, healedAtMs: 1_500, verifiedUntilMs: 2_500, desiredReplicas };
  const { text, ...metrics } = buildFailoverReport(faultRecord, measurements, span);
  t.strictSame(metrics, {
    faultId: 'f1',
    leaderlessMs: null,
    lostWrites: 0,
    ambiguousWrites: 1,
    watchResumeGapMs: 500,
    rescheduleMs: 700,
    failedRequests: 2,
    longestSilenceMs: 800,
  });
  t.match(
    text.join('\n'),
    /kill leader: observed for 1.0 s\nwithout a leader for an unknown time; leaders: a, then b\n/,
  );
  const reportWithIncident = buildFailoverReport(faultRecord, measurements, span, leaderKillIncident);
  t.match(
    reportWithIncident,
    { incidentId: 4, leaderlessMs: 312, lostWrites: 0 },
    'the incident has the exact times',
  );
  t.match(
    reportWithIncident.text.join('\n'),
    /for 312 ms; .*\nb leads after 320 ms\n[\s\S]*\nThe impact was not measured.\n.*'kubelab incidents 4'/,
  );
  const killRecord = { ...faultRecord, fault: { kind: 'kill', target: 'leader' } } as const;
  t.match(
    buildFailoverReport(killRecord, measurements, span, leaderKillIncident).text.join('\n'),
    /for 320 ms; .*\nb leads after 320 ms\n/,
    'a kill has one time without a leader',
  );
  const pauseRecord = { ...faultRecord, fault: { kind: 'pause', target: 'leader' } } as const;
  const incidentWithoutExit = {
    ...leaderKillIncident,
    steps: leaderKillIncident.steps.filter(({ number }) => number !== 2),
  };
  t.match(
    buildFailoverReport(pauseRecord, measurements, span, incidentWithoutExit),
    { leaderlessMs: 320 },
    'for a pause, the time without a leader counts from the injection',
  );
  t.match(
    buildFailoverReport(faultRecord, measurements, span, incidentWithoutExit),
    { leaderlessMs: null },
    'the incident lacks the loss of the leader',
  );
  const step = (timeMs: number, instance: string, kind: IncidentStep['kind']) => ({
    ...stepDefaults,
    number: 0,
    timeMs,
    instance,
    kind,
    subject: `component/${instance}`,
  });
  const injection = { ...leaderKillIncident, steps: leaderKillIncident.steps.slice(0, 1) };
  const leaderlessMsWith = (...steps: IncidentStep[]) =>
    buildFailoverReport(faultRecord, measurements, span, injection, steps).leaderlessMs;
  const election = [
    step(9_050, 'c', 'raft.leaderLost'),
    step(9_100, 'a', 'raft.steppedDown'),
    step(9_300, 'b', 'raft.elected'),
  ];
  t.equal(leaderlessMsWith(), null, 'the incident lacks the election');
  t.equal(leaderlessMsWith(...election), 200, 'an overlapping incident has the election');
  t.equal(
    leaderlessMsWith(
      ...election,
      step(9_400, 'a', 'raft.steppedDown'),
      step(9_500, 'c', 'raft.leaderLost'),
      step(9_550, 'c', 'raft.elected'),
    ),
    250,
    'elections add up, and the late step-down of an old leader does not count',
  );
  leaderHistory.add(2_100, [], 3);
  t.equal(
    leaderlessMsWith(...election, step(9_600, 'etcd', 'raft.majorityLost')),
    600,
    'etcd does not recover',
  );
  const steady = { ...measurements, leaderHistory: new LeaderHistory() };
  steady.leaderHistory.add(950, viewsWithLeader('a', 1), 3);
  t.equal(buildFailoverReport(pauseRecord, steady, span, injection).leaderlessMs, 0, 'the leader stays');
  // Without `verifiedUntilMs`, the verdict (the continuous consistency check) was off.
  const offReport = buildFailoverReport(
    faultRecord,
    { ...measurements, leaderHistory: new LeaderHistory() },
    { ...span, verifiedUntilMs: undefined },
  );
  const { text: lines, ...offMetrics } = offReport;
  t.strictSame(new Set(Object.values(offMetrics)), new Set(['f1', null]), 'nothing was measured');
  t.match(lines.at(-1), /the verdict was off/);

  const uncheckedReport = buildFailoverReport(faultRecord, measurements, { ...span, verifiedUntilMs: 1_400 });
  t.match(uncheckedReport, { lostWrites: null, ambiguousWrites: null, longestSilenceMs: 800 });
  t.match(uncheckedReport.text.join('\n'), /could not be checked/);
  t.end();
});

t.test('a metric is 0 without a disruption; without a recovery it is null and fails any expectation', (t) => {
  const measurements = {
    operations: new OperationLog(),
    leaderHistory: new LeaderHistory(),
    watchGaps: new GapLog(),
    readiness: new ReadinessLog(),
    failures: new FailureLog(),
  };
  const desiredReplicas = new Map([['ReplicaSet default/web', 2]]);
  const span = { fromMs: 10, toMs: 100, healedAtMs: 50, verifiedUntilMs: 100, desiredReplicas };
  const buildReport = () => buildFailoverReport(healedFault, measurements, span);
  const meetsLimit = (metric: 'reschedule' | 'watchResumeGap') =>
    checkReport(
      { is: 'report', metric, comparison: '<=', value: 60_000 },
      { ...healedFault, report: buildReport() },
    ).holds;
  t.match(buildReport(), { rescheduleMs: 0, watchResumeGapMs: 0 });
  t.ok(meetsLimit('reschedule'));
  measurements.readiness.recordCounts(0, desiredReplicas);
  measurements.readiness.recordCounts(20, new Map([['ReplicaSet default/web', 1]]));
  measurements.watchGaps.beginGap('watch of all apiservers', 20);
  t.match(buildReport(), { rescheduleMs: null, watchResumeGapMs: null });
  t.notOk(meetsLimit('reschedule'), 'the pods never came back');
  t.notOk(meetsLimit('watchResumeGap'));
  t.end();
});

t.test('a loss of ready pods that never recovers is reported', (t) => {
  const readiness = new ReadinessLog();
  readiness.recordCounts(0, new Map([['ReplicaSet default/web', 2]]));
  readiness.recordCounts(20, new Map([['ReplicaSet default/web', 1]]));
  const loss = {
    owner: 'ReplicaSet default/web',
    readyBefore: 2,
    readyMin: 1,
    recoveredAtMs: Number.POSITIVE_INFINITY,
  };
  t.strictSame(readiness.findLosses(10, new Map([['ReplicaSet default/web', 2]])), [loss]);
  t.strictSame(
    readiness.findLosses(10, new Map([['ReplicaSet default/web', 1]])),
    [],
    'the ReplicaSet was scaled down',
  );
  t.strictSame(readiness.findLosses(10, new Map()), [], 'the ReplicaSet was deleted');
  t.strictSame(
    readiness.findLosses(10, new Map([['ReplicaSet default/web', 2]]), 15),
    [],
    'the loss is outside the period',
  );
  t.end();
});

t.test('an acknowledged write is lost if a watch has passed its revision without seeing it', (t) => {
  const recorder = new Recorder();
  const makeWatch = (completeRevision: number, revisions: readonly number[]) =>
    Object.assign(Object.create(null), {
      options: { coversAllKeys: true },
      completeRevision,
      events: revisions.map((revision) => ({ type: 'put', key: 'k', value: '', revision })),
    });
  recorder.watches.push(makeWatch(7, [5, 7]));
  for (const revision of [5, 6, 8]) {
    recorder.writes.push({ key: 'k', value: 'v', revision });
    recorder.revisions.push({
      client: 'c',
      description: 'put',
      calledAtMs: revision * 10,
      returnedAtMs: revision * 10 + 1,
      revision,
      changedStore: true,
    });
  }
  // Writes are identified by their start time. The watch skipped revision 6 (60 ms) and has not reached
  // revision 8 (80 ms).
  const outcomes = classifyMissingWrites(recorder);
  t.strictSame(outcomes, { lost: [60], unseen: [80] });
  const log = new OperationLog();
  log.addOutcomes(outcomes);
  t.equal(log.lostWrites(0, 100), 1);
  t.equal(log.lostWrites(70, 100), undefined, 'the outcome of the last write is unknown');
  t.equal(log.lostWrites(90, 100), 0);
  t.end();
});
