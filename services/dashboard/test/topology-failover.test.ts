// Tests what the topology view shows during failures: its activity feed, component cards and pod
// replacements.

import type { Pod } from '@kubelab/api';
import type { IncidentStep, IncidentSummary } from '@kubelab/history/incidents';
import t from 'tap';
import { ActivityLog, findRelatedIncident } from '../page/src/model/activity-log.js';
import { buildCard } from '../page/src/model/cards.js';
import { PodMoveTracker } from '../page/src/model/pod-moves.js';
import { diagnosePod } from '../page/src/objects/model/pod-findings.js';
import { type PodInfo, toPodInfo } from '../page/src/objects/model/pods.js';

/** A component's process state. 'silent' means that the process exists but does not respond. */
type State = 'running' | 'starting' | 'silent' | 'down';

const buildSnapshot = (name: string, state: State, role: string, sinceMs = 0) => {
  return { name, state, role, sinceMs, restarts: 0, ready: state === 'running' };
};
const linesOf = ({ entries }: ActivityLog) =>
  entries.toReversed().map(({ atMs, name, text }) => `${atMs} ${name} ${text}`);

t.test('a leader failure is listed before the election, even if it is reported later', async (t) => {
  const activity = new ActivityLog();
  activity.recordComponents(
    [buildSnapshot('etcd-raft-0', 'running', 'leader'), buildSnapshot('etcd-raft-1', 'running', 'follower')],
    0,
  );
  activity.recordRaft([{ name: 'etcd-raft-1', role: 'follower', term: 2, leader: 'etcd-raft-0' }], 0);
  activity.recordRaft([{ name: 'etcd-raft-0', role: 'leader', term: 2, leader: 'etcd-raft-0' }], 0);
  const twoLeaders = [
    { name: 'etcd-raft-1', role: 'leader', term: 3, leader: 'etcd-raft-1' },
    { name: 'etcd-raft-0', role: 'leader', term: 2, leader: 'etcd-raft-0' },
  ];
  for (const atMs of [1_200, 1_400]) {
    activity.recordRaft(twoLeaders, atMs);
    activity.recordComponents(
      [buildSnapshot('etcd-raft-0', 'running', 'leader'), buildSnapshot('etcd-raft-1', 'running', 'leader')],
      atMs,
    );
  }
  const newLeader = buildSnapshot('etcd-raft-1', 'running', 'leader');
  activity.recordComponents([buildSnapshot('etcd-raft-0', 'silent', '', 1_000), newLeader], 2_000);
  activity.recordComponents([buildSnapshot('etcd-raft-0', 'down', '', 1_000), newLeader], 3_000);
  activity.recordComponents([buildSnapshot('etcd-raft-0', 'starting', '', 3_500), newLeader], 4_000);
  activity.recordComponents([buildSnapshot('etcd-raft-0', 'running', 'follower', 3_500), newLeader], 5_000);
  t.strictSame(linesOf(activity), [
    '1000 etcd-raft-0 is down',
    '1200 etcd-raft-1 is the new leader in term 3',
    '3500 etcd-raft-0 is back',
  ]);
  const step = { kind: 'raft.elected', instance: 'etcd-raft-1', timeMs: 1_042 } as IncidentStep;
  activity.correctTimes([step, { ...step, instance: 'etcd-raft-2', timeMs: 1_100 }]);
  t.match(linesOf(activity)[1], /^1042 etcd-raft-1/, 'the time that the member recorded');
});

t.test('a member that is cut off is reported, and the loser of an election is not', async (t) => {
  const activity = new ActivityLog();
  const majority = ['leader', 'follower'].map((role, index) => ({
    name: `m${index}`,
    role,
    term: 2,
    leader: 'm0',
  }));
  const preCandidate = { name: 'm2', role: 'preCandidate', term: 2, leader: '' };
  const follower = { ...preCandidate, role: 'follower', leader: 'm0' };
  activity.recordRaft([...majority, preCandidate], 0);
  activity.recordRaft([follower], 200);
  for (const atMs of [1_000, 2_000, 3_000]) activity.recordRaft([preCandidate], atMs);
  activity.recordRaft([follower], 4_000);
  t.strictSame(linesOf(activity), ['1000 m2 is cut off from the leader', '4000 m2 has a leader again']);
});

t.test('pods replaced from one node within a short time share one feed entry', async (t) => {
  const activity = new ActivityLog();
  for (const index of [2, 3, 2]) activity.recordReplacement({ from: 'node-1', to: `node-${index}` }, index);
  activity.recordReplacement({ from: 'node-1', to: 'node-2' }, 60_000);
  t.strictSame(linesOf(activity), [
    '2 node-1 lost 3 pods, replaced on 2 nodes',
    '60000 node-1 lost a pod, replaced on node-2',
  ]);
});

