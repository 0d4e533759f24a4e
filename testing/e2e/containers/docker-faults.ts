// Kills, pauses, stops and disconnects each kind of container with Docker while clients send load, and checks
// that the cluster recovers without losing writes. A `machine-N` container is the host of `node-N`. The
// verdict is the result of kubelab's consistency checker. A brief run (`isBriefRun`) is the shortened suite.

import { topologyOf } from '@kubelab/supervisor/cluster';
import { descriptions, hostNodeOf, type Instance, instancesOf } from '@kubelab/topology';
import { readCredentials, sendRequest } from '../src/api-request.js';
import { isBriefRun } from '../src/brief.js';
import { type Load, listNames, measureOutageMs, startHttpLoad, startWriteLoad } from '../src/load.js';
import { until } from '../src/run.js';
import { type ClusterTest, type ComposeCluster, docker, waitTimeoutMs } from './compose-cluster.js';
import { runNextSteps, untilIncidentsClose } from './next-steps.js';
import { untilConsistencyCheckPasses, untilEchoPodsReady } from './recovery-checks.js';

/** The pause between two client requests. It is long, so that the containers get enough CPU time. */
const loadPauseMs = 150;

interface DockerFault {
  readonly title: string;
  /** Injects the fault. */
  inject(): Promise<unknown>;
  heal(): Promise<unknown>;
}

/** A container into which faults are injected. */
interface Victim {
  /**
   * The container's name, or a role that `kubelab which` resolves, such as `leader` or `active scheduler`.
   */
  readonly target: string;
  readonly hasOwnNetwork: boolean;
}

/** A victim, with the Compose service to which its target currently resolves. */
type ResolvedVictim = Victim & { readonly service: string };

/** Returns the Docker faults that docs/tasks/compose.md describes. Each fault affects all victims at once. */
async function buildDockerFaults(
  cluster: ComposeCluster,
  victims: readonly ResolvedVictim[],
): Promise<DockerFault[]> {
  const services = victims.map(({ service }) => service);
  const composeAction = (command: string) => () => cluster.compose(command, ...services);
  const pauseAll = async () => {
    // A restarted supervisor becomes healthy only after it has seen all other components ready.
    await Promise.all(services.map(async (service) => untilPausable(await cluster.containerIdOf(service))));
    await cluster.compose('pause', ...services);
  };
  const containerIds = await Promise.all(services.map(cluster.containerIdOf));
  // Use `docker start`, because `docker compose start` would first rerun the set-up container.
  const start = () => docker('start', ...containerIds);
  const faults: DockerFault[] = [
    { title: 'kill', inject: composeAction('kill'), heal: start },
    { title: 'pause', inject: pauseAll, heal: composeAction('unpause') },
  ];
  // A brief run tests `stop` only for etcd members and apiservers, which hand over their work on shutdown.
  // For other components, a stop has the same effect as a kill.
  if (!isBriefRun || services.some((service) => /^(etcd-raft|apiserver)-/.test(service)))
    faults.push({ title: 'stop', inject: composeAction('stop'), heal: start });
  // A restart differs from stop and start only for services whose peers must notice a brief outage.
  if (services.some((service) => (isBriefRun ? /^machine-/ : /^(etcd-raft|machine|node)-/).test(service)))
    faults.push({ title: 'restart', inject: composeAction('restart'), heal: async () => undefined });
  const networkEndpoints = await Promise.all(
    victims
      .filter(({ hasOwnNetwork }) => hasOwnNetwork)
      .map(({ service }) => inspectAddress(cluster, service)),
  );
  if (networkEndpoints.length === 0) return faults;
  const { network } = cluster;
  const disconnectFault = {
    title: 'disconnect',
    inject: () => Promise.all(networkEndpoints.map(({ id }) => docker('network', 'disconnect', network, id))),
    heal: () =>
      Promise.all(
        networkEndpoints.map(({ id, ip }) => docker('network', 'connect', '--ip', ip, network, id)),
      ),
  };
  return [...faults, disconnectFault];
}

export async function inspectAddress(
  cluster: ComposeCluster,
  service: string,
): Promise<{ id: string; ip: string }> {
  const id = await cluster.containerIdOf(service);
  const ip = await docker('inspect', '--format={{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}', id);
  return { id, ip: ip.trim() };
}

/**
 * Docker 20.10 hangs if it pauses a container while a health check starts. This function therefore waits
 * until the long-running health check that follows the first successful check has started
 * (deploy/healthy.sh).
 */
