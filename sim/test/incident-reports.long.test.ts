import type { Incident, IncidentStep } from '@kubelab/history/incidents';
import t, { type Test } from 'tap';
import { IncidentCluster, type ObservedEvent } from '../src/incidents/incident-cluster.js';

// Compares the incident reports of the history service (history-0) with the events that an independent
// observer recorded in the simulation. A report lists steps, such as an election or an eviction. Its `open`
// field lists the remaining problems. An incident is 'recovered' when the cluster works again, and 'resolved'
// when the failed component is back too.

/** KUBELAB_STORY_SEEDS=50 runs 50 seeds instead of one. */
const seedsToRun = Array.from({ length: Number(process.env.KUBELAB_STORY_SEEDS ?? 1) }, (_, at) => at + 1);
/**
 * The allowed time difference. A reported step is timestamped when a component decides to act, but the
 * observer sees the result only after a write and a watch event.
 */
const observerDelayMs = 250;
const observableKinds =
  /^(component\.(ended|started)|node\.(notReady|tainted|ready)|pod\.(?!started|unschedulable))/;

/** Compares the reports with everything that has happened since `fromMs`. */
function assertReportsMatchEvents(
  t: Test,
  fixture: IncidentCluster,
  incidents: readonly Incident[],
  fromMs: number,
  toleranceMs = observerDelayMs,
): void {
  const observedEvents = fixture.observedEvents.filter(({ timeMs }) => timeMs >= fromMs);
  const steps = incidents.flatMap((incident) => incident.steps).filter(({ timeMs }) => timeMs >= fromMs);
  const matchesEvent = (step: IncidentStep, event: ObservedEvent) =>
    step.kind === event.kind &&
    step.subject === event.subject &&
    Math.abs(step.timeMs - event.timeMs) <= toleranceMs;
  t.strictSame(
    steps.filter(
      (step) =>
        observableKinds.test(step.kind) &&
        !step.inferred &&
        !observedEvents.some((event) => matchesEvent(step, event)),
    ),
    [],
    'every step happened, and at the reported time',
  );
  // A kubelet reports an evicted pod as not ready when it stops the pod. Reports have no separate step for
  // that event.
  const isReportable = (event: ObservedEvent) =>
    event.kind !== 'pod.notReady' ||
    !fixture.observedEvents.some(
      ({ kind, subject, timeMs }) =>
        kind === 'pod.evicted' && subject === event.subject && timeMs < event.timeMs,
    );
  const hasStep = (event: ObservedEvent) =>
    steps.some(
      (step) =>
        matchesEvent(step, event) ||
        (step.inferred && step.kind === event.kind && step.subject === event.subject),
    );
  t.strictSame(
    observedEvents.filter((event) => isReportable(event) && !hasStep(event)),
    [],
    'no step is missing',
  );
  const actualElectionTimes = fixture.cluster.etcd.electedAtMs
    .map((ms) => fixture.simulation.startMs + ms)
    .filter((ms) => ms >= fromMs);
  const reportedElectionTimes = new Set(
    steps.filter(({ kind }) => kind === 'raft.elected').map(({ timeMs }) => timeMs),
  );
  t.strictSame(
    [...reportedElectionTimes].map(Math.round),
    actualElectionTimes.map(Math.round),
    'each election is reported once, with the correct time',
  );
  const stepsBeforeCause = incidents.flatMap(({ steps: allSteps }) =>
    allSteps.filter(({ number, timeMs, causes }) =>
      causes.some(({ step }) => step >= number || (allSteps[step - 1]?.timeMs ?? 0) > timeMs),
    ),
  );
  t.strictSame(stepsBeforeCause, [], 'no step before its cause');
}

const mainStepKinds = ({ steps }: Incident) => steps.filter(({ isMain }) => isMain).map(({ kind }) => kind);
const findStep = ({ steps }: Incident, kind: string) => steps.find((step) => step.kind === kind);
const electionStepKinds = [
  'raft.preCampaign',
  'raft.preVote',
  'raft.campaign',
  'raft.vote',
  'raft.elected',
  'raft.committed',
];
const evictionStepKinds = [
  'node.lost',
  'node.notReady',
  'node.tainted',
  'pod.evicted',
  'pod.created',
  'pod.bound',
  'pod.started',
  'pod.ready',
  'endpoint.added',
];