t.test('a stale active role of the former scheduler is not reported as a takeover', async (t) => {
  const activity = new ActivityLog();
  const roles = ['active standby', 'active active', 'standby active', 'active active', 'standby active'];
  roles.forEach((pair, atMs) => {
    activity.recordComponents(
      pair.split(' ').map((role, index) => buildSnapshot(`scheduler-${index}`, 'running', role)),
      atMs,
    );
  });
  t.strictSame(linesOf(activity), ['2 scheduler-1 takes over from scheduler-0']);
});

t.test('an event links to the incident of its component and time', async (t) => {
  const buildIncident = (id: number, startMs: number, subject: string): IncidentSummary =>
    ({ id, startMs, lastMs: startMs + 2_000, subjects: [subject] as readonly string[] }) as IncidentSummary;
  const incidents = [
    buildIncident(1, 10_000, 'component/etcd-raft-0'),
    buildIncident(2, 60_000, 'component/etcd-raft-0'),
    buildIncident(3, 60_100, 'component/node-1'),
    buildIncident(4, 60_200, 'pod/default/web-1'),
  ];
  const linkedIncidentId = (name: string, atMs: number) =>
    findRelatedIncident({ name, atMs, text: '', tone: 'bad' }, incidents)?.id;
  t.equal(linkedIncidentId('etcd-raft-0', 10_005), 1);
  t.equal(
    linkedIncidentId('etcd-raft-1', 60_300),
    2,
    'an event of another member links to the etcd incident',
  );
  t.equal(linkedIncidentId('node-1', 61_000), 3);
  t.equal(linkedIncidentId('etcd-raft-0', 30_000), undefined);
});

t.test("a card shows its component's status, and a stale leader is not shown as leader", async (t) => {
  const buildMember = (index: number, role: string, term: number, leader: string) => ({
    name: `etcd-raft-${index}`,
    status: { role, term, leader },
  });
  const successor = buildMember(1, 'leader', 3, 'etcd-raft-1');
  const cardOfFirstMember = (state: State, role: string, status: ReturnType<typeof buildMember>) =>
    buildCard('etcd-raft-0', buildSnapshot('etcd-raft-0', state, role), [status, successor]);
  const staleLeader = buildMember(0, 'leader', 2, 'etcd-raft-0');
  t.match(cardOfFirstMember('running', 'leader', staleLeader), { isLeader: false, statusText: 'replaced' });
  t.match(cardOfFirstMember('down', 'leader', staleLeader), { isLeader: false, statusText: 'down' });
  t.match(cardOfFirstMember('starting', 'preCandidate', buildMember(0, 'preCandidate', 2, '')), {
    statusText: 'cut off',
  });
  t.match(cardOfFirstMember('starting', 'lost', buildMember(0, 'lost', 3, 'etcd-raft-1')), {
    variant: 'unready',
    statusText: 'lost data · no vote',
  });
  t.match(cardOfFirstMember('starting', '', staleLeader), { statusText: 'starting' });
  t.match(
    buildCard('etcd-raft-1', buildSnapshot('etcd-raft-1', 'running', 'follower'), [staleLeader, successor]),
    {
      isLeader: true,
      statusText: 'leader · term 3',
    },
  );
  t.match(buildCard('node-1', buildSnapshot('node-1', 'running', 'serving'), []), {
    title: 'kubelet',
    statusText: 'runs pods',
  });
  t.match(buildCard('node-1', buildSnapshot('node-1', 'starting', 'serving'), []), {
    statusText: 'not ready',
  });
  const customScheduler = {
    ...buildSnapshot('scheduler-2', 'running', 'standby'),
    program: 'kube-scheduler',
  };
  t.match(buildCard('scheduler-2', customScheduler, []), { statusText: 'standby · kube-scheduler' });
});

function buildPod(name: string, nodeName: string, options: { uid?: string; deleted?: true } = {}): PodInfo {
  const owner = `${name.split('-')[0]}-5d8f`;
  const metadata = {
    name,
    namespace: 'default',
    uid: options.uid ?? name,
    labels: { 'pod-template-hash': '5d8f' },
    ownerReferences: [
      { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: owner, uid: owner, controller: true },
    ],
    deletionTimestamp: options.deleted && '2026-01-01T00:00:00Z',
  };
  return toPodInfo(
    { apiVersion: 'v1', kind: 'Pod', metadata, spec: { nodeName, containers: [] } },
    'Running',
  );
}

