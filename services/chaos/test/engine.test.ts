// Tests the chaos engine in a simulated cluster. The process state 'down' means stopped, and 'asleep' means
// paused. A fault's hits count how often it has affected traffic.

import type { FaultRecord } from '@kubelab/chaos';
import t from 'tap';
import { SimulatedCluster } from './cluster.js';

const etcdMembers = ['etcd-raft-0', 'etcd-raft-1', 'etcd-raft-2'];
const componentNames = [...etcdMembers, 'apiserver-0', 'node-1', 'kube-proxy-1'];
const fromCommand = { origin: 'command' } as const;

async function withCluster(body: (cluster: SimulatedCluster) => Promise<void>, seed = 1): Promise<void> {
  const cluster = new SimulatedCluster(seed, componentNames);
  try {
    await cluster.run(async () => {
      await cluster.startAll();
      await body(cluster);
    });
  } finally {
    await cluster.stop();
  }
}

/** Whether all components run without any fault. */
function isHealthy(cluster: SimulatedCluster): boolean {
  return componentNames.every((name) => {
    const component = cluster.components.get(name);
    if (component === undefined || cluster.processStates.get(name) !== 'running') return false;
    const { links, faults } = component;
    return Object.keys(links.list()).length === 0 && faults.disk === undefined && faults.skewMs === 0;
  });
}

const stateOf = (cluster: SimulatedCluster, { id }: FaultRecord) => cluster.engine.find(id)?.state;

t.test('each kind of fault is in effect after inject() and is removed after heal()', async (t) => {
  await withCluster(async (cluster) => {
    const component = (name: string) => cluster.component(name);
    component('etcd-raft-1').role = 'leader';
    const cases: readonly (readonly [object, () => boolean])[] = [
      [
        { kind: 'partition', groups: [['leader'], ['etcd-raft']] },
        () => component('etcd-raft-1').links.faultFor('etcd-raft-0', 'x')?.blocked === true,
      ],
      [
        { kind: 'partition', groups: [['leader'], ['etcd-raft']], oneWay: true },
        () =>
          component('etcd-raft-1').links.faultFor('etcd-raft-0', 'x')?.blocked === true &&
          !component('etcd-raft-0').links.isFaulty('etcd-raft-1'),
      ],
      [
        { kind: 'link', from: 'apiserver', to: 'node-1', messages: ['watch pods'], delay: '2s' },
        () => component('apiserver-0').links.faultFor('node-1', 'watch pods ADDED')?.delayMs === 2_000,
      ],
      [
        { kind: 'link', from: 'etcd-raft-0', to: '*', bandwidth: '1KB/s', lossRate: 0.5 },
        () => component('etcd-raft-0').links.faultFor('apiserver-0', 'x')?.bandwidthBytesPerSecond === 1_000,
      ],
      [
        { kind: 'disk', target: 'leader', fsyncDelay: '1s' },
        () => component('etcd-raft-1').faults.disk?.fsyncDelayMs === 1_000,
      ],
      [
        { kind: 'disk', target: 'etcd-raft-0', full: true },
        () => component('etcd-raft-0').faults.disk?.full === true,
      ],
      [
        { kind: 'clock', target: 'etcd-raft', skew: '-10s' },
        () => etcdMembers.every((name) => component(name).faults.skewMs === -10_000),
      ],
      [{ kind: 'pause', target: 'node-1' }, () => cluster.processStates.get('node-1') === 'asleep'],
      [
        { kind: 'stop', target: 'node-1', wholeNode: true },
        () => cluster.processStates.get('kube-proxy-1') === 'down',
      ],
      [
        { kind: 'kill', target: 'node-1', wholeNode: true },
        () => cluster.processStates.get('node-1') === 'down',
      ],
    ];
    for (const [fault, isInEffect] of cases) {
      const record = await cluster.engine.inject(fault, fromCommand);
      t.equal(record.state, 'active', record.text);
      t.ok(isInEffect(), `${record.text}: in force`);
      t.strictSame(await cluster.engine.heal(record.id), { healed: [record.id], notHealed: [] });
      t.ok(isHealthy(cluster), `${record.text}: gone`);
      t.equal(stateOf(cluster, record), 'healed');
    }
  });
});

t.test('a kill fault heals once its target restarts; a podKill fault heals immediately', async (t) => {
  await withCluster(async (cluster) => {
    const killRecord = await cluster.engine.inject({ kind: 'kill', target: 'etcd-raft-0' }, fromCommand);
    t.equal(stateOf(cluster, killRecord), 'active');
    await cluster.waitUntil(() => stateOf(cluster, killRecord) === 'healed');
    t.ok(isHealthy(cluster));
    const podKillRecord = await cluster.engine.inject({ kind: 'podKill', name: 'web-0' }, fromCommand);
    t.match(podKillRecord, { state: 'healed', targets: ['default/web-0'] });
    t.strictSame(cluster.killedPods, ['default/web-0']);
    await t.rejects(cluster.engine.inject({ kind: 'podKill', name: 'absent' }, fromCommand), {
      code: 'notFound',
    });
    t.match(cluster.engine.list().at(-1), { state: 'failed', error: 'there is no such pod' });
  });
});

