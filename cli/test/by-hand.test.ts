// Tests `kubelab by-hand`, with which the user starts a cluster's components one at a time
// (docs/start/by-hand.md).

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { ensurePki } from '@kubelab/pki';
import { kubectlAddress } from '@kubelab/supervisor/cluster';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { findCertificateDefect } from '../src/features/by-hand/certificate-defect.js';
import type { ClusterFacts, ComponentFacts } from '../src/features/by-hand/contract.js';
import {
  buildComponentFlags,
  emptyCluster,
  possibleInstances,
  requireInstance,
  withInstance,
} from '../src/features/by-hand/layout.js';
import {
  factsOf,
  findProblems,
  findStartProblem,
  findStaticPodProblem,
} from '../src/features/by-hand/problems.js';
import { findComponentProcesses } from '../src/features/by-hand/processes.adapter.js';
import { findTutorialProgress, steps } from '../src/features/by-hand/steps.js';

const world = createRealWorld({ host: 'test' });
const clusterWithoutComponents = emptyCluster(10_443, '/checkout/.kubelab-hand');
const runningState = { isAdded: true, pid: 100, status: { ready: true, role: 'serving' } };
const stoppedState = { isAdded: true };
const etcdAndApiserver = { 'etcd-raft-0': runningState, 'apiserver-0': runningState };

/** Describes a cluster that has only the given components. */
function makeFacts(overrides: Readonly<Record<string, Partial<ComponentFacts>>>): ClusterFacts {
  const absentState = { isAdded: false, isLearner: false, isStaticPod: false };
  return {
    components: possibleInstances(clusterWithoutComponents).map(({ name, description: { kind } }) => ({
      name,
      kind,
      ...absentState,
      ...overrides[name],
    })),
  };
}

const startError = (clusterFacts: ClusterFacts, name: string) =>
  findStartProblem(clusterFacts, factsOf(clusterFacts, name));