/** Runs a fault, and returns the incidents that have begun since. */
async function runFault(
  t: Test,
  fixture: IncidentCluster,
  injectFault: () => Promise<void>,
  toleranceMs?: number,
): Promise<Incident[]> {
  // Times of steps are rounded.
  const fromMs = fixture.nowMs - 1;
  await injectFault();
  const incidents = await fixture.fetchIncidents();
  assertReportsMatchEvents(t, fixture, incidents, fromMs, toleranceMs);
  // The start of a pause is estimated from the component's periodic ticks, so the reported time can be early.
  return incidents.filter(({ startMs }) => startMs >= fromMs - 1_000);
}

function expectOneIncident(t: Test, incidents: readonly Incident[]): Incident {
  const [incident] = incidents;
  t.strictSame(
    incidents.slice(1).map(({ title }) => title),
    [],
    'one failure is one incident',
  );
  if (incident === undefined) throw new Error('there is no incident');
  return incident;
}

for (const seed of seedsToRun)
  await t.test(`seed ${seed}`, async (t) => {
    const fixture = await IncidentCluster.start(seed);
    const { cluster, simulation } = fixture;
    t.strictSame(
      await fixture.fetchIncidents(),
      [],
      'the start of a cluster and a rollout are not incidents',
    );

    await t.test('the leader crashes', async (t) => {
      const leader = cluster.etcd.leader() ?? '';
      const incident = expectOneIncident(
        t,
        await runFault(t, fixture, async () => {
          fixture.crash(leader);
          await fixture.advanceSeconds(5);
        }),
      );
      t.match(incident, {
        title: `${leader} (the leader) went down`,
        state: 'recovered',
        open: [`${leader} is down`],
      });
      t.strictSame(mainStepKinds(incident), ['component.ended', 'raft.leaderLost', ...electionStepKinds]);
      t.equal(findStep(incident, 'raft.elected')?.instance, cluster.etcd.leader());
      t.strictSame(
        incident.steps.filter(({ causes }) => causes.some(({ inferred }) => inferred)),
        [],
        'all causes are recorded',
      );
      t.strictSame(
        await runFault(t, fixture, async () => {
          fixture.restart(leader);
          await fixture.advanceSeconds(10);
        }),
        [],
      );
      t.match(await fixture.fetchIncidents(), [
        { id: incident.id, state: 'resolved', recoveredMs: incident.recoveredMs },
      ]);
    });

    await t.test('the leader is paused', async (t) => {
      const leader = cluster.etcd.leader() ?? '';
      const incident = expectOneIncident(
        t,
        await runFault(t, fixture, async () => {
          simulation.pause(leader);
          await fixture.advanceSeconds(9);
          simulation.resume(leader);
          await fixture.advanceSeconds(12);
        }),
      );
      t.match(incident, { title: `${leader} (the leader) stopped responding`, state: 'resolved' });
      t.match(findStep(incident, 'raft.leaderLost'), {
        wait: { setting: '--election-timeout' },
        causes: [{ inferred: true }],
      });
      t.equal(findStep(incident, 'raft.steppedDown')?.instance, leader);
    });

    await t.test('a node crashes and recovers', async (t) => {
      const incident = expectOneIncident(
        t,
        await runFault(t, fixture, async () => {
          fixture.crash('node-1');
          cluster.machines.get('node-1')?.powerOff();
          await fixture.advanceSeconds(3);
          t.match((await fixture.fetchIncidents()).at(-1), {
            state: 'ongoing',
            open: ['node-1 is down', 'node-1 still counts as Ready'],
          });
          await fixture.advanceSeconds(42);
        }),
      );
      t.equal(incident.state, 'recovered');
      t.strictSame(mainStepKinds(incident), ['component.ended', 'node.missed', ...evictionStepKinds]);
      t.match(findStep(incident, 'node.lost')?.wait, {
        setting: '--node-restart-grace-period-ms',
        value: '5 s',
      });
      // `wait` describes the timer that delayed a step: `value` is its duration here, and `kubernetes` is the
      // upstream default.
      t.match(findStep(incident, 'pod.evicted')?.wait, { value: '30 s', kubernetes: '300 s' });
      const traceIds = new Set(
        evictionStepKinds.slice(0, 6).map((kind) => findStep(incident, kind)?.traceId),
      );
      t.match([...traceIds], [/^[0-9a-f]{32}$/], 'the failover is traced');
      t.equal(traceIds.size, 1, 'the trace continues across timers');
      await runFault(t, fixture, async () => {
        fixture.restart('node-1');
        await fixture.advanceSeconds(15);
      });
      t.equal((await fixture.fetchIncidents()).at(-1)?.state, 'resolved');
    });

    await t.test('history-0 is disconnected', async (t) => {
      const incidents = await runFault(t, fixture, async () => {
        fixture.isolate('history-0');
        await fixture.advanceSeconds(10);
        simulation.network.heal();
        await fixture.advanceSeconds(15);
      });
      t.match(expectOneIncident(t, incidents), {
        title: 'history-0 stopped responding',
        state: 'resolved',
        effect: { caveats: [/^Not fully observed/] },
      });
    });

    await t.test('a node is cut off, while history-0 and then the controller-manager crash', async (t) => {
      const activeInstance = fixture.leaderOf('controller-manager');
      const incidents = await runFault(t, fixture, async () => {
        fixture.isolate('node-2');
        await fixture.advanceSeconds(22);
        fixture.crash('history-0');
        await fixture.advanceSeconds(27);
        fixture.restart('history-0');
        await fixture.advanceSeconds(3);
        fixture.crash(activeInstance);
        await fixture.advanceSeconds(35);
        simulation.network.heal();
        fixture.restart(activeInstance);
        await fixture.advanceSeconds(20);
      });
      t.strictSame(
        incidents.map(({ title, state }) => `${title}: ${state}`),
        [
          'node-2 stopped responding: resolved',
          'history-0 went down: resolved',
          `${activeInstance} (the active one) went down: resolved`,
        ],
      );
      const [nodeIncident, , managerIncident] = incidents;
      if (nodeIncident === undefined || managerIncident === undefined) return;
      t.strictSame(mainStepKinds(nodeIncident), ['component.silent', ...evictionStepKinds]);
      t.match(findStep(nodeIncident, 'node.lost')?.wait, {
        setting: '--node-monitor-grace-period-ms',
        value: '40 s',
      });
      t.not(
        findStep(nodeIncident, 'pod.evicted')?.instance,
        activeInstance,
        'the new controller-manager leader evicts the pod',
      );
      t.equal(
        findStep(nodeIncident, 'connection.lost')?.instance,
        'node-2',
        'the node delivers its recorded steps after the partition heals',
      );
      t.strictSame(mainStepKinds(managerIncident), ['component.ended', 'lease.holderLost', 'lease.acquired']);
    });

    await t.test('the active scheduler is paused', async (t) => {
      const activeInstance = fixture.leaderOf('scheduler');
      const incident = expectOneIncident(
        t,
        await runFault(t, fixture, async () => {
          simulation.pause(activeInstance);
          await fixture.advanceSeconds(22);
          simulation.resume(activeInstance);
          await fixture.advanceSeconds(10);
        }),
      );
      t.strictSame(mainStepKinds(incident), ['component.silent', 'lease.holderLost', 'lease.acquired']);
      t.match(findStep(incident, 'lease.holderLost')?.wait, {
        setting: 'leaseDurationSeconds',
        value: '15 s',
      });
      t.equal(findStep(incident, 'lease.acquired')?.instance, fixture.leaderOf('scheduler'));
      t.equal(findStep(incident, 'lease.lost')?.instance, activeInstance);
    });

    await t.test('etcd loses its quorum', async (t) => {
      const followers = cluster.etcd.members().filter((name) => name !== cluster.etcd.leader());
      const incident = expectOneIncident(
        t,
        await runFault(t, fixture, async () => {
          for (const name of followers) fixture.crash(name);
          await fixture.advanceSeconds(20);
          t.match((await fixture.fetchIncidents()).at(-1), { state: 'ongoing', recoveredMs: undefined });
          for (const name of followers) fixture.restart(name);
          await fixture.advanceSeconds(25);
        }),
      );
      t.equal(incident.state, 'resolved');
      t.ok((incident.recoveredMs ?? 0) - incident.startMs > 20_000, 'it recovers after the members are back');
      t.match(findStep(incident, 'raft.steppedDown'), { text: /majority of members/, causes: [{}, {}] });
      t.ok(findStep(incident, 'lease.lost') && findStep(incident, 'raft.committed'));
    });

    await t.test('both apiservers crash', async (t) => {
      const incident = expectOneIncident(
        t,
        await runFault(t, fixture, async () => {
          for (const name of ['apiserver-0', 'apiserver-1']) fixture.crash(name);
          await fixture.advanceSeconds(3);
          t.equal((await fixture.fetchIncidents()).at(-1)?.state, 'ongoing');
          for (const name of ['apiserver-0', 'apiserver-1']) fixture.restart(name);
          await fixture.advanceSeconds(10);
        }),
      );
      t.match(incident, { title: /^apiserver-\d and apiserver-\d went down$/, state: 'resolved' });
      t.strictSame(mainStepKinds(incident), ['component.ended', 'component.started', 'component.ready']);
    });
  });
