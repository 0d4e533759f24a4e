// Tests how kubelab finds a working OCI runtime and placement (`machine`: the host network, `namespaces`: an
// isolated network, or `user-namespace`), and the advice of `kubelab doctor`.

import { mkdirSync, writeFileSync } from 'node:fs';
import { type Placement, placementOf } from '@kubelab/supervisor/cluster';
import { createRealWorld } from '@kubelab/world';
import { propertiesOf } from '@kubelab/world/helpers';
import t from 'tap';
import type { ContainerFacts } from '../src/features/machine/facts.js';
import { findingsOf } from '../src/features/machine/findings.js';
import { computeFingerprint } from '../src/features/machine/fingerprint.adapter.js';
import { findWorkingRuntime, type MachineChecks } from '../src/features/machine/runtime-search.js';
import { readOutcomes, writeOutcomes } from '../src/features/machine/self-test-cache.js';

interface MachineProblems {
  readonly networkProblem?: string;
  readonly prefersOwnNetwork?: boolean;
  /** The placements for which the privileges are missing. */
  readonly missingPrivileges?: Partial<Record<Placement, string>>;
  /** The error message of each runtime that fails. */
  readonly runtimeErrors?: Readonly<Record<string, string>>;
}

/** Returns the result of the search on a machine with these problems, and the attempts that it made. */
async function runSearch(
  { networkProblem, missingPrivileges = {}, runtimeErrors = {}, prefersOwnNetwork }: MachineProblems,
  fixedPlacement?: Placement,
) {
  const attempts: string[] = [];
  const listOf = async (line: string | undefined) => (line === undefined ? [] : [line]);
  const machine: MachineChecks = {
    ociRuntimes: ['crun', 'runc', 'built-in'],
    advice: 'try this',
    prefersOwnNetwork,
    missingForNetwork: () => listOf(networkProblem),
    missingPrivileges: (placement) => listOf(missingPrivileges[placement]),
    selfTest: async ({ placement, ociRuntime }) => {
      attempts.push(`${placement} ${ociRuntime}`);
      return missingPrivileges[placement] === undefined ? runtimeErrors[ociRuntime] : 'not permitted';
    },
  };
  return { ...(await findWorkingRuntime(machine, fixedPlacement)), attempts };
}

t.test('the first runtime that starts a container is chosen', async (t) => {
  t.match(await runSearch({}), { placement: 'machine', ociRuntime: 'crun', attempts: { length: 1 } });
  t.match(await runSearch({ runtimeErrors: { crun: 'hybrid' } }, 'user-namespace'), {
    ociRuntime: 'runc',
    failures: [{ ociRuntime: 'crun', reason: 'hybrid' }],
  });
  const runtimeErrors = { crun: 'no space', runc: 'no space', 'built-in': 'exit code 1' };
  const missing = [
    'a test container to start, but crun and runc failed (no space); built-in failed (exit code 1); try this',
  ];
  t.hasStrict(await runSearch({ runtimeErrors }, 'user-namespace'), { missing });
  t.strictSame(
    propertiesOf(await runSearch({ runtimeErrors })).missing,
    missing,
    'a failure is reported once, although root tries two placements',
  );
});

t.test('root gets containers wherever an ordinary user would', async (t) => {
  t.match(await runSearch({ networkProblem: 'forwarding' }), {
    placement: 'namespaces',
    missingForMachine: ['forwarding'],
  });
  t.match(await runSearch({ missingPrivileges: { machine: 'SYS_ADMIN' } }), {
    placement: 'user-namespace',
    missingForMachine: ['SYS_ADMIN'],
    attempts: ['machine crun', 'user-namespace crun'],
  });
  t.match(
    await runSearch({ missingPrivileges: { machine: 'SYS_ADMIN', 'user-namespace': 'user namespaces' } }),
    {
      missing: ['SYS_ADMIN', 'or else user namespaces'],
    },
  );
});

