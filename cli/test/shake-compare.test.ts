// Tests how `kubelab shake` compares a run with a fault against fault-free runs. The first argument of
// `configMapChange` is the scenario step in which the write happens.

import { builtInIgnores, type ChangeType, type Entry, parseIgnore, Recorder } from '@kubelab/checker/objects';
import t from 'tap';
import { Baseline } from '../src/features/shake/baseline.js';
import type { Plan } from '../src/features/shake/contract.js';
import { configMapChange, makeRun, stages } from './shake-records.js';

/**
 * Compares `actualEntries` against two baseline runs of `scenario`. The `digit` argument differs in each run,
 * and stands in for random values.
 */
function findDifferences(
  scenario: (digit: number) => Entry[],
  actualEntries = scenario(3),
  { ignore = 'nothing', plan = { kind: 'restart', step: 1 } }: { ignore?: string; plan?: Plan } = {},
): string[] {
  const ignores = builtInIgnores.concat(parseIgnore(ignore) ?? []);
  const baseline = new Baseline(stages, [makeRun(scenario(1)), makeRun(scenario(2))], ignores);
  return baseline
    .findDifferences(actualEntries, 2, plan)
    .map(({ text }) => text.replaceAll('configmaps/default/', ''));
}

const makeUid = (digit: number) => `0000000${digit}-0000-0000-0000-000000000000`;
const objectA = { name: 'a' };

t.test('generated and random names, uids, times and random keys do not count as differences', async (t) => {
  const scenario = (digit: number) => [
    configMapChange(1, { name: `web-abcd${digit}`, generateName: 'web-', uid: makeUid(digit) }),
    configMapChange(1, { name: `job-${digit}f` }, { data: { [`key-${digit}`]: 'x' } }),
    configMapChange(1, objectA, {
      data: { child: `web-abcd${digit}`, uid: makeUid(digit), at: `2026-01-0${digit}T00:00:00Z` },
    }),
  ];
  t.strictSame(findDifferences(scenario), []);
  t.strictSame(findDifferences(scenario, [...scenario(3), configMapChange(2, { name: 'job-77' })]), [
    'job-* exists 2 times instead of once',
  ]);
});

t.test('generated names are distinguished by their owners', async (t) => {
  const childChange = (name: string, owner: string): Entry => {
    const entry = configMapChange(1, { name, generateName: 'web-' });
    return { ...entry, target: { ...entry.target, owner: configMapChange(1, { name: owner }).target } };
  };
  t.strictSame(
    findDifferences(
      () => [childChange('web-1', 'a'), childChange('web-2', 'b')],
      [childChange('web-3', 'a'), childChange('web-4', 'a')],
    ),
    ['web-* of a exists 2 times instead of once', 'web-* of b is missing'],
  );
});

t.test('a reference to the uid of a deleted object with the same name is reported', async (t) => {
  const scenario = (digit: number, referencedDigit = digit + 5) => [
    configMapChange(1, { ...objectA, uid: makeUid(digit) }),
    configMapChange(2, { ...objectA, uid: makeUid(digit) }, {}, 'DELETED'),
    configMapChange(2, { ...objectA, uid: makeUid(digit + 5) }),
    configMapChange(2, { name: 'b' }, { owner: makeUid(referencedDigit) }),
  ];
  t.strictSame(findDifferences(scenario, scenario(3, 3)), [
    'b .owner is "<uid of a deleted a>" instead of "<uid of a>"',
  ]);
});

t.test('a random value must be present, equal its copies, and not change', async (t) => {
  const secretFields = (digit: number) => ({ key: `secret${digit}` });
  const scenario = (digit: number, copy: object = secretFields(digit)) => [
    configMapChange(2, objectA, secretFields(digit)),
    configMapChange(2, { name: 'b' }, copy),
  ];
  t.strictSame(findDifferences(scenario), []);
  t.strictSame(findDifferences(scenario, scenario(3, {})), ['b .key is absent']);
  t.strictSame(findDifferences(scenario, scenario(3, secretFields(4))), [
    'b .key differs from a .key; without faults they are equal',
  ]);
  const unchangedScenario = (digit: number) => [configMapChange(1, objectA, secretFields(digit))];
  t.match(
    findDifferences(unchangedScenario, [
      ...unchangedScenario(3),
      configMapChange(2, objectA, secretFields(4), 'MODIFIED'),
    ]),
    [/^a \.key has a new value/],
  );
});

