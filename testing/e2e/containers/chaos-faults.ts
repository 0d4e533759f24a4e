// Fault injection tests that run against a shared Docker Compose cluster.

import { isBriefRun } from '../src/brief.js';
import {
  checkFaultEffects,
  checkMeasuredFaults,
  removeServers,
  startServer,
} from '../src/fault-contract/on-cluster.js';
import { faultContract, isNodeFault } from '../src/fault-contract/table.js';
import { faultNames, faultObjects } from '../src/fault-objects.js';
import { listNames } from '../src/load.js';
import { until } from '../src/run.js';
import { type ClusterTest, waitTimeoutMs } from './compose-cluster.js';
import { untilConsistencyCheckPasses, untilEchoPodsReady } from './recovery-checks.js';

/** All kinds of faults, with the expected description of each. */
const faultCases: readonly {
  readonly args: readonly string[];
  readonly text: RegExp;
  /** The fault stays active until it is healed. */
  readonly needsHealing: boolean;
}[] = [
  { args: ['kill', 'leader'], text: /kill leader/, needsHealing: false },
  { args: ['restart', 'active', 'scheduler'], text: /restart/, needsHealing: false },
  { args: ['pause', 'apiserver-1'], text: /pause apiserver-1/, needsHealing: true },
  { args: ['stop', 'controller-manager-0'], text: /stop controller-manager-0/, needsHealing: true },
  {
    args: ['partition', 'etcd-raft-0', '/', 'etcd-raft-1,etcd-raft-2'],
    text: /partition/,
    needsHealing: true,
  },
  {
    args: ['link', 'etcd-raft-0', '*', '--drop', 'AppendEntries'],
    text: /AppendEntries/,
    needsHealing: true,
  },
  {
    args: ['link', 'apiserver-0', 'etcd-raft-1', '--delay', '50ms', '--jitter', '20ms'],
    text: /50/,
    needsHealing: true,
  },
  { args: ['disk', 'etcd-raft-1', '--fsync-delay', '50ms'], text: /fsync|sync/, needsHealing: true },
  { args: ['disk', 'etcd-raft-2', '--full'], text: /full/, needsHealing: true },
  { args: ['clock', 'etcd-raft-1', '--skew', '10s'], text: /10/, needsHealing: true },
  { args: ['pod', 'default/app=echo', '--count', '1'], text: /echo/, needsHealing: false },
];

/**
 * A brief run (the shortened suite) tests only `stop` here. `faultObjectsTest` also injects every kind of
 * fault, and the test of the guided tour covers the kill, pause and partition commands.
 */
const selectedFaults = faultCases.filter(({ args: [kind] }) => !isBriefRun || kind === 'stop');

const commandTests = selectedFaults.map(
  ({ args, text, needsHealing }): ClusterTest => ({
    title: `chaos inject ${args.join(' ')}`,
    run: async (t, cluster) => {
      const { kubelab, kubectl } = cluster;
      const injectOutput = await kubelab('chaos', 'inject', ...args);
      const id = /\b(f\d+):/.exec(injectOutput)?.[1] ?? '';
      // Faults that need no healing end when the affected component is back.
      const expectedState = needsHealing ? 'active' : 'healed';
      const findFault = async () => {
        const listedFaults: { id: string; state: string; text: string }[] = JSON.parse(
          await kubelab('chaos', 'list', '-o', 'json'),
        );
        return listedFaults.find((fault) => fault.id === id && fault.state === expectedState);
      };
      t.match(
        (await until(`'${injectOutput}' is ${expectedState}`, findFault, { timeoutMs: waitTimeoutMs })).text,
        text,
      );
      if (needsHealing) t.match(await kubelab('chaos', 'heal', id), /healed/);
      await cluster.untilReady();
      await untilEchoPodsReady(cluster);
      const tryWrite = async () => {
        await kubectl.result(['create', 'configmap', `after-${id}`]);
        return (await listNames(kubectl, 'configmaps')).has(`after-${id}`);
      };
      await until('a write succeeds', tryWrite, { timeoutMs: waitTimeoutMs });
    },
  }),
);

const apiFaultTest: ClusterTest = {
  title: 'an API fault with --count=1 fails exactly one request, on any apiserver',
  run: async (t, { kubelab, kubectl }) => {
    const conflictArgs = [
      'api',
      'fail',
      '--code=409',
      '--verbs=create',
      '--object-name=unlucky',
      '--count=1',
    ];
    const { id } = JSON.parse(await kubelab('chaos', 'inject', ...conflictArgs, '-o', 'json'));
    const tryCreate = async () => (await kubectl.result(['create', 'configmap', 'unlucky'])).code;
    t.strictSame([await tryCreate(), await tryCreate()], [1, 0]);
    await kubelab('chaos', 'heal', id);
    t.match(await kubelab('chaos', 'list'), /command +1 +API for all clients/);
    await kubectl('delete', 'configmap', 'unlucky');
  },
};

const faultObjectsTest: ClusterTest = {
  title: 'Fault objects of every kind can be active at once, and leave no violations after healing',
  run: async (t, cluster) => {
    const { kubectl } = cluster;
    const { code, stderr } = await kubectl.result(['apply', '-f', '-'], faultObjects);
    t.equal(code, 0, 'the Fault objects are created', { stderr });
    const areInjected = async () => {
      const phases = (await kubectl.json('get', 'faults')).items().map((fault) => fault.at('status.phase'));
      return (
        phases.filter((phase) => phase === 'Injected' || phase === 'Healed').length === faultNames.length
      );
    };
    await until('all faults are injected or healed', areInjected, { timeoutMs: waitTimeoutMs, everyMs: 500 });
    await kubectl('delete', 'faults', '--all', '--timeout=90s');
    await cluster.untilReady();
    await untilEchoPodsReady(cluster);
    await untilConsistencyCheckPasses(cluster);
  },
};

/**
 * These tests need examples/echo.yaml, and `kubelab verdict` (the consistency checker) must have been
 * started.
 */
export const chaosFaultTests: readonly ClusterTest[] = [...commandTests, apiFaultTest, faultObjectsTest];

/** Each row of `faultContract` specifies one fault and the effects that it must have. */
const faultEffectsTest: ClusterTest = {
  title: 'node faults and pod faults have their specified effects',
  run: async (t, cluster) => {
    await startServer(cluster, 'client', 'node-1');
    await Promise.all(
      faultContract
        .filter((row) => !isNodeFault(row))
        .map((row) => checkFaultEffects(t, cluster, row, 'node-2')),
    );
    await checkMeasuredFaults(t, cluster);
    for (const row of faultContract.filter(isNodeFault)) {
      await checkFaultEffects(t, cluster, row, 'node-2');
      await cluster.untilReady();
    }
    await removeServers(cluster);
  },
};

export const faultContractTests: readonly ClusterTest[] = isBriefRun ? [] : [faultEffectsTest];