t.test('a fault expires after its duration without removing another fault on the same link', async (t) => {
  await withCluster(async (cluster) => {
    const { links } = cluster.component('etcd-raft-0');
    const linkFault = { kind: 'link', from: 'etcd-raft-0', to: 'etcd-raft-1' };
    const timedRecord = await cluster.engine.inject(
      { ...linkFault, delay: '1s', duration: '5s' },
      fromCommand,
    );
    const untimedRecord = await cluster.engine.inject({ ...linkFault, lossRate: 0.5 }, fromCommand);
    t.match(links.faultFor('etcd-raft-1', 'x'), { delayMs: 1_000, lossRate: 0.5 });
    await cluster.waitUntil(() => stateOf(cluster, timedRecord) === 'healed');
    const { injectedAtMs, healedAtMs = 0 } = cluster.engine.find(timedRecord.id) ?? timedRecord;
    t.ok(healedAtMs - injectedAtMs >= 5_000 && healedAtMs - injectedAtMs < 6_000);
    t.strictSame(links.list(), { 'etcd-raft-1': [{ blocked: false, lossRate: 0.5 }] });
    await cluster.engine.heal(untimedRecord.id);
    t.ok(isHealthy(cluster));
  });
});

t.test('a restarted component gets its faults again', async (t) => {
  await withCluster(async (cluster) => {
    const faults = [
      { kind: 'partition', groups: [['etcd-raft-0'], ['etcd-raft-1']] },
      { kind: 'disk', target: 'etcd-raft-0', fsyncDelay: '1s' },
    ];
    for (const fault of faults) await cluster.engine.inject(fault, fromCommand);
    cluster.crash('etcd-raft-0');
    await cluster.wait(8_000);
    t.match(
      cluster.engine.list()[0],
      { state: 'active', error: /etcd-raft-0: / },
      'the error names the member',
    );
    await cluster.startComponent('etcd-raft-0');
    await cluster.waitUntil(() => cluster.component('etcd-raft-0').links.isFaulty('etcd-raft-1'));
    await cluster.waitUntil(() => cluster.component('etcd-raft-0').faults.disk !== undefined);
    await cluster.waitUntil(() => cluster.engine.list().every(({ error }) => error === undefined));
    t.strictSame(await cluster.engine.heal(), { healed: ['f1', 'f2'], notHealed: [] });
    t.ok(isHealthy(cluster));
  });
});

t.test('a disk fault is active even if the component crashes before confirming it', async (t) => {
  await withCluster(async (cluster) => {
    const isDiskFull = () => cluster.component('etcd-raft-0').faults.disk?.full === true;
    const crashTask = (async () => {
      while (!isDiskFull()) await cluster.wait(0.1);
      cluster.crash('etcd-raft-0');
    })();
    const { state } = await cluster.engine.inject(
      { kind: 'disk', target: 'etcd-raft-0', full: true },
      fromCommand,
    );
    await crashTask;
    t.equal(state, 'active');
    t.notOk(cluster.components.has('etcd-raft-0'));
    await cluster.startComponent('etcd-raft-0');
    await cluster.waitUntil(isDiskFull);
    t.strictSame(await cluster.engine.heal(), { healed: ['f1'], notHealed: [] });
    t.ok(isHealthy(cluster));
  });
});

t.test('a restarted engine continues active faults, and ends those that expired meanwhile', async (t) => {
  for (const seed of [1, 2, 3]) {
    await withCluster(async (cluster) => {
      const linkFault = { kind: 'link', from: 'etcd-raft-0', to: 'etcd-raft-1', blocked: true };
      await cluster.engine.inject(linkFault, fromCommand);
      await cluster.engine.inject({ kind: 'pause', target: 'node-1', duration: '10s' }, fromCommand);
      cluster.crashEngine();
      cluster.crash('etcd-raft-0');
      await cluster.startComponent('etcd-raft-0');
      await cluster.wait(20_000);
      t.equal(cluster.processStates.get('node-1'), 'asleep');
      await cluster.startEngine();
      await cluster.waitUntil(() => cluster.processStates.get('node-1') === 'running');
      await cluster.waitUntil(() => cluster.component('etcd-raft-0').links.isFaulty('etcd-raft-1'));
      const nextRecord = await cluster.engine.inject(
        { kind: 'clock', target: 'node-1', skew: '1s' },
        fromCommand,
      );
      t.equal(nextRecord.id, 'f3', 'fault IDs continue after the restart');
      t.strictSame((await cluster.engine.heal()).notHealed, []);
      t.ok(isHealthy(cluster));
    }, seed);
  }
});