t.test('list order is not a difference, and ignore rules exclude only matching fields', async (t) => {
  const [readyCondition, fullCondition] = [
    { type: 'Ready', status: 'True' },
    { type: 'Full', status: 'False' },
  ];
  const scenario = () => [configMapChange(1, objectA, { conditions: [readyCondition, fullCondition] })];
  t.strictSame(
    findDifferences(scenario, [configMapChange(1, objectA, { conditions: [fullCondition, readyCondition] })]),
    [],
  );
  const actualEntries = [
    configMapChange(1, objectA, { conditions: [fullCondition, { ...readyCondition, status: 'False' }] }),
  ];
  t.strictSame(findDifferences(scenario, actualEntries), [
    'a .conditions[Ready].status is "False" instead of "True"',
  ]);
  for (const [ignore, count] of Object.entries({
    '*:.conditions': 0,
    'configmaps/a*:.conditions[*].status': 0,
    'configmaps/b:.conditions': 1,
    'configmaps:.cond': 1,
    config: 1,
  }))
    t.equal(findDifferences(scenario, actualEntries, { ignore }).length, count, ignore);
});

t.test('an operator may skip a state that it missed, and revisit one that a stale list showed', async (t) => {
  const scenario = () => [configMapChange(1, objectA), configMapChange(2, objectA, {}, 'DELETED')];
  const trigger = { action: 'ADDED', object: 'configmaps/default/a', occurrence: 1 };
  t.strictSame(findDifferences(scenario, []), ['a was created 0 times instead of once']);
  t.strictSame(findDifferences(scenario, [], { plan: { kind: 'miss', step: 1, until: 2, trigger } }), []);
  const plan: Plan = { kind: 'stale', step: 2, from: 2, side: 'before', resource: 'shops' };
  t.strictSame(findDifferences(scenario, [...scenario(), ...scenario()], { plan }), []);
  const recreatedEntries = [
    configMapChange(1, objectA),
    configMapChange(1, objectA, {}, 'DELETED'),
    configMapChange(2, objectA),
  ];
  t.strictSame(
    findDifferences(() => [configMapChange(2, objectA)], recreatedEntries, {
      plan: { ...plan, step: 1, from: 1 },
    }),
    [],
  );
  t.strictSame(
    findDifferences(() => [configMapChange(1, objectA)], [...scenario(), configMapChange(2, objectA)], {
      plan,
    }),
    ['a was created 2 times instead of once'],
  );
});

t.test('a stale list may roll a Deployment back and forth, but no pod may stay missing', async (t) => {
  const owner = { ...configMapChange(1, objectA).target, resource: 'replicasets.apps' };
  const podChange = (name: string, type: ChangeType): Entry => {
    const entry = configMapChange(1, { name, generateName: 'a-' }, {}, type);
    return { ...entry, target: { ...entry.target, resource: 'pods', owner } };
  };
  const revisionChange = (value: string, type: ChangeType) =>
    configMapChange(1, { ...objectA, annotations: { 'deployment.kubernetes.io/revision': value } }, {}, type);
  const scenario = () => [revisionChange('2', 'ADDED'), podChange('a-1', 'ADDED')];
  const rolloutEntries = [
    ...scenario(),
    revisionChange('4', 'MODIFIED'),
    podChange('a-1', 'DELETED'),
    podChange('a-2', 'ADDED'),
  ];
  const plan: Plan = { kind: 'stale', step: 1, from: 1, side: 'before', resource: 'shops' };
  t.strictSame(findDifferences(scenario, rolloutEntries, { plan }), []);
  t.match(findDifferences(scenario, rolloutEntries.slice(0, -1), { plan }), [/^pods.* is missing/]);
  t.match(findDifferences(scenario, rolloutEntries), [/was created 2 times/, /revision is "4"/]);
});

t.test('Events and the Leases of elections do not count as activity', async (t) => {
  const activityOf = (resource: string, fields: object) => {
    const recorder = new Recorder(builtInIgnores, () => 0);
    recorder.recordChange({ ...configMapChange(1, objectA, fields), resource });
    return recorder.activityCount;
  };
  t.equal(activityOf('events.events.k8s.io', {}), 0);
  t.equal(activityOf('leases.coordination.k8s.io', { spec: { leaseDurationSeconds: 15 } }), 0);
  t.equal(activityOf('leases.coordination.k8s.io', { spec: { leaseDurationSeconds: 3_600 } }), 1);
});