export async function untilPausable(id: string): Promise<void> {
  const isPausable = async () => {
    const [{ State }] = JSON.parse(await docker('inspect', id));
    if (State.Health === undefined) return true;
    const hasPassed = State.Health.Log?.at(-1)?.ExitCode === 0;
    return hasPassed && (await docker('top', id, '-eo', 'pid,args')).includes('healthy.sh');
  };
  await until('a health check runs', isPausable, { timeoutMs: waitTimeoutMs });
}

export async function pauseService(cluster: ComposeCluster, service: string): Promise<void> {
  await untilPausable(await cluster.containerIdOf(service));
  await cluster.compose('pause', service);
}

function victimOf(instance: Instance): Victim {
  const { kind, usesLeaderElection } = instance.description;
  const target = kind === 'etcd-raft' ? 'leader' : usesLeaderElection ? `active ${kind}` : instance.name;
  return { target, hasOwnNetwork: hostNodeOf(instance) === undefined };
}

const instances = instancesOf(topologyOf({ nodes: 2, containers: true }));
/**
 * One container of each component kind. The list is derived from the component descriptions, so it includes
 * new kinds automatically.
 */
const victims: readonly Victim[] = [
  ...descriptions
    .flatMap((kind) => instances.find(({ description }) => description === kind) ?? [])
    .map(victimOf),
  { target: 'machine-2', hasOwnNetwork: true },
  { target: 'supervisor', hasOwnNetwork: true },
];

/** Neither writes nor requests depend on these components, so they are failed together to save minutes. */
const nonCriticalKinds = [/^active /, /^(dns|chaos|history|dashboard)-/];
const groupedKinds = isBriefRun
  ? [/^active /, /^(dns-|chaos-|history-|dashboard-|supervisor)/]
  : nonCriticalKinds;
/** services.ts and nodes.ts also pause and kill these components, so a brief run skips them here. */
const skippedKinds = isBriefRun ? [/^(node|kube-proxy)-/] : [];
const victimGroups: readonly (readonly Victim[])[] = [
  ...victims
    .filter(
      ({ target }) => ![...groupedKinds, ...skippedKinds].some((kindPattern) => kindPattern.test(target)),
    )
    .map((victim) => [victim]),
  ...groupedKinds.map((kindPattern) => victims.filter(({ target }) => kindPattern.test(target))),
];
const isRole = ({ target }: Victim) => target === 'leader' || target.startsWith('active ');

/** Returns a function that creates a ConfigMap. */
export function configMapWriter(cluster: ComposeCluster): (name: string) => Promise<void> {
  const credentials = readCredentials(cluster.kubeconfig);
  return async (name: string) => {
    const json = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: { name } };
    const url = `${credentials.server}/api/v1/namespaces/default/configmaps`;
    const { code, body } = await sendRequest(credentials, url, { method: 'POST', json });
    if (code !== 201 && !body.includes('AlreadyExists')) throw new Error(body);
  };
}

export function startLoad(cluster: ComposeCluster, prefix: string): { writes: Load; requests: Load } {
  return {
    writes: startWriteLoad(configMapWriter(cluster), prefix, loadPauseMs),
    requests: startHttpLoad(`http://127.0.0.1:${cluster.publishedPort(30_080)}/`, loadPauseMs),
  };
}

function untilResumed(description: string, load: Load, sinceMs: number): Promise<unknown> {
  return until(`${description} go on`, async () => measureOutageMs(load, sinceMs) < waitTimeoutMs, {
    timeoutMs: waitTimeoutMs,
  });
}

const findRoleHolder = async ({ kubelab }: ComposeCluster, role: string) =>
  (await kubelab('which', role)).trim();

function untilTakenOver(cluster: ComposeCluster, role: string, formerHolder: string): Promise<unknown> {
  const hasNewHolder = async () => (await findRoleHolder(cluster, role)) !== formerHolder;
  return until(`another one is the ${role}`, hasNewHolder, { timeoutMs: waitTimeoutMs });
}

