// Tests that the cluster recovers when Docker Compose restarts or recreates its containers.

import { topologyOf } from '@kubelab/supervisor/cluster';
import { descriptions, instancesOf } from '@kubelab/topology';
import { isBriefRun } from '../src/brief.js';
import { curl } from '../src/http.js';
import { until } from '../src/run.js';
import { type ClusterTest, type ComposeCluster, waitTimeoutMs } from './compose-cluster.js';
import { runShell } from './next-steps.js';
import { untilEchoPodsReady } from './recovery-checks.js';

const recreateCommand = 'docker compose up -d --force-recreate';

async function untilRecovered(cluster: ComposeCluster): Promise<void> {
  await cluster.untilReady();
  const responds = async () =>
    (await curl(`http://127.0.0.1:${cluster.publishedPort(30_080)}/`)).code === 200;
  await until('the NodePort responds', responds, { timeoutMs: waitTimeoutMs });
  await untilEchoPodsReady(cluster);
}

const recoveryTest = (command: string): ClusterTest => ({
  title: `the cluster recovers after: ${command}`,
  run: async (t, cluster) => {
    await runShell(cluster, command);
    await t.resolves(untilRecovered(cluster));
  },
});

/**
 * Tests a command that needs a manual repair. A node's containers share the network of a `machine-N`
 * container, and Docker cannot reattach them when that container is recreated.
 */
const repairHintTest = (command: string): ClusterTest => ({
  title: `status prints one command that repairs the cluster after: ${command}`,
  run: async (t, cluster) => {
    await runShell(cluster, command);
    const findSuggestedCommand = async () => {
      const { stdout } = await cluster.runKubelabScript(['status']);
      const [suggestion, ...otherSuggestions] = stdout.match(/docker compose [^']+/g) ?? [];
      if (suggestion === undefined || otherSuggestions.length > 0 || stdout.includes(' restarting '))
        throw new Error(stdout);
      return suggestion;
    };
    await runShell(
      cluster,
      await until('status prints one command', findSuggestedCommand, { timeoutMs: waitTimeoutMs }),
    );
    await t.resolves(untilRecovered(cluster));
  },
});

/** Tests each restart command on one service of each kind. docker-faults.ts covers `stop` and `start`. */
function perServiceTests(): ClusterTest[] {
  const instances = instancesOf(topologyOf({ nodes: 2, containers: true }));
  const components = descriptions.flatMap(
    (kind) => instances.find(({ description }) => description === kind)?.name ?? [],
  );
  const services = [...components, 'supervisor', 'cli', 'set-up'];
  const commands = [
    ...['machine-1', ...services].flatMap((service) => [
      `docker compose restart ${service}`,
      `docker compose rm -sf ${service} && docker compose up -d`,
    ]),
    ...services.map((service) => `${recreateCommand} --no-deps ${service}`),
    // Without --no-deps, Compose also starts the dependencies: the `set-up` service and, for a node, its
    // machine container.
    ...['etcd-raft-0', 'node-1'].map((service) => `${recreateCommand} ${service}`),
  ];
  return [
    ...commands.map(recoveryTest),
    repairHintTest(`docker compose rm -sf dns-0 && ${recreateCommand} --no-deps machine-1 machine-2`),
  ];
}

/** These tests need examples/echo.yaml. */
export const restartTests: readonly ClusterTest[] = [
  recoveryTest('docker compose restart'),
  repairHintTest(`${recreateCommand} machine-2`),
  ...(isBriefRun ? [] : perServiceTests()),
];
