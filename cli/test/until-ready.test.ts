// Tests how `kubelab up` waits for components to become ready, and when it warns or fails.

import type { ClusterStatus } from '@kubelab/supervisor/control';
import type { Terminal } from '@kubelab/terminal';
import { createSimulation } from '@kubelab/world';
import t from 'tap';
import { waitUntilReady } from '../src/actions/lifecycle/until-ready.js';

const makeReady = (name: string) => ({
  name,
  kind: name.replace(/-\d$/, ''),
  ready: true,
  role: '',
  restarts: 0,
});
const makeCrashing = (name: string) => ({
  ...makeReady(name),
  ready: false,
  restarts: 3,
  lastError: 'no disk',
});

const runUp = (...components: object[]) => runUpWithFaults([], components);

/** Returns the warnings of `up`, or its error. */
async function runUpWithFaults(faults: string[], components: object[]): Promise<string> {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('machine');
  const lines: string[] = [];
  const terminal = { progress: (line: string): void => void lines.push(line) } as Terminal;
  const readStatus = async () =>
    ({ ready: false, components: components as readonly object[] }) as ClusterStatus;
  const result = waitUntilReady(world, terminal, readStatus, world.clock.monotonicMs(), {
    logsDirectory: '/data/logs',
    listActiveFaults: async () => faults,
  }).then(
    () => lines.filter((line) => line.startsWith('warning')).join('\n'),
    (error: Error) => `error: ${error.message}`,
  );
  await simulation.run({ untilMs: simulation.nowMs + 200_000 });
  return result;
}

t.test('`up` continues if a minority of etcd members cannot start, but fails for a majority', async (t) => {
  const [first, second, third] = [
    makeReady('etcd-raft-0'),
    makeReady('etcd-raft-1'),
    makeCrashing('etcd-raft-2'),
  ];
  t.match(await runUp(first, second, third), /^warning: .*no disk.*kubelab replace etcd-raft-2/);
  t.equal(await runUp(first, makeCrashing('etcd-raft-1'), third), 'error: etcd-raft-1 cannot start: no disk');
});

t.test('`up` only warns if a user-supplied component cannot start or a node is still joining', async (t) => {
  const apiServer = makeReady('apiserver-0');
  t.match(
    await runUp(apiServer, { ...makeCrashing('scheduler-2'), program: '/mine' }),
    /^warning: .*remove scheduler-2/,
  );
  t.match(
    await runUp(apiServer, { ...makeReady('node-3'), change: { phase: 'joining' } }),
    /node-3 is still joining/,
  );
  t.equal(await runUp(apiServer, makeCrashing('scheduler-1')), 'error: scheduler-1 cannot start: no disk');
});

t.test('`up` leaves the cluster running if an active fault keeps a node down', async (t) => {
  const components = [makeReady('chaos-0'), { ...makeReady('node-2'), ready: false, state: 'stopped' }];
  t.match(
    await runUpWithFaults(['f1: power off node-2'], components),
    /^warning: .*f1: power off.*chaos heal/,
  );
  t.match(await runUp(...components), /^error: not ready/);
});

/** Returns the output of a start on two CPUs where one of three components becomes ready every `stepMs`. */
async function runSlowStart({ stepMs, load }: { stepMs: number; load: number }): Promise<string[]> {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('machine');
  const lines: string[] = [];
  const terminal = { progress: (line: string): void => void lines.push(line) } as Terminal;
  const startedAtMs = world.clock.monotonicMs();
  const readStatus = async () => {
    const elapsedSteps = (world.clock.monotonicMs() - startedAtMs) / stepMs;
    const components: readonly object[] = [1, 2, 3].map((step) => ({
      ...makeReady(`dns-${step}`),
      ready: step <= elapsedSteps,
    }));
    return { ready: elapsedSteps >= 3, components } as ClusterStatus;
  };
  const start = async () => {
    await world.disk.makeDirectory('/proc');
    await world.disk.writeFileAtomic('/proc/loadavg', `${load}.00 1.00 1.00 3/200 99\n`);
    await world.disk.writeFileAtomic('/proc/stat', 'cpu  2\ncpu0 1\ncpu1 1\n');
    await waitUntilReady(world, terminal, readStatus, startedAtMs, {
      logsDirectory: '/data/logs',
      listActiveFaults: async () => [],
    });
    lines.push('done');
  };
  start().catch((error: Error) => lines.push(error.message.replace(/;.*/, '')));
  await simulation.run({ untilMs: simulation.nowMs + 700_000 });
  return lines.filter((line) => !line.includes('dns-'));
}

t.test('`up` waits while there is progress, and longer on an overloaded machine', async (t) => {
  const overloadNotice = 'still waiting: the machine is overloaded (load 8 on 2 CPUs)';
  t.strictSame(await runSlowStart({ stepMs: 100_000, load: 1 }), ['done']);
  t.strictSame(await runSlowStart({ stepMs: 200_000, load: 1 }), ['not ready after 120 s']);
  t.strictSame(await runSlowStart({ stepMs: 200_000, load: 8 }), [overloadNotice, 'done']);
  t.strictSame(await runSlowStart({ stepMs: 600_000, load: 8 }), [overloadNotice, 'not ready after 480 s']);
});

t.test('if `up` gives up, it names the log to read', async (t) => {
  t.match(
    await runUpWithFaults([], [{ ...makeReady('dns-0'), ready: false }]),
    /waiting for: dns-0 .*\/data\/logs\/dns-0\.log, and check this machine with 'kubelab doctor'$/,
  );
  t.match(await runUpWithFaults([], []), '/data/logs/supervisor.log');
});

t.test('`up` names the surviving member if a majority has lost its data', async (t) => {
  const lost = (name: string) => ({
    ...makeCrashing(name),
    lastError: `'kubelab replace ${name}' makes it new`,
  });
  t.match(
    await runUp(lost('etcd-raft-0'), { ...makeReady('etcd-raft-1'), ready: false }, lost('etcd-raft-2')),
    /^error: .*'kubelab backup --member etcd-raft-1 --no-volumes rescued.tar', then 'kubelab restore --yes rescued.tar'/,
  );
});
