// `WatchVerdict` checks that watches through each apiserver deliver the same events, and records how long a
// watch was interrupted (a gap).

import { statusErrors } from '@kubelab/api';
import type { ApiTransport } from '@kubelab/client';
import { LiveValue } from '@kubelab/wire';
import { createSimulation, type Simulation } from '@kubelab/world';
import t from 'tap';
import { GapLog } from '../src/report/gap-log.js';
import { WatchVerdict } from '../src/verdict/watch-verdict.js';

const encodeJsonLine = (value: unknown) => new TextEncoder().encode(`${JSON.stringify(value)}\n`);
const emptyListBody = encodeJsonLine({
  kind: 'ConfigMapList',
  metadata: { resourceVersion: '1' },
  items: [],
});
const bookmarkBytes = encodeJsonLine({
  type: 'BOOKMARK',
  object: { apiVersion: 'v1', kind: 'ConfigMap', metadata: { resourceVersion: '1' } },
});

/** A fake apiserver. While it is up, it sends ten bookmarks a second. Its watches end when it goes down. */
function fakeApiserver(simulation: Simulation, isUp: () => boolean): ApiTransport {
  const { timers } = simulation.world('chaos-0');
  const unavailableError = () => statusErrors.serviceUnavailable('it is away');
  async function* streamBookmarks(signal: AbortSignal | undefined) {
    while (isUp() && signal?.aborted !== true) {
      yield { bytes: bookmarkBytes, trace: undefined };
      await timers.sleep(100);
    }
  }
  return {
    request: async ({ method }) => {
      if (!isUp() || method !== 'GET') throw unavailableError();
      return { code: 200, headers: {}, body: emptyListBody };
    },
    stream: async ({ signal }) => {
      if (!isUp()) throw unavailableError();
      const events = streamBookmarks(signal);
      return { code: 200, headers: {}, cancel: () => undefined, [Symbol.asyncIterator]: () => events };
    },
    close: async () => undefined,
  };
}

t.test(
  'a watch gap lasts as long as clients get no events, not as long as one apiserver is down',
  async (t) => {
    const simulation = createSimulation({ seed: 1 });
    const isTimeBetween = (fromMs: number, toMs: number) =>
      simulation.nowMs >= fromMs && simulation.nowMs < toMs;
    const gaps = new GapLog();
    const verdict = new WatchVerdict({
      world: simulation.world('chaos-0'),
      namespace: 'verdict',
      gaps,
      // apiserver-0 is down for 7 s, but the shared transport fails over after half a second.
      transport: fakeApiserver(simulation, () => !isTimeBetween(2_000, 2_500)),
      apiservers: { 'apiserver-0': { host: 'apiserver-0', port: 1 } },
      connect: () => fakeApiserver(simulation, () => !isTimeBetween(2_000, 9_000)),
    });
    verdict.start();
    await simulation.run({ untilMs: 10_000 });
    const { watchName, fromMs, toMs } = gaps.longestGap(0, 10_000) ?? {
      watchName: 'nobody',
      fromMs: 0,
      toMs: 0,
    };
    t.equal(watchName, 'watch of all apiservers');
    t.ok(toMs - fromMs >= 500 && toMs - fromMs < 1_000, `${toMs - fromMs} ms`);
    t.notOk(gaps.hasOpenGap());
    const stopped = verdict.stop();
    await simulation.run({ untilMs: 11_000 });
    await stopped;
  },
);

t.test('watches are opened for an added apiserver and closed for a removed apiserver', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const addressesOf = (...hosts: string[]) =>
    Object.fromEntries(hosts.map((host) => [host, { host, port: 1 }]));
  const apiservers = new LiveValue(addressesOf('a'));
  const connectedHosts = new Set<string>();
  const verdict = new WatchVerdict({
    world: simulation.world('chaos-0'),
    namespace: 'verdict',
    gaps: new GapLog(),
    transport: fakeApiserver(simulation, () => true),
    apiservers,
    connect: ({ host }) => {
      connectedHosts.add(host);
      return {
        ...fakeApiserver(simulation, () => true),
        close: async () => void connectedHosts.delete(host),
      };
    },
  });
  verdict.start();
  await simulation.run({ untilMs: 1_000 });
  apiservers.set(addressesOf('b', 'c'));
  await simulation.run({ untilMs: 2_000 });
  t.strictSame([...connectedHosts], ['b', 'c']);
  // There is one watch that fails over between apiservers, and two watches for each apiserver.
  t.match(verdict.status(), { watches: 5, gaps: 0, backwards: 0 });
  const stopped = verdict.stop();
  await simulation.run({ untilMs: 3_000 });
  await stopped;
  t.strictSame([...connectedHosts], []);
});