t.test('a new cluster of root gets its own network on request, if that works', async (t) => {
  const prefersOwnNetwork = true;
  t.match(await runSearch({ prefersOwnNetwork }), {
    placement: 'namespaces',
    missingForMachine: { length: 0 },
  });
  t.match(await runSearch({ prefersOwnNetwork, missingPrivileges: { namespaces: 'a mount of /proc' } }), {
    placement: 'machine',
  });
  t.strictSame((await runSearch({ prefersOwnNetwork }, 'user-namespace')).attempts, ['user-namespace crun']);
});

t.test('an existing cluster keeps its placement', async (t) => {
  t.strictSame(await runSearch({ networkProblem: 'forwarding' }, 'machine'), {
    missing: ['forwarding'],
    attempts: [],
  });
  t.strictSame((await runSearch({}, 'namespaces')).attempts, ['namespaces crun']);
  const [root, user, runtime] = [{ uid: 0 }, { uid: 1000 }, 'namespace'];
  t.equal(placementOf(root, { runtime }), 'machine', 'earlier releases stored no placement');
  t.equal(placementOf(user, { runtime }), 'user-namespace');
  t.equal(placementOf(root, { runtime, placement: 'user-namespace' }), 'user-namespace');
  t.equal(placementOf(user, { runtime: 'process' }), 'machine');
  t.equal(placementOf(user, { runtime, containerRuntimeEndpoint: 'unix:///run/a.sock' }), 'machine');
});

t.test('the results of test containers are cached until a program or a script changes', async (t) => {
  const root = t.testdir({ node: 'a', supervisor: { assets: {} }, services: { kubelet: { assets: {} } } });
  const { disk } = createRealWorld({ host: 'machine-test' });
  const path = `${root}/outcomes.json`;
  const currentFingerprint = () => computeFingerprint({ root, node: `${root}/node`, version: '1' }, root);
  const outcomes = new Map([['machine crun', '']]);
  mkdirSync(`${root}/dist`);
  for (const file of ['node', 'dist/kubelet.mjs', 'supervisor/assets/init.sh']) {
    await writeOutcomes(disk, path, currentFingerprint(), outcomes);
    t.strictSame(await readOutcomes(disk, path, currentFingerprint()), outcomes);
    writeFileSync(`${root}/${file}`, 'changed');
    t.equal((await readOutcomes(disk, path, currentFingerprint())).size, 0, file);
  }
  writeFileSync(path, '{');
  t.equal((await readOutcomes(disk, path, currentFingerprint())).size, 0, 'a damaged file');
});

t.test('doctor gives advice for each failed check', async (t) => {
  const falseCondition = (type: string) => ({ type, status: 'False', reason: '', message: '' }) as const;
  const containers: ContainerFacts = {
    placement: 'user-namespace',
    ociRuntime: 'built-in',
    workingRuntimes: ['built-in'],
    failures: [{ ociRuntime: 'crun', reason: 'hybrid' }],
    missingForMachine: ['forwarding'],
    conditions: [falseCondition('ResourceLimits'), falseCondition('NetworkPolicies')],
    userNamespaces: false,
    terminalProblem: 'exit code 127',
    singleIdAdvice: 'install newuidmap',
    cpuLimitsRequirement: 'you have a group',
    outboundProblem: '',
    hasNatProgram: false,
    missingForIpv6: ['IPv6'],
  };
  const [containersFinding, ...otherFindings] = findingsOf({
    containers,
    usesProcessRuntime: true,
    canUseLowPorts: false,
    kubectl: undefined,
  });
  t.match(containersFinding, {
    subject: 'containers',
    ok: true,
    text: /^run with built-in, in a user namespace/,
  });
  t.strictSame(
    otherFindings.filter(({ ok, advice }) => ok || advice.length === 0),
    [],
  );
  const adviceFor = (name: string) => otherFindings.find(({ subject }) => subject === name)?.advice;
  t.match(adviceFor('OCI runtimes'), ['crun failed (hybrid)', /^install crun or runc/]);
  t.match(adviceFor('other networks'), [/^install slirp4netns or pasta/, /^install nftables/]);
});
