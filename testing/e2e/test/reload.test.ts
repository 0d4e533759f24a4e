// Tests the parts of the Compose service `reload` that need no Docker.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import t from 'tap';
import { root } from '../src/cluster.js';
import { readExperiments } from '../src/reload-experiments.js';

const { restartOutdated } = await import(
  pathToFileURL(join(root, 'scripts/build/reload/rolling-restart.mjs')).href
);

/** A cluster whose etcd members have a new build. */
function mockCluster({ becomesReady }: { becomesReady: boolean }) {
  let nowMs = 2_000;
  let unprovenName = '';
  const restarted: string[] = [];
  const running = { kind: 'etcd-raft', ready: true, startTime: new Date(0).toISOString() };
  const components = [
    { ...running, name: 'leader', role: 'leader' },
    { ...running, name: 'follower', role: 'follower' },
    { ...running, name: 'paused', state: 'paused', ready: false, startTime: undefined },
    { ...running, name: 'unchanged', kind: 'scheduler' },
  ];
  const afterRestart = { ready: becomesReady, startTime: new Date(nowMs).toISOString() };
  return {
    restarted,
    unproven: { read: () => unprovenName, write: (name: string) => (unprovenName = name) },
    builtAtMs: (kind: string) => (kind === 'etcd-raft' ? 1_000 : undefined),
    listComponents: () =>
      components.map((status) => (restarted.includes(status.name) ? { ...status, ...afterRestart } : status)),
    restart: (name: string) => restarted.push(name),
    print: () => undefined,
    nowMs: () => nowMs,
    sleep: async (ms: number) => (nowMs += ms),
  };
}

t.test('running instances with a new build restart once, the leader last', async (t) => {
  const cluster = mockCluster({ becomesReady: true });
  await restartOutdated(cluster);
  await restartOutdated(cluster);
  t.strictSame(cluster.restarted, ['follower', 'leader']);
});

t.test(
  'a build that does not become ready reaches only one instance, also if it is reloaded again',
  async (t) => {
    const cluster = mockCluster({ becomesReady: false });
    await t.rejects(restartOutdated(cluster), /follower does not become ready/);
    await t.rejects(restartOutdated(cluster), /follower does not become ready/);
    t.strictSame(cluster.restarted, ['follower']);
  },
);

t.test("each of the guide's edits matches its source once", async (t) => {
  for (const { file, before } of Object.values(readExperiments()))
    t.equal(readFileSync(join(root, file), 'utf8').split(before).length, 2, file);
});