t.test('a replacement pod is reported as a move from the lost pod once it is scheduled', async (t) => {
  const moveTracker = new PodMoveTracker();
  const movesAt = (nowMs: number, ...pods: PodInfo[]) =>
    moveTracker.update(pods, nowMs).map(({ from, to }) => `${from.uid} > ${to.uid}`);
  const lostPod = buildPod('web-a', 'node-1', { deleted: true });
  t.strictSame(movesAt(0, buildPod('web-a', 'node-1'), buildPod('db-0', 'node-1')), []);
  t.strictSame(
    movesAt(1, lostPod, buildPod('db-0', 'node-1'), buildPod('web-b', ''), buildPod('api-a', 'node-2')),
    [],
  );
  const webPods = [lostPod, buildPod('web-b', 'node-2'), buildPod('web-c', 'node-2')];
  t.strictSame(
    movesAt(60_000, ...webPods, buildPod('db-0', 'node-1')),
    ['web-a > web-b'],
    'web-c is an additional pod',
  );
  const db = buildPod('db-0', 'node-2', { uid: 'second' });
  t.strictSame(movesAt(60_001, ...webPods, db), ['db-0 > second']);
  t.strictSame(movesAt(60_002, db), []);
  t.strictSame(
    movesAt(120_000, db, buildPod('web-d', 'node-1')),
    [],
    'scaled up long after it was scaled down',
  );
});

t.test('scaling to zero and back is not a pod move, but is reported as a Service outage', async (t) => {
  const moveTracker = new PodMoveTracker();
  const originalPod = buildPod('web-a', 'node-1');
  const countMovesAtScale = (desired: number, ...pods: PodInfo[]) =>
    moveTracker.update(pods, 0, [{ uid: originalPod.ownerUid, desired }]).length;
  t.strictSame(
    [
      countMovesAtScale(1, originalPod),
      countMovesAtScale(0),
      countMovesAtScale(1, buildPod('web-b', 'node-2')),
    ],
    [0, 0, 0],
  );
  t.equal(countMovesAtScale(1, buildPod('web-c', 'node-1')), 1, 'a lost pod is replaced');
  const activity = new ActivityLog();
  for (const [index, hasReadyEndpoint] of [false, true, false, true].entries())
    activity.recordServices(new Map([['a/web', hasReadyEndpoint]]), index * 2_500);
  t.strictSame(linesOf(activity), [
    '5000 Service a/web lost its last ready pod',
    '7500 Service a/web has a ready pod again',
  ]);
});

t.test('a failing pod is explained by its most severe reason', async (t) => {
  const topFinding = (
    status: Pod['status'],
    ...events: { reason: string; message: string; count: number }[]
  ) => {
    const [finding] = diagnosePod({ metadata: {}, spec: { nodeName: 'node-1' }, status } as Pod, events);
    return `${finding?.severity} ${finding?.title}: ${finding?.text}`;
  };
  const baseStatus = { name: 'main', image: '', imageID: '', ready: false, restartCount: 0 };
  const crashingStatus = {
    ...baseStatus,
    restartCount: 4,
    state: { waiting: { reason: 'CrashLoopBackOff' } },
    lastState: { terminated: { exitCode: 137, reason: 'OOMKilled' } },
  };
  t.match(
    topFinding({ containerStatuses: [crashingStatus] }),
    /^bad CrashLoopBackOff: .*137.*OOMKilled.*4 times/,
  );
  const initializingStatus = { ...baseStatus, state: { waiting: { reason: 'PodInitializing' } } };
  t.match(
    topFinding({ initContainerStatuses: [crashingStatus], containerStatuses: [initializingStatus] }),
    /^bad CrashLoop/,
  );
  const unschedulableCondition = {
    type: 'PodScheduled',
    status: 'False',
    reason: 'Unschedulable',
    message: 'no cpu',
  };
  t.equal(topFinding({ conditions: [unschedulableCondition] }), 'bad Unschedulable: no cpu');
  const probeEvent = { reason: 'Unhealthy', message: 'Readiness probe failed: 500', count: 3 };
  const runningStatus = { containerStatuses: [{ ...baseStatus, state: { running: {} } }] };
  t.equal(topFinding(runningStatus, probeEvent), 'bad Unhealthy: Readiness probe failed: 500 (3 times)');
  t.match(
    topFinding({ ...runningStatus, conditions: [{ type: 'Ready', status: 'True' }] }, probeEvent),
    /^good Ready/,
  );
  const mountEvent = { reason: 'FailedMount', message: 'no such Secret', count: 1 };
  t.equal(
    topFinding({ containerStatuses: [initializingStatus] }, mountEvent),
    'bad FailedMount: no such Secret',
  );
});
