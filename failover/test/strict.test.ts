// Runs failover test cases in virtual time, against simple models of how an application reacts to a
// fault.
import t from 'tap';
import { resultTableCells } from '../src/report/summary.js';
import { type Injection, labels, makeObject, readyStatus, runCase, withFakeSession } from './session.js';

/** The latest fault, at one moment. Times are in seconds. */
interface FaultState {
  readonly target: string;
  readonly ageSeconds: number;
  readonly isActive: boolean;
  readonly secondsSinceHealing: number;
}

interface ApplicationModel {
  readonly kind?: 'DaemonSet' | 'StatefulSet';
  /** Every second operation fails while this function returns true. */
  readonly failsWhen?: (state: FaultState) => boolean;
  readonly restartsWhen?: (state: FaultState) => boolean;
  readonly container?: object;
  readonly nodes?: number;
  readonly leaseHolder?: string;
  readonly suite?: object;
  readonly testFields?: object;
}

/**
 * db-N runs on node-N. A node becomes NotReady after 50 s. A tick is 100 ms, and the returned fault durations
 * are rounded to 5 s.
 */
async function runStrictCase(fault: string, model: ApplicationModel = {}) {
  const { kind = 'DaemonSet', failsWhen, restartsWhen, container = {}, nodes = 4 } = model;
  const injections: Injection[] = [];
  const isTrueAt = (condition: ApplicationModel['failsWhen'], tick: number): boolean => {
    const lastInjection = injections.findLast(({ fromTick }) => fromTick <= tick);
    if (lastInjection === undefined || condition === undefined) return false;
    const secondsSinceHealing = (tick - lastInjection.toTick) / 10;
    return condition({
      ...lastInjection,
      ageSeconds: (tick - lastInjection.fromTick) / 10,
      isActive: secondsSinceHealing < 0,
      secondsSinceHealing,
    });
  };
  const statusFields = [
    'readyReplicas',
    'updatedReplicas',
    'desiredNumberScheduled',
    'numberReady',
    'updatedNumberScheduled',
  ];
  const objectsAt = (tick: number) => [
    makeObject('Lease/db', { spec: { holderIdentity: model.leaseHolder } }),
    makeObject(`${kind}/db`, {
      spec: { replicas: 3, selector: { matchLabels: labels } },
      status: Object.fromEntries(statusFields.map((name) => [name, 3])),
    }),
    ...Array.from({ length: nodes }, (_, index) => {
      const isNotReady = isTrueAt(
        ({ target, isActive, ageSeconds }) => target === `node-${index}` && isActive && ageSeconds > 50,
        tick,
      );
      return makeObject(`Node/node-${index}`, { status: isNotReady ? {} : readyStatus });
    }),
    ...[0, 1, 2].map((index) => {
      const hasCrashed = fault === 'crash' && injections.some(({ target }) => target.endsWith(`db-${index}`));
      const containerStatuses = [{ restartCount: Number(hasCrashed) + Number(isTrueAt(restartsWhen, tick)) }];
      const spec = { nodeName: `node-${index}`, containers: [container] };
      return makeObject(
        `Pod/db-${index}`,
        { spec, status: { ...readyStatus, containerStatuses } },
        `${kind}/db`,
      );
    }),
  ];
  const fields = {
    client: { image: 'app' },
    suite: { faults: [fault], ...model.suite },
    ...model.testFields,
  };
  const lines = Object.entries(fields).map(([name, value]) => `${name}: ${JSON.stringify(value)}`);
  const result = await runCase({
    objects: [],
    objectsAt,
    injections,
    testYaml: [`workload: ${kind}/db`, ...lines].join('\n'),
    lineAt: (tick) => (tick % 2 === 0 && isTrueAt(failsWhen, tick) ? 'fail' : 'ok'),
  });
  return {
    ...result,
    outcome: [
      resultTableCells({ ...result, incidents: [], rerun: '' }).at(-1),
      ...new Set(result.problems.flatMap(({ rule }) => rule ?? [])),
    ].join(' '),
    tested: result.replicas.flatMap(({ tested }) => tested).join(),
    faultDurationsSeconds: injections.map(({ fromTick, toTick }) => Math.round((toTick - fromTick) / 50) * 5),
  };
}

const whileActive = ({ isActive }: FaultState) => isActive;
const forSeconds =
  (seconds: number) =>
  ({ ageSeconds }: FaultState) =>
    ageSeconds < seconds;

