// Tests how several injected network faults combine on a link, the path of one connection between two pods.

import assert from 'node:assert/strict';
import type { Pod } from '@kubelab/api';
import type { DesiredFault, PodLinkFault, PodNetworkFault } from '@kubelab/chaos';
import { silentTelemetry } from '@kubelab/telemetry';
import { createSimulation, type World } from '@kubelab/world';
import t from 'tap';
import { type Link, PodFaults } from '../src/index.js';

const addresses = { app: '10.64.1.2', db: '10.64.2.2', other: '10.64.2.3' };
const podRef = (name: string) => ({ namespace: 'default', name });
const appToDb = { from: podRef('app'), to: podRef('db') };
const packetBytes = 1_000;
const faultTemplates = [
  { kind: 'podPartition' },
  { kind: 'podDelay', delayMs: 5 },
  { kind: 'podDelay', delayMs: 200 },
  { kind: 'podLink', bandwidthBytesPerSecond: 100_000 },
  { kind: 'podLink', bandwidthBytesPerSecond: 20_000, delayMs: 30 },
  { kind: 'podLink', reset: true },
] as const;

function createPodFaults(world: World): PodFaults {
  const noop = (): undefined => undefined;
  const pods = Object.entries(addresses).map(
    ([name, ip]): Pod => ({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: podRef(name),
      status: { podIP: ip, podIPs: [{ ip }] },
    }),
  );
  const podSource = { start: noop, stop: noop, addHandlers: noop, list: () => pods, synced: true };
  return new PodFaults({
    world,
    telemetry: silentTelemetry(world, 'kube-proxy', 'kube-proxy-1'),
    nodeName: 'node-1',
    nodes: { get: noop, addHandlers: noop },
    createPodInformer: () => ({ ...podSource, whenSynced: async () => undefined }),
    watch: undefined,
  });
}

function openLinkToDb(faults: PodFaults, protocol: 'TCP' | 'UDP'): Link {
  const link = faults.openLink(() => ({
    client: { address: addresses.app, port: 1 },
    service: { address: '10.96.0.5', port: 80 },
    backend: { host: addresses.db, port: 80 },
    protocol,
  }));
  return link ?? assert.fail('there are no faults');
}

/**
 * A reference model that treats each fault as one hop of the path from app to db. Returns the arrival times
 * of two UDP datagrams, the delay of a TCP chunk, and whether TCP is reset.
 */
function expectedEffects(activeFaults: readonly DesiredFault<PodNetworkFault>[]): object {
  const faultsOnPath = activeFaults
    .map(({ fault }) => fault)
    .filter(({ from, to, oneWay }) => to.name === 'db' || (from.name === 'db' && !oneWay));
  if (faultsOnPath.some(({ kind }) => kind === 'podPartition'))
    return { datagramsMs: [], streamMs: Number.POSITIVE_INFINITY, resets: false };
  const linkFaults: readonly Omit<PodLinkFault, 'kind'>[] = faultsOnPath;
  const delayMs = linkFaults.reduce((sum, linkFault) => sum + (linkFault.delayMs ?? 0), 0);
  const transmitMs = linkFaults.map(({ bandwidthBytesPerSecond: rate }) =>
    rate ? (packetBytes * 1_000) / rate : 0,
  );
  const firstArrivalMs = transmitMs.reduce((sum, ms) => sum + ms, delayMs);
  const gapMs = Math.max(0, ...transmitMs);
  return {
    datagramsMs: [firstArrivalMs, firstArrivalMs + gapMs],
    streamMs: delayMs + gapMs,
    resets: linkFaults.some(({ reset }) => reset),
  };
}

t.test(
  'after any sequence of injections and heals, a link has the combined effect of the active faults',
  async (t) => {
    for (let seed = 1; seed <= 20; seed += 1) {
      const simulation = createSimulation({ seed });
      const world = simulation.world('node-1');
      const pick = <T>(items: readonly T[]): T => items[world.random.int(items.length)] ?? assert.fail();
      const faults = createPodFaults(world);
      const activeFaults: DesiredFault<PodNetworkFault>[] = [];
      const observed: object[] = [];
      const expected: object[] = [];
      for (let step = 0; step < 15; step += 1) {
        const podPair = pick([
          appToDb,
          { from: appToDb.to, to: appToDb.from },
          { ...appToDb, to: podRef('other') },
        ]);
        if (activeFaults.length > 1 + world.random.int(4))
          activeFaults.splice(world.random.int(activeFaults.length), 1);
        else
          activeFaults.push({
            id: `f${step}`,
            fault: { ...pick(faultTemplates), ...podPair, oneWay: pick([true, false]) },
          });
        await faults.set(activeFaults);
        const tcpLink = openLinkToDb(faults, 'TCP');
        const streamMs = Math.round(
          tcpLink.delayMs('toBackend') + tcpLink.scheduleChunk('toBackend', packetBytes)(),
        );
        const datagramsMs: number[] = [];
        const startMs = simulation.nowMs + 1_000;
        const recordArrival = (): void => void datagramsMs.push(Math.round(simulation.nowMs - startMs));
        const send = (): void =>
          void openLinkToDb(faults, 'UDP').forwardDatagram('toBackend', packetBytes, recordArrival);
        simulation.schedule(1_000, send);
        simulation.schedule(1_000, send);
        await simulation.run({ untilMs: startMs + 5_000 });
        observed.push({ datagramsMs, streamMs, resets: tcpLink.shouldReset('toBackend') });
        expected.push(expectedEffects(activeFaults));
      }
      t.strictSame(observed, expected, `seed ${seed}`);
    }
  },
);

t.test('after a fault is healed, queued data is delayed only by the remaining faults', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const faults = createPodFaults(simulation.world('node-1'));
  const bandwidthFault = await faults.add('f1', { kind: 'podLink', ...appToDb, bandwidthBytesPerSecond: 10 });
  await faults.add('f2', { kind: 'podDelay', ...appToDb, delayMs: 50 });
  const startMs = simulation.nowMs;
  const arrivalsMs: number[] = [];
  openLinkToDb(faults, 'UDP').forwardDatagram('toClient', packetBytes, () =>
    arrivalsMs.push(simulation.nowMs - startMs),
  );
  const getChunkDelayMs = openLinkToDb(faults, 'TCP').scheduleChunk('toBackend', packetBytes);
  t.equal(getChunkDelayMs(), 100_000);
  await bandwidthFault.heal();
  await simulation.run({ untilMs: startMs + 1_000 });
  t.strictSame([getChunkDelayMs(), arrivalsMs], [0, [50]]);
});
