// Tests how events are grouped into incidents. An overload episode is an incident caused by a CPU shortage. A
// step is an event that a component recorded. Times are in seconds.

import { failureCauseOf, type StepRecord } from '@kubelab/telemetry';
import t from 'tap';
import { resolveLastIncident } from '../src/incidents/last-incident.js';
import { apiStall, atSecond, causedByFailureOf, createStep, incidentReports } from './evidence.js';

/** Returns the steps of a 3 s CPU shortage on etcd-raft-0, during which a follower loses its leader. */
function overloadSteps(second: number, cpuLimit?: number): StepRecord[] {
  return [
    createStep(second, 'etcd-raft-0', 'machine.overloaded', { untilMs: atSecond(second + 3), cpuLimit }),
    createStep(second + 2, 'etcd-raft-1', 'raft.leaderLost', causedByFailureOf('etcd-raft-0')),
    createStep(second + 3, 'etcd-raft-1', 'raft.followed', { subject: 'term/2' }),
  ];
}

/** Returns the type of cause of each resulting incident: 'failure', 'overload' or 'unknown'. */
const originsOf = (records: readonly StepRecord[]) => incidentReports(records).map(({ origin }) => origin);

t.test('repeated or continuous CPU shortages are split into several incidents', async (t) => {
  t.strictSame(originsOf([...overloadSteps(0), ...overloadSteps(50)]), ['overload', 'overload']);
  const continuousOverload = Array.from({ length: 18 }, (_, index) => overloadSteps(index * 10)).flat();
  t.strictSame(originsOf(continuousOverload), ['overload', 'overload']);
});

t.test('a container CPU limit is a failure, and not part of an overload episode', async (t) => {
  const records = [...overloadSteps(0), ...overloadSteps(8, 0.01), ...overloadSteps(40, 0.01)];
  t.strictSame(originsOf(records), ['overload', 'failure']);
  t.equal(incidentReports(records)[1]?.steps[1]?.causes[0]?.rule, 'cpu-shortage');
  const otherThrottling = ['dns-0', 'node-1', 'node-2'].map((name) =>
    createStep(0, name, 'machine.overloaded', { untilMs: atSecond(3), cpuLimit: 2 }),
  );
  t.strictSame(
    originsOf([...otherThrottling, ...overloadSteps(0, 2)]),
    ['overload'],
    'a CPU limit that many components share counts as an overload',
  );
  const unrelatedThrottling = createStep(0, 'dns-0', 'machine.overloaded', {
    untilMs: atSecond(3),
    cpuLimit: 0.01,
  });
  t.strictSame(originsOf([unrelatedThrottling, ...overloadSteps(0).slice(1)]), ['failure', 'unknown']);
});

t.test('a failure during a CPU overload becomes a separate incident', async (t) => {
  const starvedScheduler = [
    createStep(0, 'scheduler-0', 'machine.overloaded', { untilMs: atSecond(9) }),
    createStep(1, 'scheduler-0', 'component.silent'),
    createStep(9, 'scheduler-0', 'component.answering'),
  ];
  for (const fault of [
    createStep(0.9, 'apiserver-0', 'component.ended'),
    createStep(1.1, 'apiserver-0', 'component.ended'),
    createStep(5, 'supervisor', 'command.given', {
      subject: 'command/kill',
      targets: ['scheduler-0'],
      causes: [failureCauseOf('scheduler-0')],
    }),
    createStep(5, 'node-1', 'container.crashed', {
      subject: 'pod/default/web',
      ...causedByFailureOf('scheduler-0'),
    }),
  ]) {
    t.strictSame(originsOf([...starvedScheduler, fault]).sort(), ['failure', 'overload'], fault.kind);
  }
});

t.test(
  'resolveLastIncident prefers a failure to an overload or symptom that follows shortly after',
  async (t) => {
    const fault = [
      createStep(0, 'apiserver-0', 'component.ended'),
      createStep(5, 'apiserver-0', 'component.ready'),
    ];
    const lastIncidentOrigin = (laterSteps: StepRecord[]) =>
      resolveLastIncident(incidentReports([...fault, ...laterSteps]).map((report, id) => ({ id, ...report })))
        ?.origin;
    t.equal(lastIncidentOrigin(overloadSteps(20)), 'failure');
    t.equal(lastIncidentOrigin(overloadSteps(20).slice(1)), 'failure');
    t.equal(lastIncidentOrigin(overloadSteps(100)), 'failure');
    t.equal(lastIncidentOrigin([...overloadSteps(100), ...apiStall(101, 107)]), 'overload');
  },
);

t.test('a component that is killed again before it is ready has one incident', async (t) => {
  const kills = [0, 10, 90].flatMap((second) => [
    createStep(second, 'apiserver-0', 'component.ended'),
    createStep(second + 5, 'apiserver-0', 'component.started', { causes: [failureCauseOf('apiserver-0')] }),
  ]);
  t.strictSame(
    incidentReports(kills).map(({ down }) => down),
    [['apiserver-0']],
  );
  const repairedIncidents = incidentReports([...kills, createStep(150, 'apiserver-0', 'component.ready')]);
  t.strictSame(
    repairedIncidents.map(({ repairedMs }) => repairedMs),
    [atSecond(150)],
  );
});

t.test('a dead node is an ongoing incident until its pods are replaced', async (t) => {
  const node = { subject: 'node/node-1', ...causedByFailureOf('node-1') } as const;
  const records = [
    createStep(0, 'node-1', 'component.ended'),
    createStep(20, 'controller-manager-0', 'node.lost', node),
    createStep(21, 'controller-manager-0', 'node.notReady', node),
    createStep(22, 'controller-manager-0', 'node.tainted', { ...node, untilMs: atSecond(27) }),
    createStep(50, 'supervisor', 'component.exited', { subject: 'component/node-1' }),
  ];
  const stateAt = (second: number) =>
    incidentReports(
      records.filter(({ timeMs }) => timeMs <= atSecond(second)),
      [],
      { nowMs: atSecond(second) },
    )[0]?.state;
  t.strictSame([1, 10, 26, 60].map(stateAt), ['ongoing', 'ongoing', 'ongoing', 'recovered']);
});

t.test('a late stop belongs to the power-off that caused it', async (t) => {
  const fault = { subject: 'fault/f1', targets: ['node-2'], includesPods: true };
  t.equal(
    incidentReports([
      createStep(0, 'chaos-0', 'fault.injected', fault),
      createStep(14, 'node-2', 'component.stopping'),
    ]).length,
    1,
  );
});

t.test('duplicate crash reports are recognized by their container, not by their text', async (t) => {
  const crashStep = (container: string, text: string) =>
    createStep(0, 'node-1', 'container.crashed', {
      subject: 'pod/default/web',
      group: 'web',
      container,
      text,
    });
  t.equal(incidentReports([crashStep('app', 'one wording'), crashStep('app', 'another')])[0]?.stepCount, 1);
  t.equal(incidentReports([crashStep('app', 'same'), crashStep('sidecar', 'same')])[0]?.stepCount, 2);
});
