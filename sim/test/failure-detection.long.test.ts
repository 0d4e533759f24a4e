import { type Node, nodeKind } from '@kubelab/api';
import type { Client } from '@kubelab/client';
import { createSimulation, type Simulation, type TimingsName } from '@kubelab/world';
import t, { type Test } from 'tap';
import { SimulatedCluster } from '../src/kubernetes/simulated-cluster.js';

// Measures in virtual time how soon the failure of each component is detected
// (docs/design/failure-detection.md).

const controllerManagers = ['controller-manager-0', 'controller-manager-1'];
const storeSettings = {
  leaseReads: true,
  durableState: false,
  snapshotEntries: 100_000,
  snapshotKeepEntries: 10_000,
};

class ClusterFixture {
  readonly simulation: Simulation;
  readonly cluster: SimulatedCluster;
  readonly #client: Client;

  private constructor(t: Test, timings?: TimingsName) {
    this.simulation = createSimulation({ seed: 7 });
    this.cluster = new SimulatedCluster(this.simulation, {
      settings: { members: 1, nodes: 3, store: storeSettings, faultEveryMsMax: 1 },
      timings,
      withLogs: false,
      recorder: undefined,
      note: () => undefined,
      fail: (property, message) => t.fail(`${property}: ${message}`),
    });
    this.cluster.start();
    this.#client = this.cluster.adminClient('person').client;
  }

  static async start(t: Test, timings?: TimingsName): Promise<ClusterFixture> {
    const fixture = new ClusterFixture(t, timings);
    await fixture.waitUntilStable();
    return fixture;
  }

  /** Waits until all components and nodes are ready and every lease has been renewed. */
  async waitUntilStable(): Promise<void> {
    await this.secondsUntil('the cluster is ready', () => this.cluster.isReady());
    await this.secondsUntil('all nodes are Ready', async () => (await this.notReadyNodes()).length === 0);
    await this.advanceSeconds(15);
  }

  async assertNodesStayReady(t: Test, seconds: number): Promise<void> {
    const notReadyNames = new Set<string>();
    for (let second = 0; second < seconds; second += 2) {
      for (const name of await this.notReadyNodes()) notReadyNames.add(name);
      await this.advanceSeconds(2);
    }
    t.strictSame([...notReadyNames], []);
  }

  advanceSeconds(seconds: number): Promise<boolean> {
    return this.simulation.run({ untilMs: this.simulation.nowMs + seconds * 1000 });
  }

  /** Resolves to the nodes that are not Ready. */
  async notReadyNodes(): Promise<string[]> {
    let items: Node[] | undefined;
    const listRequest = this.#client.for<Node>(nodeKind).list();
    listRequest.then((list) => {
      items = list.items;
    }, undefined);
    await this.simulation.run({
      untilMs: this.simulation.nowMs + 60_000,
      until: () => items !== undefined,
    });
    const isReady = ({ status }: Node) =>
      status?.conditions?.some((condition) => condition.type === 'Ready' && condition.status === 'True') ===
      true;
    return (await listRequest).items.filter((node) => !isReady(node)).map(({ metadata }) => metadata.name);
  }

  /** Advances virtual time until the condition holds, and returns the elapsed seconds. */
  async secondsUntil(description: string, condition: () => boolean | Promise<boolean>): Promise<number> {
    const startedAtMs = this.simulation.nowMs;
    while (this.simulation.nowMs < startedAtMs + 120_000) {
      if (await condition()) return (this.simulation.nowMs - startedAtMs) / 1000;
      await this.advanceSeconds(0.1);
    }
    throw new Error(`not within two minutes: ${description}`);
  }

  get activeManager(): string {
    return controllerManagers.find((name) => this.cluster.roleOf(name) === 'active') ?? '';
  }
}

const sharedFixture = await ClusterFixture.start(t);
t.beforeEach(() => sharedFixture.waitUntilStable());

t.test('a machine failure is detected within 7 s, and other nodes stay Ready', async (t) => {
  sharedFixture.cluster.crash('node-1');
  const seconds = await sharedFixture.secondsUntil(
    'node-1 is lost',
    async () => (await sharedFixture.notReadyNodes()).length > 0,
  );
  t.ok(seconds > 4 && seconds <= 7, `after ${seconds} s`);
  t.strictSame(await sharedFixture.notReadyNodes(), ['node-1']);
  sharedFixture.cluster.restart('node-1');
  const recoverySeconds = await sharedFixture.secondsUntil(
    'node-1 is back',
    async () => (await sharedFixture.notReadyNodes()).length === 0,
  );
  t.ok(recoverySeconds < 2, `back after ${recoverySeconds} s`);
});

