// Tests the repair advice and the health summary that `kubelab status` prints for failed components.

import { assessHealth } from '@kubelab/component/cluster-health';
import { type ComponentStatus, dockerAdvice, unfinishedChangeAdvice } from '@kubelab/supervisor/control';
import { parseInstanceName } from '@kubelab/topology';
import t from 'tap';
import { remediesOf } from '../src/features/lifecycle/remedies.js';

type StatusOverrides = Readonly<Record<string, Partial<ComponentStatus>>>;

const members = ['etcd-raft-0', 'etcd-raft-1', 'etcd-raft-2'];
const componentNames = [...members, 'node-1', 'kube-proxy-1', 'node-2', 'kube-proxy-2'];
const recreateCommand = 'docker compose up -d --no-deps --force-recreate';
const dataLost = { state: 'starting', role: 'lost' } as const;

/**
 * Returns the statuses of all components. Those named in `overrides` default to stopped, and the rest are
 * healthy.
 */
function makeStatuses(overrides: StatusOverrides): ComponentStatus[] {
  return componentNames.map((name) => ({
    name,
    kind: parseInstanceName(name)?.description.kind ?? 'etcd-raft',
    pid: null,
    address: '',
    state: name in overrides ? 'stopped' : 'running',
    role: name in overrides ? '' : 'follower',
    ready: !(name in overrides),
    restarts: 0,
    memoryBytes: null,
    lastError: null,
    certificateExpired: null,
    ...overrides[name],
  }));
}

const remediesFor = (overrides: StatusOverrides): string[] => remediesOf(makeStatuses(overrides));