/** `outcome` is the expected verdict, followed by the names of the violated rules. */
const verdictCases: readonly [name: string, fault: string, model: ApplicationModel, outcome: string][] = [
  [
    'errors that last until the fault is healed fail the test',
    'freeze',
    { failsWhen: whileActive },
    'FAILED recovers',
  ],
  [
    'an outage limit does not excuse errors that last until healing',
    'freeze',
    { failsWhen: whileActive, testFields: { expect: { outage: '5s' } } },
    'FAILED recovers',
  ],
  [
    'a short fault duration does not excuse errors that last until healing',
    'freeze',
    { failsWhen: whileActive, suite: { duration: '10s' } },
    'FAILED recovers',
  ],
  [
    'the rules are the same with strict',
    'freeze',
    { failsWhen: whileActive, testFields: { strict: true } },
    'FAILED recovers',
  ],
  [
    'a client that prints no operations is judged by its exit code',
    'freeze',
    { testFields: { client: { image: 'app', operations: false } } },
    'passed',
  ],
  ['a recovery after 80 s fails the test', 'freeze', { failsWhen: forSeconds(80) }, 'FAILED recovers'],
  [
    'a recovery after 80 s passes with a recovery limit of 90 s',
    'freeze',
    { failsWhen: forSeconds(80), testFields: { expect: { recovery: '90s' } } },
    'passed',
  ],
  ['errors after the node is NotReady', 'isolation', { failsWhen: whileActive }, 'FAILED recovers'],
  [
    'errors every 15 s',
    'freeze',
    { failsWhen: ({ ageSeconds, isActive }) => isActive && ageSeconds % 15 > 4 && ageSeconds % 15 < 5 },
    'FAILED recovers',
  ],
  [
    'a long outage when the replica returns',
    'freeze',
    { failsWhen: ({ secondsSinceHealing }) => secondsSinceHealing > 1 && secondsSinceHealing < 50 },
    'FAILED stays-up',
  ],
  [
    'an error rate limit allows a late error',
    'api-outage',
    {
      failsWhen: ({ ageSeconds }) => ageSeconds > 57 && ageSeconds < 57.5,
      testFields: { expect: { errorRate: '1%' } },
    },
    'passed',
  ],
  ['errors that never stop', 'crash', { failsWhen: () => true }, 'FAILED recovers'],
  ['a late crash', 'crash', { restartsWhen: ({ ageSeconds }) => ageSeconds > 15 }, 'FAILED stays-up'],
  [
    'a late outage',
    'freeze',
    {
      kind: 'StatefulSet',
      failsWhen: ({ secondsSinceHealing }) => secondsSinceHealing > 6 && secondsSinceHealing < 9,
    },
    'FAILED stays-up',
  ],
  [
    'an error late in an API outage',
    'api-outage',
    { failsWhen: ({ ageSeconds }) => ageSeconds > 50 && ageSeconds < 51 },
    'FAILED no-errors',
  ],
  [
    'a general outage limit does not allow errors',
    'api-outage',
    { failsWhen: forSeconds(2), testFields: { expect: { outage: '5s' } } },
    'FAILED no-errors',
  ],
  [
    'an outage limit for this specific fault allows errors',
    'api-outage',
    { failsWhen: forSeconds(2), testFields: { expect: { 'api-outage': { outage: '5s' } } } },
    'passed',
  ],
  ["a replica on the client's node", 'power-off', { kind: 'StatefulSet', nodes: 3 }, 'UNDECIDED'],
  ['a blocked eviction', 'drain', { kind: 'StatefulSet' }, 'FAILED completes'],
  ['a stuck rollout', 'rolling-restart', {}, 'FAILED completes'],
];

for (const [name, fault, model, outcome] of verdictCases)
  t.test(`${fault}: ${name}`, async (t) => t.equal((await runStrictCase(fault, model)).outcome, outcome));

t.test('errors before Kubernetes notices a dead node are reported, but do not fail the test', async (t) => {
  const { outcome, notes, faultDurationsSeconds } = await runStrictCase('power-off', {
    failsWhen: forSeconds(50),
  });
  t.strictSame([outcome, faultDurationsSeconds], ['passed', [60]]);
  t.match(notes.join(), /250 operations failed in the 50.* before Kubernetes marked node-0 NotReady/);
});

t.test('a fault lasts until the client has recovered and probes have had their effect', async (t) => {
  const faultDurationsSecondsOf = async (model: ApplicationModel) =>
    (await runStrictCase('freeze', { failsWhen: forSeconds(5), ...model })).faultDurationsSeconds;
  t.strictSame(await faultDurationsSecondsOf({}), [35]);
  t.strictSame(await faultDurationsSecondsOf({ failsWhen: forSeconds(45) }), [55]);
  t.strictSame(await faultDurationsSecondsOf({ failsWhen: whileActive }), [60]);
  t.strictSame(await faultDurationsSecondsOf({ container: { livenessProbe: { periodSeconds: 20 } } }), [95]);
});

t.test(
  'faults hit each StatefulSet pod, the Lease holder, or the replica that the client uses',
  async (t) => {
    const testedPods = async (model: ApplicationModel) =>
      (await runStrictCase('freeze', { failsWhen: forSeconds(5), ...model })).tested;
    t.equal(await testedPods({ kind: 'StatefulSet' }), 'db-0,db-1,db-2');
    t.equal(await testedPods({ kind: 'StatefulSet', suite: { replicas: 2 } }), 'db-0,db-1');
    t.equal(await testedPods({ leaseHolder: 'db-2_1234' }), 'db-2');
    const pinnedClientResult = await runStrictCase('freeze', {
      failsWhen: ({ target, isActive }) => isActive && target.endsWith('db-1'),
    });
    t.strictSame([pinnedClientResult.tested, pinnedClientResult.outcome], ['db-0,db-1', 'FAILED recovers']);
  },
);

t.test('a pod fault gets one case per workload, and a node fault one case for all workloads', async (t) => {
  const testYaml =
    'workload: [deploy/web, sts/data/db]\nclient: { image: app }\nsuite: { faults: [crash, drain] }';
  const ids = await withFakeSession({ objects: [], testYaml }, async ({ test }) =>
    test.cases.map(({ id }) => id),
  );
  t.strictSame(ids, ['crash.web', 'crash.db', 'drain']);
});