t.test('the steps are the numbered sections of the guide', async (t) => {
  const guide = readFileSync(new URL('../../../docs/start/by-hand.md', import.meta.url), 'utf8');
  t.strictSame(
    guide.match(/(?<=^## )\d+\. .*/gm),
    steps.map(({ title }, index) => `${index + 1}. ${title}`),
  );
});

t.test('the next step follows the last finished step; only required steps count as skipped', async (t) => {
  t.match(findTutorialProgress(makeFacts({})).nextStep, { number: 2 });
  const objects = { hasDeployment: true, hasNode: true, hasBoundPod: false };
  t.match(
    findTutorialProgress({
      ...makeFacts({ ...etcdAndApiserver, 'controller-manager-0': runningState }),
      objects,
    }).nextStep?.command,
    /binding \|/,
  );
  const clusterFacts = makeFacts({
    ...etcdAndApiserver,
    'controller-manager-0': runningState,
    'node-1': runningState,
  });
  t.match(findTutorialProgress(clusterFacts).nextStep, {
    number: 10,
    command: 'kubelab by-hand start kube-proxy-1',
  });
  t.strictSame(findProblems(clusterFacts), [
    "step 8 (The scheduler) was skipped, so pods are not scheduled: 'kubelab by-hand start scheduler-0'",
  ]);
});

t.test(
  'the check names a component that is down, unresponsive or not ready, and a port in use',
  async (t) => {
    const apiserverProblems = (state: Partial<ComponentFacts>) =>
      findProblems(makeFacts({ ...etcdAndApiserver, 'apiserver-0': state })).join('\n');
    t.equal(apiserverProblems(runningState), '');
    t.match(
      apiserverProblems({ ...stoppedState, lastError: 'no space' }),
      /^apiserver-0 is not running \(no space\).*start apiserver-0'$/,
    );
    t.match(
      apiserverProblems({ ...runningState, status: undefined }),
      /^apiserver-0 is running but not responding/,
    );
    t.match(
      apiserverProblems({ ...runningState, status: { ready: false, role: '' } }),
      /is not ready.*log apiserver-0'$/,
    );
    t.match(apiserverProblems({ takenPort: 10_444 }), /^port 10444, which apiserver-0 needs, is in use/);
    t.match(
      findProblems(
        makeFacts({ ...etcdAndApiserver, 'apiserver-0': { ...stoppedState, isStaticPod: true } }),
      ).join(),
      /start node-1'/,
    );
  },
);

t.test('a learner does not count for the quorum, and a promoted member does', async (t) => {
  t.equal(
    startError(
      makeFacts({ ...etcdAndApiserver, 'etcd-raft-1': { ...stoppedState, isLearner: true } }),
      'scheduler-0',
    ),
    undefined,
  );
  const withoutQuorum = makeFacts({ ...etcdAndApiserver, 'etcd-raft-1': stoppedState });
  t.match(
    startError(withoutQuorum, 'scheduler-0'),
    /no quorum: it needs 2 of 2 members and has 1.*start etcd-raft-1'/,
  );
  t.match(findProblems(withoutQuorum)[0], /^etcd has no quorum/, 'the cause comes first');
  t.equal(startError(withoutQuorum, 'etcd-raft-1'), undefined, 'the missing member may start');
});

t.test('a start is refused while something that the component needs is missing', async (t) => {
  t.match(
    startError(makeFacts({ 'etcd-raft-0': runningState }), 'node-1'),
    /needs an apiserver.*start apiserver-0'/,
  );
  t.match(startError(makeFacts(etcdAndApiserver), 'etcd-raft-1'), /add-learner etcd-raft-1'/);
  const stoppedStaticPod = { ...stoppedState, isStaticPod: true };
  t.equal(
    startError(makeFacts({ 'etcd-raft-0': stoppedStaticPod, 'apiserver-0': stoppedStaticPod }), 'node-1'),
    undefined,
  );
});

t.test('static pods need a kubelet, and can restart etcd when it is down', async (t) => {
  const staticPodError = (clusterFacts: ClusterFacts, ...names: string[]) =>
    findStaticPodProblem(
      clusterFacts,
      names.map((name) => factsOf(clusterFacts, name)),
    );
  t.match(staticPodError(makeFacts(etcdAndApiserver), 'apiserver-0'), /need a kubelet/);
  const etcdDownFacts = makeFacts({
    ...etcdAndApiserver,
    'etcd-raft-0': stoppedState,
    'node-1': runningState,
  });
  t.match(staticPodError(etcdDownFacts, 'node-1'), /not a control plane component/);
  t.match(staticPodError(etcdDownFacts, 'scheduler-0'), /not part of the cluster yet/);
  t.match(staticPodError(etcdDownFacts, 'apiserver-0'), /needs etcd/);
  t.equal(staticPodError(etcdDownFacts, 'etcd-raft-0', 'apiserver-0'), undefined);
});

t.test(
  'kubectl uses an apiserver until there is an endpoint; a container can publish the page',
  async (t) => {
    const apiserverOnlyCluster = withInstance(
      clusterWithoutComponents,
      requireInstance(clusterWithoutComponents, 'apiserver-0'),
    );
    t.equal(kubectlAddress(apiserverOnlyCluster).port, 10_444);
    t.equal(
      kubectlAddress(
        withInstance(apiserverOnlyCluster, requireInstance(clusterWithoutComponents, 'endpoint-0')),
      ).port,
      10_443,
    );
    const flags = buildComponentFlags(
      apiserverOnlyCluster,
      requireInstance(clusterWithoutComponents, 'dashboard-0'),
      {
        root: '/checkout',
        dashboardHost: '0.0.0.0',
      },
    );
    t.match(Object.fromEntries(flags), { 'plain-listen': '0.0.0.0:10499', listen: '127.0.0.1:10500' });
  },
);

t.test('each defect of a certificate is named', async (t) => {
  const directory = t.testdir();
  const certRequest = { name: 'a', commonName: 'ann', organizations: ['team'], hosts: ['a'] };
  const createPkiFiles = async (folder: string) => {
    await ensurePki(world, folder, [certRequest, { ...certRequest, name: 'b', hosts: ['b'] }]);
    return new Map(readdirSync(folder).map((name) => [name, readFileSync(`${folder}/${name}`, 'utf8')]));
  };
  const [validFiles, foreignFiles] = [
    await createPkiFiles(`${directory}/own`),
    await createPkiFiles(`${directory}/foreign`),
  ];
  const nowMs = world.clock.nowMs();
  const defectWith = (file: string, text = '') =>
    findCertificateDefect(new Map([...validFiles, [file, text]]), certRequest, nowMs);
  t.equal(findCertificateDefect(validFiles, certRequest, nowMs), undefined);
  t.match(
    findCertificateDefect(validFiles, { ...certRequest, sharedKeys: ['c.key'] }, nowMs),
    /c.key is missing/,
  );
  t.match(
    findCertificateDefect(validFiles, { ...certRequest, commonName: 'bob' }, nowMs),
    /ann instead of bob/,
  );
  t.match(
    findCertificateDefect(validFiles, { ...certRequest, organizations: ['nodes'] }, nowMs),
    /lacks the group nodes/,
  );
  t.match(findCertificateDefect(validFiles, certRequest, nowMs + 400 * 86_400_000), /expired at/);
  t.match(defectWith('a.crt', 'text'), /is not a certificate/);
  t.match(defectWith('a.crt', foreignFiles.get('a.crt')), /not signed by the cluster's CA/);
  t.match(defectWith('a.crt', validFiles.get('b.crt')), /not valid for the host a/);
  t.match(defectWith('a.key', validFiles.get('b.key')), /is not the key/);
});

t.test("only processes of a component's program with a certificate of this folder are found", async (t) => {
  const script = 'console.log("runs"); process.stdin.resume();';
  const cwd = t.testdir({ dist: { 'scheduler.mjs': script }, 'editor.mjs': script, own: {}, other: {} });
  const children = [
    ['dist/scheduler.mjs', '--cert-file', 'own/pki/scheduler-1.crt'],
    ['dist/scheduler.mjs', '--cert-file=other/pki/scheduler-0.crt'],
    ['editor.mjs', 'dist/scheduler.mjs', '--cert-file=own/pki/scheduler-0.crt'],
  ].map((args) => spawn(process.execPath, args, { cwd }));
  t.teardown(() => {
    for (const child of children) child.kill();
  });
  await Promise.all(children.map(({ stdout }) => once(stdout, 'data')));
  t.strictSame(await findComponentProcesses(`${cwd}/own`), [
    { name: 'scheduler-1', pid: children[0]?.pid, isInPod: false },
  ]);
});