const perKindTests = victimGroups.map(
  (group, index): ClusterTest => ({
    title: `Docker's faults on ${group.map(({ target }) => target).join(', ')}, under load`,
    run: async (t, cluster) => {
      const resolvedVictims: ResolvedVictim[] = [];
      for (const victim of group)
        resolvedVictims.push({
          ...victim,
          service: isRole(victim) ? await findRoleHolder(cluster, victim.target) : victim.target,
        });
      const isTargeted = (name: string) => resolvedVictims.some(({ service }) => service === name);
      const { writes, requests } = startLoad(cluster, `w${index}`);
      t.teardown(() => Promise.all([writes.stop(), requests.stop()]));
      const outages: string[] = [];
      for (const { title, inject, heal } of await buildDockerFaults(cluster, resolvedVictims)) {
        await inject();
        const injectedAtMs = performance.now();
        // endpoint-0 and load-balancer-0 hold the published ports and have no standby, so an outage is
        // expected.
        if (!isTargeted('endpoint-0')) await untilResumed(`after ${title}, writes`, writes, injectedAtMs);
        if (!isTargeted('load-balancer-0'))
          await untilResumed(`after ${title}, requests`, requests, injectedAtMs);
        // Lease takeover is checked only after a kill: a hung holder takes 15 s, and sim/test covers that.
        for (const { target, service } of resolvedVictims.filter(isRole))
          if ((title === 'kill' || target === 'leader') && title !== 'restart')
            await untilTakenOver(cluster, target, service);
        await heal();
        const healedAtMs = performance.now();
        await cluster.untilReady();
        await Promise.all([
          untilResumed('writes', writes, healedAtMs),
          untilResumed('requests', requests, healedAtMs),
        ]);
        outages.push(`${title} ${Math.round(measureOutageMs(writes, injectedAtMs))} ms`);
      }
      await writes.stop();
      const storedNames = await listNames(cluster.kubectl, 'configmaps');
      // `what` is the name of the ConfigMap that a write created.
      const lostWrites = writes.attempts.filter(({ ok, what }) => ok && !storedNames.has(what));
      t.strictSame(
        lostWrites,
        [],
        `no acknowledged write is lost; the next one came after: ${outages.join(', ')}`,
      );
      await untilEchoPodsReady(cluster);
      // The consistency checker runs in chaos-0, so it must be restarted if chaos-0 was hit.
      if (isTargeted('chaos-0')) await cluster.kubelab('verdict', 'start');
      await untilConsistencyCheckPasses(cluster);
      t.pass('the consistency checker reports no violations');
    },
  }),
);

const longPartitionTest: ClusterTest = {
  title: 'a node that stays disconnected becomes NotReady, its pods move, and it comes back',
  run: async (t, cluster) => {
    const { kubectl, network, subnetPrefix } = cluster;
    const machine = await cluster.containerIdOf('machine-2');
    await kubectl('rollout', 'restart', 'deployment/echo');
    await kubectl('rollout', 'status', 'deployment/echo');
    // Old pods that are still terminating would be counted below.
    const hasThreePods = async () => (await listNames(kubectl, 'pods', '-l', 'app=echo')).size === 3;
    await until('the old pods are gone', hasThreePods, { timeoutMs: waitTimeoutMs });
    const podsOn = (node: string) =>
      listNames(kubectl, 'pods', '-l', 'app=echo', `--field-selector=spec.nodeName=${node}`);
    t.not((await podsOn('node-2')).size, 0);
    await docker('network', 'disconnect', network, machine);
    const haveMoved = async () => (await podsOn('node-1')).size === 3;
    await until('three pods are on node-1', haveMoved, { timeoutMs: 2 * waitTimeoutMs, everyMs: 1_000 });
    t.match(await kubectl('get', 'node', 'node-2'), ' NotReady ');
    await docker('network', 'connect', '--ip', `${subnetPrefix}.102`, network, machine);
    await kubectl('wait', '--for=condition=Ready', 'node/node-2', `--timeout=${waitTimeoutMs}ms`);
    await untilEchoPodsReady(cluster);
    await untilConsistencyCheckPasses(cluster);
  },
};

/** testing/e2e/incidents runs the next steps of single faults on every kind of container. */
const nextStepsTest: ClusterTest = {
  title: 'the next steps of the reports repair overlapping faults, and close their incidents',
  run: async (t, cluster) => {
    await pauseService(cluster, 'dns-0');
    await docker('network', 'disconnect', cluster.network, await cluster.containerIdOf('machine-2'));
    await cluster.compose('kill', 'scheduler-0');
    const subjects = ['dns-0', 'node-2', 'scheduler-0'].map((name) => `component/${name}`);
    const showsUnreachable = async () =>
      /node-2 +unreachable[\s\S]*docker network connect --ip/.test(
        (await cluster.runKubelabScript(['status'])).stdout,
      );
    await until('status shows the disconnected node', showsUnreachable, { timeoutMs: waitTimeoutMs });
    t.match((await runNextSteps(cluster, subjects)).sort(), [
      'start scheduler-0',
      'unpause dns-0',
      'network connect',
    ]);
    await cluster.untilReady();
    await untilEchoPodsReady(cluster);
    await t.resolves(untilIncidentsClose(cluster, subjects));
  },
};

/**
 * These tests need examples/echo.yaml, and the consistency checker (`kubelab verdict start`) must be running.
 */
export const dockerFaultTests: readonly ClusterTest[] = isBriefRun
  ? [...perKindTests, nextStepsTest]
  : [...perKindTests, nextStepsTest, longPartitionTest];
