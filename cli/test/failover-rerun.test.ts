// Tests the shortcuts that speed up failover tests: the cache shared by temporary clusters, early image
// loading, and a shorter wait for history-0.

import { execFileSync } from 'node:child_process';
import { chownSync, mkdirSync, writeFileSync } from 'node:fs';
import type { IncidentState } from '@kubelab/history/incidents';
import { ImageStore } from '@kubelab/registry';
import t from 'tap';
import { ImagePreparation } from '../src/features/failover/install/image-preparation.adapter.js';
import { ClusterCache } from '../src/features/failover/run/cluster-cache.js';
import { readSettledIncidents } from '../src/features/failover/run/history.js';
import { cacheSettings } from '../src/features/images/image-cache.adapter.js';
import { selfTestCacheFileOf } from '../src/features/machine/containers.js';
import { computeFingerprint } from '../src/features/machine/fingerprint.adapter.js';
import { readOutcomes, writeOutcomes } from '../src/features/machine/self-test-cache.js';
import { createHost } from './failover-applications.js';
import { withFakeSession } from './failover-session.js';

t.test('a new cluster reuses successful self-tests, and an unusable cache is only a warning', async (t) => {
  const baseHost = createHost(t, { 'supervisor/assets/a': '', 'services/kubelet/assets/a': '', file: '' });
  const parent = baseHost.resolvePath('.');
  const host = { ...baseHost, root: parent };
  const warnings: string[] = [];
  // A self-test starts a container with one OCI runtime. Its cached outcome is an error message, or '' for a
  // success.
  const listReusedSelfTests = async (directory = `${parent}/cache`) => {
    const dataDirectory = `${parent}/${host.world.random.id(8)}`;
    mkdirSync(`${dataDirectory}/proof`, { recursive: true });
    const cache = new ClusterCache({ host, parent, dataDirectory, progress: (text) => warnings.push(text) });
    await cache.open({ directory, bytesMax: 1 });
    const cacheFileArgs = [
      host.world.disk,
      selfTestCacheFileOf(dataDirectory).path,
      computeFingerprint(host, dataDirectory),
    ] as const;
    const cachedOutcomes = await readOutcomes(...cacheFileArgs);
    await writeOutcomes(...cacheFileArgs, new Map(Object.entries({ crun: 'failed', runc: '' })));
    await cache.saveSelfTests();
    await cache.close();
    return [...cachedOutcomes.keys()];
  };
  t.strictSame([await listReusedSelfTests(), await listReusedSelfTests()], [[], ['runc']]);
  writeFileSync(`${parent}/supervisor/assets/a`, 'an upgrade');
  t.strictSame([await listReusedSelfTests(), warnings], [[], []]);
  t.strictSame(await listReusedSelfTests(`${parent}/file/unwritable`), []);
  t.match(warnings.join(), /^warning: image cache: .*set KUBELAB_IMAGE_CACHE/);
});

t.test("root creates no cache in another user's directory when sudo keeps the environment", async (t) => {
  const host = createHost(t, { file: '' });
  const HOME = host.resolvePath('.');
  const userId = process.getuid?.() || 1000;
  chownSync(HOME, userId, -1);
  const directoryFor = (uid: number, XDG_CACHE_HOME: string): string | undefined =>
    cacheSettings({ ...host, uid, env: { HOME, XDG_CACHE_HOME } })?.directory;
  for (const path of ['', HOME, `${HOME}/new/cache`]) t.equal(directoryFor(0, path), undefined);
  t.equal(directoryFor(userId, HOME), `${HOME}/kubelab/images`);
  t.equal(directoryFor(userId, '/missing/cache'), '/missing/cache/kubelab/images');
});

t.test('image archives are loaded before the cluster exists', async (t) => {
  const manifest = JSON.stringify([{ Config: 'config.json', Layers: [] }]);
  const host = createHost(t, { 'manifest.json': manifest, 'config.json': '{}' });
  execFileSync('tar', ['cf', 'saved.tar', 'manifest.json', 'config.json'], { cwd: host.resolvePath('.') });
  const session = await withFakeSession({ objects: [] }, async (opened) => opened);
  const images = [{ path: host.resolvePath('saved.tar'), name: 'shop:1' }];
  const test = { ...session.test, client: undefined, images };
  await new ImagePreparation({ ...session, host, test, dataDirectory: host.resolvePath('data') }).start();
  t.ok(await new ImageStore(host.world, host.resolvePath('data/images')).find('docker.io/library/shop:1'));
});

t.test('the report waits for history-0 only while records may be missing', async (t) => {
  // Records can take up to 2 s to reach history-0.
  const measureWaitMs = (faultAgeMs: number, ...states: IncidentState[]) =>
    withFakeSession({ objects: [] }, async (session) => {
      const { clock } = session.host.world;
      const toMs = clock.nowMs();
      const readIncidents = async () => ({
        incidents: states.map((state) => ({ state })),
        atMs: clock.nowMs(),
      });
      const { atMs } = await readSettledIncidents(
        session,
        { toMs, faults: [{ toMs: toMs - faultAgeMs }] },
        readIncidents,
      );
      return Math.round((atMs - toMs) / 100) * 100;
    });
  t.equal(await measureWaitMs(5_000, 'resolved'), 0);
  t.equal(await measureWaitMs(500, 'resolved'), 1_500);
  t.equal(await measureWaitMs(5_000, 'resolved', 'recovered'), 2_000);
  t.equal(await measureWaitMs(5_000), 2_000);
});