t.test('after a crash at any point of an injection, the restarted engine can heal everything', async (t) => {
  for (let crashAfterMs = 0; crashAfterMs <= 60; crashAfterMs += 3) {
    await withCluster(async (cluster) => {
      const groups = [['etcd-raft-0'], ['etcd-raft-1', 'etcd-raft-2']];
      cluster.engine.inject({ kind: 'partition', groups }, fromCommand).catch(() => undefined);
      await cluster.wait(crashAfterMs);
      cluster.crashEngine();
      await cluster.startEngine();
      await cluster.wait(5_000);
      await cluster.engine.heal();
      if (!isHealthy(cluster)) t.fail(`killed after ${crashAfterMs} ms: something stays broken`);
    }, crashAfterMs + 1);
  }
  t.pass('nothing stays broken, whenever the engine is killed');
});

t.test('heal() also removes untracked faults, and heal(id) reports an unreachable target', async (t) => {
  await withCluster(async (cluster) => {
    cluster.component('etcd-raft-0').links.set('etcd-raft-1', { blocked: true });
    cluster.component('node-1').faults.skewMs = 5;
    cluster.simulation.pause('kube-proxy-1');
    cluster.processStates.set('kube-proxy-1', 'asleep');
    const { healed, notHealed } = await cluster.engine.heal();
    t.strictSame(
      [...healed].sort(),
      ['etcd-raft-0', 'kube-proxy-1', 'node-1'],
      'the result names the healed components',
    );
    t.strictSame(notHealed, []);
    t.ok(isHealthy(cluster));
    t.strictSame(await cluster.engine.heal(), { healed: [], notHealed: [] });
    const { id } = await cluster.engine.inject({ kind: 'clock', target: 'node-1', skew: '1s' }, fromCommand);
    cluster.crash('node-1');
    const healResult = await cluster.engine.heal(id);
    t.strictSame(healResult.healed, []);
    t.match(healResult.notHealed, [{ id, why: /node-1/ }]);
    t.equal(cluster.engine.find(id)?.state, 'active', 'the fault stays active');
    await cluster.startComponent('node-1');
    await cluster.waitUntil(() => cluster.engine.find(id)?.state === 'healed');
  });
});

t.test('the chaos engine continues when it can save its state again', async (t) => {
  await withCluster(async (cluster) => {
    const clockFault = { kind: 'clock', target: 'node-1', skew: '1s' };
    await cluster.engine.inject(clockFault, fromCommand);
    cluster.engineFaults.disk = { full: true };
    await t.rejects(cluster.engine.heal(), { code: 'noSpace' });
    await cluster.wait(2_000);
    cluster.engineFaults.disk = undefined;
    t.strictSame((await cluster.engine.heal()).notHealed, []);
    t.ok(isHealthy(cluster));
    const secondRecord = await cluster.engine.inject(clockFault, fromCommand);
    t.equal(stateOf(cluster, secondRecord), 'active');
    t.equal(cluster.component('node-1').faults.skewMs, 1_000);
  });
});

t.test('a fault that cannot be injected fails, and leaves nothing behind', async (t) => {
  await withCluster(async (cluster) => {
    await t.rejects(cluster.engine.inject({ kind: 'dance' }, fromCommand), { code: 'invalidArgument' });
    await t.rejects(cluster.engine.inject({ kind: 'kill', target: 'leader' }, fromCommand), {
      code: 'unavailable',
    });
    t.strictSame(cluster.engine.list(), [], 'a refused fault is not recorded');
    cluster.crash('node-1');
    await t.rejects(cluster.engine.inject({ kind: 'clock', target: 'node-1', skew: '1h' }, fromCommand), {
      code: 'unavailable',
      message: /node-1/,
    });
    t.match(cluster.engine.list(), [{ state: 'failed', error: /node-1/ }]);
    await cluster.startComponent('node-1');
    await cluster.wait(5_000);
    t.ok(isHealthy(cluster));
  });
});

