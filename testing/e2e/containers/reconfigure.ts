// Tests adding, removing, replacing and restoring etcd members and nodes under Docker Compose.

import type { Test } from 'tap';
import { isBriefRun } from '../src/brief.js';
import { listNames } from '../src/load.js';
import { until } from '../src/run.js';
import { type ClusterTest, type ComposeCluster, docker, waitTimeoutMs } from './compose-cluster.js';
import { startLoad } from './docker-faults.js';
import { untilConsistencyCheckPasses, untilEchoPodsReady } from './recovery-checks.js';

/** Runs `./kubelab`, and checks that it succeeds and prints `expectedLine`. */
async function expectKubelabOutput(
  t: Test,
  cluster: ComposeCluster,
  command: string,
  expectedLine: string,
): Promise<void> {
  t.match(
    await cluster.runKubelabScript(command.split(' ')),
    { code: 0, stdout: `${expectedLine}\n` },
    command,
  );
}

/** Returns the start time of each component's container, by Compose service name. */
async function readStartTimes({ compose }: ComposeCluster): Promise<Record<string, string>> {
  const ids = (await compose('ps', '--quiet')).trim().split('\n');
  const format = '--format={{index .Config.Labels "com.docker.compose.service"}} {{.State.StartedAt}}';
  const lines = (await docker('inspect', format, ...ids)).trim().split('\n');
  return Object.fromEntries(lines.filter((line) => /^\S+-\d+ /.test(line)).map((line) => line.split(' ')));
}

const parseRunningMembers = (status: string) => status.match(/^etcd-raft-\d+(?= +running)/gm);
const volumeOf = ({ env }: ComposeCluster, name: string) => `${env.COMPOSE_PROJECT_NAME}_${name}`;

const resizeTest: ClusterTest = {
  title: 'under load, members and nodes are added and removed',
  run: async (t, cluster) => {
    const { kubectl, kubelab, compose } = cluster;
    const { writes, requests } = startLoad(cluster, 'reshape');
    t.teardown(() => Promise.all([writes.stop(), requests.stop()]));
    const initialStartTimes = await readStartTimes(cluster);
    await expectKubelabOutput(t, cluster, 'add member', 'etcd-raft-3 added');
    if (!isBriefRun) await expectKubelabOutput(t, cluster, 'add member', 'etcd-raft-4 added');
    await expectKubelabOutput(t, cluster, 'add node --cpu=3 --zone=b', 'node-3 added');
    t.match(
      await kubelab('add', 'node'),
      'node-4 added',
      'adding a node also works with the CLI on the host',
    );
    const zoneNodes = await kubectl.json('get', 'node', '--selector=topology.kubernetes.io/zone=b');
    t.strictSame(
      zoneNodes.items().map((item) => [item.at('metadata.name'), item.at('status.capacity.cpu')]),
      [['node-3', '3']],
    );
    const startTimesAfterAdd = await readStartTimes(cluster);
    t.has(startTimesAfterAdd, initialStartTimes, 'no container was started again');
    t.hasProps(startTimesAfterAdd, [
      isBriefRun ? 'etcd-raft-3' : 'etcd-raft-4',
      'machine-4',
      'node-4',
      'kube-proxy-4',
    ]);
    await compose('up', '--detach');
    t.strictSame(
      await readStartTimes(cluster),
      startTimesAfterAdd,
      '`docker compose up` restarts no container',
    );

    await expectKubelabOutput(t, cluster, 'remove etcd-raft-0', 'etcd-raft-0 removed');
    await expectKubelabOutput(t, cluster, 'remove node-1', 'node-1 removed');
    if (!isBriefRun) await expectKubelabOutput(t, cluster, 'remove etcd-raft-4', 'etcd-raft-4 removed');
    await expectKubelabOutput(t, cluster, 'remove node-4 --no-wait', 'node-4 will be removed');
    // Killing the supervisor interrupts the removal, which `kubelab finish` must then complete.
    await compose('kill', 'supervisor');
    const suggestsFinish = async () => {
      const { stdout, stderr } = await cluster.runKubelabScript(['status']);
      if (stdout.includes('If that command was interrupted')) return true;
      throw new Error(`${stderr}${stdout}`);
    };
    await until('status names the remedy', suggestsFinish, { timeoutMs: waitTimeoutMs });
    await expectKubelabOutput(t, cluster, 'finish', 'all changes are complete');

    const status = await cluster.untilReady();
    t.strictSame(parseRunningMembers(status), ['etcd-raft-1', 'etcd-raft-2', 'etcd-raft-3']);
    t.strictSame([...(await listNames(kubectl, 'nodes'))], ['node-2', 'node-3']);
    t.notMatch(status, 'finish');
    const { 'cloud-controller-manager-2': newControllerStartTime, ...otherStartTimes } =
      await readStartTimes(cluster);
    t.ok(newControllerStartTime, 'a cloud-controller-manager on node-3 replaces the instance on node-1');
    t.has(startTimesAfterAdd, otherStartTimes, 'the other containers kept running');
    t.notMatch(Object.keys(otherStartTimes).join(), /etcd-raft-[04]|(machine|node|kube-proxy)-[14]/);
    t.notMatch(await docker('volume', 'ls'), volumeOf(cluster, 'node-1'));
    await writes.stop();
    const storedNames = await listNames(kubectl, 'configmaps');
    // `what` is the name of the ConfigMap that a write created.
    t.strictSame(
      writes.attempts.filter(({ ok, what }) => ok && !storedNames.has(what)),
      [],
      'no acknowledged write is lost',
    );
    await untilEchoPodsReady(cluster);
    await untilConsistencyCheckPasses(cluster);
  },
};

