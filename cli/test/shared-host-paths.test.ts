import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { components, readCluster, writeCluster } from '@kubelab/supervisor/cluster';
import { silentTelemetry } from '@kubelab/telemetry';
import type { WireContext } from '@kubelab/wire';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { chooseSharedHostPaths } from '../src/features/lifecycle/shared-host-paths.js';
import { simulatedHost } from './simulated-host.js';

const fixture = fileURLToPath(
  new URL('../../../testing/e2e/fixtures/90b82c918/data.tar.gz', import.meta.url),
);

t.test('an older cluster keeps sharing only the paths of the machine that it uses', async (t) => {
  const staticPod = `{apiVersion: v1, kind: Pod, metadata: {name: a},
    spec: {volumes: [{hostPath: {path: /tmp/kubelab-fixture/static}}]}}`;
  const dataDirectory = t.testdir({
    'node-1': { manifests: { 'a.yaml': staticPod, 'b.yaml': '{', old: {} } },
  });
  execFileSync('tar', ['xzf', fixture, '--no-same-owner', '-C', dataDirectory]);
  const paths = ['archive', 'notes', 'site', 'static'].map((name) => `/tmp/kubelab-fixture/${name}`);
  const realWorld = createRealWorld({ host: 'shared-host-paths-test' });
  const exists = async (path: string) =>
    path.startsWith('/tmp/kubelab-fixture/') ? paths.includes(path) : realWorld.disk.exists(path);
  const world = { ...realWorld, disk: Object.assign(Object.create(realWorld.disk), { exists }) };
  const notes: string[] = [];
  const baseHost = simulatedHost({ world, telemetry: silentTelemetry(world, 'test', 'test') } as WireContext);
  const host = {
    ...baseHost,
    terminal: { ...baseHost.terminal, progress: (line: string) => void notes.push(line) },
  };

  const oldCluster = await readCluster(world, dataDirectory);
  if (oldCluster === undefined) throw new Error('the fixture has no cluster');
  // Another command may write the file before the first start.
  await writeCluster(world, oldCluster);
  const sharedHostPaths = await chooseSharedHostPaths(host, await readCluster(world, dataDirectory));
  t.strictSame(sharedHostPaths, paths);

  await writeCluster(world, { ...oldCluster, sharedHostPaths });
  const cluster = (await readCluster(world, dataDirectory)) ?? oldCluster;
  t.strictSame(await chooseSharedHostPaths(host, cluster), paths);
  t.equal(notes.length, 1, 'only the first start searches');
  t.match(notes[0], '"/tmp/kubelab-fixture/notes"');
  t.match(
    components(cluster)
      .find(({ kind }) => kind === 'kubelet')
      ?.args.join(),
    '/tmp/kubelab-fixture/site',
  );
});