t.test('an expired certificate is renewed when its fault ends, even after an engine restart', async (t) => {
  await withCluster(async (cluster) => {
    const fault = { kind: 'certificate', target: 'node-1' };
    const untimedFault = await cluster.engine.inject(fault, fromCommand);
    t.equal(untimedFault.state, 'active');
    t.ok(cluster.expiredCertificates.has('node-1'));
    await cluster.wait(3_000);
    t.equal(stateOf(cluster, untimedFault), 'active', 'the fault stays active');
    t.strictSame(await cluster.engine.heal(untimedFault.id), { healed: [untimedFault.id], notHealed: [] });
    t.notOk(cluster.expiredCertificates.has('node-1'));
    t.ok(isHealthy(cluster));

    const timedFault = await cluster.engine.inject({ ...fault, duration: '2s' }, fromCommand);
    cluster.crashEngine();
    await cluster.wait(3_000);
    t.ok(cluster.expiredCertificates.has('node-1'), 'the certificate is not renewed');
    await cluster.startEngine();
    await cluster.waitUntil(() => stateOf(cluster, timedFault) === 'healed');
    t.ok(isHealthy(cluster));
  });
});

t.test('a certificate fault ends when the certificate is renewed outside the engine', async (t) => {
  await withCluster(async (cluster) => {
    const record = await cluster.engine.inject({ kind: 'certificate', target: 'node-1' }, fromCommand);
    cluster.expiredCertificates.delete('node-1');
    await cluster.startComponent('node-1');
    await cluster.waitUntil(() => stateOf(cluster, record) === 'healed');
    t.ok(isHealthy(cluster));
  });
});

const apiConflictFault = { kind: 'api', effect: 'fail', code: 409, user: 'ann' };
const podPartition = { kind: 'podPartition', from: 'db-0', to: 'app=db' };

t.test(
  'an API fault survives restarts, extends to a new apiserver, and keeps a total hit count',
  async (t) => {
    await withCluster(async (cluster) => {
      const record = await cluster.engine.inject({ ...apiConflictFault, duration: '1m' }, fromCommand);
      t.match(record, { state: 'active', hits: 0, targets: ['apiserver-0'] });
      const setHitsAndReadTotal = async (name: string, hits: number) => {
        await cluster.waitUntil(() => cluster.component(name).hits.has(record.id));
        cluster.component(name).hits.set(record.id, hits);
        await cluster.wait(2_000);
        return cluster.engine.find(record.id)?.hits;
      };
      t.equal(await setHitsAndReadTotal('apiserver-0', 2), 2);
      cluster.crash('apiserver-0');
      await cluster.startComponent('apiserver-0');
      t.equal(await setHitsAndReadTotal('apiserver-0', 3), 5, 'a restarted apiserver counts from 0');
      cluster.crashEngine();
      await cluster.startEngine();
      t.equal(await setHitsAndReadTotal('apiserver-0', 4), 6, 'a restarted engine counts nothing twice');
      await cluster.startComponent('apiserver-1');
      cluster.setComponentNames([...componentNames, 'apiserver-1']);
      t.equal(await setHitsAndReadTotal('apiserver-1', 1), 7);
      await cluster.waitUntil(() => stateOf(cluster, record) === 'healed');
      t.strictSame([...cluster.component('apiserver-0').hits, ...cluster.component('apiserver-1').hits], []);
    });
  },
);

t.test('a pod partition that a kube-proxy cannot enforce is rejected and undone', async (t) => {
  await withCluster(async (cluster) => {
    const { id } = await cluster.engine.inject(podPartition, fromCommand);
    const proxy = cluster.component('kube-proxy-1');
    proxy.shortfall = 'no nftables';
    await t.rejects(cluster.engine.inject(podPartition, fromCommand), /cannot be enforced: no nftables/);
    await cluster.engine.heal(id);
    t.equal(proxy.hits.size, 0);
    t.equal(cluster.engine.find(id)?.shortfall, 'no nftables', 'an earlier fault records the gap');
  });
});

t.test('healing a pod partition records its final hit count, even while a kube-proxy is down', async (t) => {
  await withCluster(async (cluster) => {
    const { engine } = cluster;
    await cluster.startComponent('kube-proxy-2');
    cluster.setComponentNames([...componentNames, 'kube-proxy-2']);
    await t.rejects(engine.inject({ ...podPartition, to: 'app in db' }, fromCommand), {
      message: /^fault\.to: /,
    });
    const { id, warnings } = await engine.inject(podPartition, fromCommand);
    t.strictSame(warnings, ['no pod matches']);
    await engine.inject({ kind: 'stop', target: 'kube-proxy-2' }, fromCommand);
    cluster.component('kube-proxy-1').hits.set(id, 9);
    t.strictSame(await engine.heal(id), { healed: [id], notHealed: [] });
    t.equal(engine.find(id)?.hits, 9);
    t.equal(cluster.component('kube-proxy-1').hits.size, 0);
    cluster.setComponentNames(etcdMembers);
    await t.rejects(engine.inject(podPartition, fromCommand), { message: /needs a kube-proxy/ });
  });
});
