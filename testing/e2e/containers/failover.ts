// Tests failover times, and their reporting, on a shared Docker Compose cluster. A `machine-N` container is
// the host of `node-N`. An incident is kubelab's report of a failure and its effect on clients.

import type { IncidentSummary } from '@kubelab/history/incidents';
import { isBriefRun } from '../src/brief.js';
import { listNames } from '../src/load.js';
import { sleep, until } from '../src/run.js';
import { type ClusterTest, docker, waitTimeoutMs } from './compose-cluster.js';
import { configMapWriter, pauseService } from './docker-faults.js';

const waitOptions = { timeoutMs: waitTimeoutMs };
const writeEveryMs = 100;
const killCount = 20;
/**
 * The manual promises that pods of a killed node are replaced in 10 to 12 s. The limit is well below the 35 s
 * that it takes if a node merely stops responding.
 */
const podReplacementMsMax = 20_000;

const reportedOutageTest: ClusterTest = {
  title: 'the incident report of a paused etcd leader shows the outage that a client measures',
  run: async (t, cluster) => {
    const leader = (await cluster.kubelab('which', 'leader')).trim();
    const createConfigMap = configMapWriter(cluster);
    const successTimesMs: number[] = [];
    // Writes are sent on a timer, so that a hanging write does not delay later writes. The longest gap
    // between successes is the outage.
    const write = () =>
      createConfigMap(`steady-${Date.now()}`).then(
        () => successTimesMs.push(Date.now()),
        () => undefined,
      );
    const writeTimer = setInterval(write, writeEveryMs);
    t.teardown(() => clearInterval(writeTimer));
    await until('writes succeed', async () => successTimesMs.length > 3, waitOptions);
    const faultStartMs = Date.now();
    await pauseService(cluster, leader);
    const successesBefore = successTimesMs.length;
    const haveWritesResumed = async () => successTimesMs.length > successesBefore + 20;
    const findIncident = async () => {
      const incidents: IncidentSummary[] = JSON.parse(await cluster.kubelab('incidents', '-o', 'json'));
      return incidents.findLast(
        ({ subjects, lastMs }) => lastMs > faultStartMs && subjects.includes(`component/${leader}`),
      );
    };
    try {
      await until('writes succeed again', haveWritesResumed, waitOptions);
      clearInterval(writeTimer);
      await until('an incident names the leader', findIncident, { ...waitOptions, everyMs: 500 });
    } finally {
      await cluster.compose('unpause', leader);
    }
    const observedOutageMs = Math.max(
      ...successTimesMs.map((atMs, index) => atMs - (successTimesMs[index - 1] ?? atMs)),
    );
    const readReportedEffect = () =>
      findIncident().then((found) => found?.state !== 'ongoing' && found?.effect);
    // `noWrites` lists the time ranges in which the cluster accepted no writes.
    const { noWrites } = await until('the incident reports its effect', readReportedEffect, waitOptions);
    const reportedOutageMs = Math.max(0, ...noWrites.map(({ fromMs, toMs = Date.now() }) => toMs - fromMs));
    t.ok(
      Math.abs(reportedOutageMs - observedOutageMs) <= Math.max(1_000, observedOutageMs / 10),
      `told: ${Math.round(reportedOutageMs)} ms, seen: ${observedOutageMs} ms`,
    );
    await cluster.untilReady();
  },
};

const killedMachineTest: ClusterTest = {
  title: `the pod of a killed machine is replaced in time, in ${killCount} of ${killCount} kills`,
  run: async (t, cluster) => {
    const { kubectl } = cluster;
    await kubectl('create', 'deployment', 'mover', '--image=kubelab/echo');
    t.teardown(() => kubectl('delete', 'deployment', 'mover'));
    const podListArgs = ['pods', '--selector=app=mover'];
    const findSolePod = async () => {
      const [pod, secondPod] = (await kubectl.json('get', ...podListArgs)).items();
      return secondPod === undefined && pod?.at('status.phase') === 'Running' && pod;
    };
    for (let killNumber = 1; killNumber <= killCount; killNumber += 1) {
      const node = String((await until('one pod runs', findSolePod, waitOptions)).at('spec.nodeName'));
      const containerId = await cluster.containerIdOf(node.replace('node', 'machine'));
      await docker('kill', containerId);
      const killedAtMs = performance.now();
      // The replacement takes at least 10 s, so polling starts shortly before that.
      await sleep(9_000);
      await until(
        'there is a new pod',
        async () => (await listNames(kubectl, ...podListArgs)).size > 1,
        waitOptions,
      );
      const tookMs = Math.round(performance.now() - killedAtMs);
      t.ok(tookMs < podReplacementMsMax, `kill ${killNumber}, of ${node}: ${tookMs} ms`);
      await docker('start', containerId);
      await cluster.untilReady();
    }
  },
};

export const failoverTests: readonly ClusterTest[] = [
  reportedOutageTest,
  ...(isBriefRun ? [] : [killedMachineTest]),
];