const repairTest: ClusterTest = {
  title: 'a member that has lost its volume repairs itself',
  run: async (t, cluster) => {
    const { kubectl, kubelab, compose } = cluster;
    await compose('rm', '--stop', '--force', 'etcd-raft-1');
    await docker('volume', 'rm', volumeOf(cluster, 'etcd-raft-1'));
    await compose('up', '--detach', '--no-deps', 'etcd-raft-1');
    await cluster.untilReady();
    const hasRepaired = async () => (await kubelab('logs', 'etcd-raft-1')).includes('has repaired itself');
    await t.resolves(until('the member logs its repair', hasRepaired, { timeoutMs: waitTimeoutMs }));
    await compose('kill', 'etcd-raft-2');
    const write = () => kubectl('label', 'namespace', 'default', 'repaired=yes', '--overwrite');
    await until('the repaired member completes a quorum', write, { timeoutMs: waitTimeoutMs });
    await compose('start', 'etcd-raft-2');
    await cluster.untilReady();
  },
};

const restoreTest: ClusterTest = {
  title: 'a backup brings the cluster back after two of three members have lost their volumes',
  run: async (t, cluster) => {
    const { kubectl, kubelab, compose } = cluster;
    const { writes, requests } = startLoad(cluster, 'backup');
    t.teardown(() => Promise.all([writes.stop(), requests.stop()]));
    const hasWritten = async () => writes.attempts.some(({ ok }) => ok);
    await until('a write is acknowledged', hasWritten, { timeoutMs: waitTimeoutMs });
    const acknowledgedWrites = writes.attempts.filter(({ ok }) => ok);
    t.match(await cluster.runKubelabScript(['backup', 'lab.tar']), { code: 0 });
    await untilConsistencyCheckPasses(cluster);
    await kubelab('verdict', 'stop');
    await kubectl('create', 'configmap', 'after-backup');

    const lostMembers = ['etcd-raft-2', 'etcd-raft-3'];
    await compose('rm', '--stop', '--force', ...lostMembers);
    await docker('volume', 'rm', ...lostMembers.map((name) => volumeOf(cluster, name)));
    await compose('up', '--detach', '--no-deps', ...lostMembers);
    const reportsLoss = async () =>
      /the data of .* is lost.* backup --member/.test((await cluster.runKubelabScript(['status'])).stdout);
    await until('status reports the lost data', reportsLoss, { timeoutMs: waitTimeoutMs });
    const { code, stderr } = await cluster.runKubelabScript(['restore', 'lab.tar', '--yes']);
    t.equal(code, 0, 'the restore succeeds', { stderr });
    await cluster.untilReady();
    const storedNames = await listNames(kubectl, 'configmaps');
    t.strictSame(
      acknowledgedWrites.filter(({ what }) => !storedNames.has(what)),
      [],
      'no write from before the backup is lost',
    );
    t.notOk(storedNames.has('after-backup'));
    await kubelab('verdict', 'start');
    await untilEchoPodsReady(cluster);
    await untilConsistencyCheckPasses(cluster);
  },
};

/**
 * These tests need examples/echo.yaml, and the consistency checker (`kubelab verdict start`) must be running.
 * Afterwards, some components have different names.
 */
export const reconfigureTests: readonly ClusterTest[] = [resizeTest, repairTest, restoreTest];

/** This test needs a cluster whose COMPOSE_FILE is set in the shell. */
export const replaceMemberTest: ClusterTest = {
  title: 'a member that cannot start is replaced',
  run: async (t, cluster) => {
    await cluster.compose('kill', 'etcd-raft-1');
    const damageScript = 'find /data -type f -exec sh -c \'echo damaged >"$1"\' sh {} \\;';
    const mount = `--volume=${volumeOf(cluster, 'etcd-raft-1')}:/data`;
    await docker(
      'run',
      '--rm',
      '--network=none',
      mount,
      '--entrypoint=sh',
      cluster.env.KUBELAB_IMAGE ?? '',
      '-c',
      damageScript,
    );
    await cluster.compose('start', 'etcd-raft-1');
    t.match(await cluster.runKubelabScript(['replace', 'etcd-raft-1']), {
      code: 0,
      stdout: 'etcd-raft-1 replaced\n',
      stderr: /update it for 'docker compose': COMPOSE_FILE=.*:\.compose\/shape2\.yml/,
    });
    await t.resolves(cluster.untilReady());
  },
};