t.test('a kubelet that restarts within 3 s does not make its node NotReady', async (t) => {
  for (let round = 0; round < 3; round += 1) {
    sharedFixture.cluster.crash('node-1');
    await sharedFixture.advanceSeconds(3);
    sharedFixture.cluster.restart('node-1');
    await sharedFixture.assertNodesStayReady(t, 10);
  }
});

t.test('a paused or partitioned node is detected after 30 to 55 s', async (t) => {
  const { simulation, cluster } = sharedFixture;
  const setPartitioned = (blocked: boolean) => {
    for (const otherHost of cluster.hosts()) {
      simulation.network.setFaults('node-2', otherHost, { blocked });
      simulation.network.setFaults(otherHost, 'node-2', { blocked });
    }
  };
  const faults: readonly (readonly [what: string, begin: () => void, end: () => void])[] = [
    ['paused', () => simulation.pause('node-2'), () => simulation.resume('node-2')],
    ['cut off', () => setPartitioned(true), () => setPartitioned(false)],
  ];
  for (const [description, injectFault, healFault] of faults) {
    injectFault();
    const seconds = await sharedFixture.secondsUntil(
      'node-2 is lost',
      async () => (await sharedFixture.notReadyNodes()).length > 0,
    );
    t.ok(seconds >= 30 && seconds <= 55, `${description}: after ${seconds} s`);
    t.strictSame(await sharedFixture.notReadyNodes(), ['node-2']);
    healFault();
    await sharedFixture.waitUntilStable();
  }
});

t.test('controller managers that were paused for 100 s mark no node NotReady', async (t) => {
  for (const name of controllerManagers) sharedFixture.simulation.pause(name);
  await sharedFixture.advanceSeconds(100);
  for (const name of controllerManagers) sharedFixture.simulation.resume(name);
  await sharedFixture.assertNodesStayReady(t, 50);
});

t.test('no node becomes NotReady after an etcd outage', async (t) => {
  sharedFixture.cluster.crash('etcd-raft-0');
  await sharedFixture.advanceSeconds(100);
  sharedFixture.cluster.restart('etcd-raft-0');
  await sharedFixture.secondsUntil('the cluster is ready again', () => sharedFixture.cluster.isReady());
  await sharedFixture.assertNodesStayReady(t, 50);
});

t.test('a crashed leader is replaced immediately, a paused leader within 20 s', async (t) => {
  const firstLeader = sharedFixture.activeManager;
  sharedFixture.cluster.crash(firstLeader);
  const hasNewLeader = () =>
    sharedFixture.activeManager !== '' && sharedFixture.activeManager !== firstLeader;
  const crashFailoverSeconds = await sharedFixture.secondsUntil('another instance leads', hasNewLeader);
  t.ok(crashFailoverSeconds < 1, `killed: after ${crashFailoverSeconds} s`);
  sharedFixture.cluster.restart(firstLeader);
  await sharedFixture.advanceSeconds(20);
  const secondLeader = sharedFixture.activeManager;
  sharedFixture.simulation.pause(secondLeader);
  const pauseFailoverSeconds = await sharedFixture.secondsUntil(
    'the standby leads',
    () => sharedFixture.cluster.roleOf(firstLeader) === 'active',
  );
  t.ok(pauseFailoverSeconds > 10 && pauseFailoverSeconds <= 20, `paused: after ${pauseFailoverSeconds} s`);
  sharedFixture.simulation.resume(secondLeader);
  await sharedFixture.advanceSeconds(5);
  t.not(sharedFixture.cluster.roleOf(secondLeader), 'active', 'the resumed leader steps down');
});

t.test("with Kubernetes' timings, an exited process is detected as late as a hung one", async (t) => {
  const upstreamTimingsFixture = await ClusterFixture.start(t, 'kubernetes');
  upstreamTimingsFixture.cluster.crash(upstreamTimingsFixture.activeManager);
  const takeoverSeconds = await upstreamTimingsFixture.secondsUntil(
    'the standby leads',
    () => upstreamTimingsFixture.activeManager !== '',
  );
  t.ok(takeoverSeconds >= 13 && takeoverSeconds <= 18, `the standby leads after ${takeoverSeconds} s`);
  await upstreamTimingsFixture.advanceSeconds(15);
  upstreamTimingsFixture.cluster.crash('node-1');
  await upstreamTimingsFixture.assertNodesStayReady(t, 28);
  await t.resolves(
    upstreamTimingsFixture.secondsUntil(
      'node-1 is lost',
      async () => (await upstreamTimingsFixture.notReadyNodes()).length > 0,
    ),
  );
});