const dockerCommandsFor = (overrides: StatusOverrides): string[][] =>
  remediesFor(overrides).map((line) => line.match(/docker compose [^']+/g) ?? []);

/**
 * Returns statuses for containers that failed in the given way. `needsDocker` is the advice text with the
 * Docker commands.
 */
const failedContainers = (
  failureMode: Parameters<typeof dockerAdvice>[1],
  ...failedNames: string[]
): StatusOverrides =>
  Object.fromEntries(
    failedNames.map((name) => [name, { needsDocker: dockerAdvice(name, failureMode, componentNames) }]),
  );

t.test('the advice for several killed containers is merged into one line', async (t) => {
  t.strictSame(remediesFor({}), []);
  t.strictSame(dockerCommandsFor(failedContainers('gone', 'etcd-raft-0', 'node-1', 'kube-proxy-1')), [
    [
      'docker compose start etcd-raft-0 machine-1',
      `${recreateCommand} etcd-raft-0 machine-1 node-1 kube-proxy-1`,
    ],
  ]);
  t.strictSame(dockerCommandsFor(failedContainers('ended', 'node-1')), [
    ['docker compose start node-1', 'docker compose logs node-1', `${recreateCommand} node-1`],
  ]);
});

t.test(
  "after the container that owns a node's network was recreated, one command repairs all others",
  async (t) => {
    const detachedContainers = failedContainers('ended', 'node-1', 'kube-proxy-1');
    t.strictSame(dockerCommandsFor(detachedContainers), [[`${recreateCommand} node-1 kube-proxy-1`]]);
    t.strictSame(
      dockerCommandsFor({
        ...detachedContainers,
        ...failedContainers('gone', 'etcd-raft-2', 'node-2', 'kube-proxy-2'),
      }),
      [[`${recreateCommand} etcd-raft-2 node-1 kube-proxy-1 machine-2 node-2 kube-proxy-2`]],
    );
  },
);

t.test('paused containers and unfinished changes get separate lines of advice', async (t) => {
  const overrides = {
    ...failedContainers('frozen', 'node-1'),
    'node-2': { needsDocker: unfinishedChangeAdvice },
  };
  t.strictSame(remediesFor(overrides), [
    dockerAdvice('node-1', 'frozen', componentNames),
    unfinishedChangeAdvice,
  ]);
});

t.test('the remedy for lost data depends on the quorum', async (t) => {
  t.strictSame(remediesFor({ 'etcd-raft-1': dataLost }), [
    "etcd-raft-1 has lost its data, and is repairing itself from the leader. If that does not finish, run 'kubelab replace etcd-raft-1'",
  ]);
  t.strictSame(remediesFor({ 'etcd-raft-1': dataLost, 'etcd-raft-2': {} }), [
    'etcd-raft-1 has lost its data, and cannot repair itself without etcd-raft-2',
  ]);
  t.match(
    remediesFor({ 'etcd-raft-1': { state: 'starting', role: 'diverged' } }).join(),
    /backup --member etcd-raft-1 .*replace etcd-raft-1/,
  );
  t.match(remediesFor({ 'etcd-raft-1': dataLost, 'etcd-raft-2': dataLost }), {
    length: 1,
    0: /^the data of etcd-raft-1, etcd-raft-2 is lost.*'kubelab backup --member etcd-raft-0 --no-volumes rescued.tar'/,
  });
  const exited = { state: 'restarting', lastError: "damaged. 'kubelab replace NAME' makes it new" } as const;
  t.match(
    remediesFor({ 'etcd-raft-0': exited, 'etcd-raft-1': exited, 'etcd-raft-2': dataLost }),
    { length: 1, 0: '--member etcd-raft-0,etcd-raft-1,etcd-raft-2 ' },
    'without a survivor, the damaged members are read',
  );
});

t.test('no repair or replacement is promised that cannot finish', async (t) => {
  const diverged = { state: 'starting', role: 'diverged' } as const;
  const lines = remediesFor({ 'etcd-raft-1': dataLost, 'etcd-raft-2': diverged });
  t.notMatch(lines.join(), /repair|kubelab replace/);
  t.match(lines.at(-1), /cannot regain its quorum.*first run 'kubelab backup --member etcd-raft-2 /);
  const electing = { state: 'starting', role: 'preCandidate' } as const;
  t.strictSame(remediesFor({ 'etcd-raft-0': electing, 'etcd-raft-1': dataLost, 'etcd-raft-2': electing }), [
    'etcd-raft-1 has lost its data, and cannot repair itself until the other members have elected a leader',
  ]);
  const three = makeStatuses({ 'etcd-raft-1': dataLost }).slice(0, 3);
  t.match(remediesOf(three.slice(0, 2)), { length: 1, 0: 'cannot regain its quorum' }, 'two members');
  const twoMore = three.slice(1).map((member, index) => ({ ...member, name: `etcd-raft-${3 + index}` }));
  t.equal(
    remediesOf([...three, ...twoMore])[0],
    "etcd-raft-1 has lost its data, and cannot repair itself, because the data of etcd-raft-3 is unusable too; to replace it now, run 'kubelab replace etcd-raft-1'",
  );
});

t.test('the error of a member process is shown only while it restarts', async (t) => {
  const lastError = 'its log is empty';
  t.strictSame(remediesFor({ 'etcd-raft-1': { state: 'restarting', lastError } }), [
    'the last error of etcd-raft-1: its log is empty',
  ]);
  t.strictSame(remediesFor({ 'etcd-raft-1': { state: 'stopped', lastError } }), []);
});

t.test(
  'a member without data does not count for the quorum; no `kubelab start` hint for a container',
  async (t) => {
    const components = makeStatuses({ 'etcd-raft-1': dataLost, ...failedContainers('gone', 'etcd-raft-2') });
    t.strictSame(assessHealth({ ready: false, components }, false), {
      health: 'noMajority',
      text: 'is not serving: etcd has no quorum (it needs 2 of 3 members, and has 1)',
    });
  },
);

t.test('a busy node does not mask a lost quorum, and a busy etcd member counts as present', async (t) => {
  const busyStatus = { state: 'unresponsive', mayBeBusy: true } as const;
  const healthFor = (overrides: StatusOverrides) =>
    assessHealth({ ready: false, components: makeStatuses(overrides) }, false);
  t.equal(healthFor({ 'etcd-raft-0': {}, 'etcd-raft-1': {}, 'node-1': busyStatus }).health, 'noMajority');
  t.match(healthFor({ 'etcd-raft-0': {}, 'etcd-raft-1': busyStatus }).text, 'etcd-raft-1 may only be busy');
});

t.test('overload does not hide a lost quorum that the remaining member has noticed', async (t) => {
  const busy = { state: 'unresponsive', mayBeBusy: true } as const;
  const candidate = { state: 'starting', role: 'preCandidate' } as const;
  const components = makeStatuses({ 'etcd-raft-0': busy, 'etcd-raft-1': candidate, 'etcd-raft-2': busy });
  t.match(assessHealth({ ready: false, components }, false), {
    health: 'noMajority',
    text: /^is not serving: etcd has no quorum .*has 1\); .*etcd-raft-0, etcd-raft-2 may only be busy$/,
  });
});

t.test('a member that waits to join has lost its data, unless it is being added', async (t) => {
  const waitingToJoin = { state: 'starting', waitsToJoin: true } as const;
  t.match(
    remediesFor({ 'etcd-raft-1': waitingToJoin, 'etcd-raft-2': waitingToJoin }).join(),
    'restore --yes',
  );
  const change = { phase: 'replacing', step: 'starts' } as const;
  t.notMatch(remediesFor({ 'etcd-raft-1': { ...waitingToJoin, change } }).join(), 'lost');
});

t.test('a stalled etcd follower degrades the cluster, and a stalled leader stops its writes', async (t) => {
  const healthWith = (role: string) =>
    assessHealth(
      { ready: false, components: makeStatuses({ 'etcd-raft-1': { state: 'starting', role } }) },
      true,
    );
  t.strictSame(healthWith('follower'), {
    health: 'degraded',
    text: 'is degraded, but the API responds; not ready: etcd-raft-1',
  });
  t.has(healthWith('leader'), {
    health: 'notServing',
    text: 'is not serving: writes are stalled at the etcd leader, etcd-raft-1',
  });
});
