import { existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { propertiesOf, valueAt } from '@kubelab/world/helpers';
import t from 'tap';
import { root, type TestCluster, testCluster } from '../src/cluster.js';
import { untilPodsReady, waitTimeoutMs, writeClusterIpEcho } from '../src/echo.js';
import { requireEtcd } from '../src/etcd.js';
import { mustRun, run, until } from '../src/run.js';

/**
 * Tests `kubelab backup` and `kubelab restore`. The tests build on each other: the ConfigMap "kept" is in the
 * backup, and "lost" is created afterwards. reconfigure.long.test.ts covers a restore after the loss of two
 * disks.
 */
const cluster = testCluster({ port: 29_443 });
const newCluster = testCluster({ port: 29_643, nodes: 1 });
const kubectl = cluster.kubectl();
const waitOptions = { timeoutMs: waitTimeoutMs };
const timeout = 300_000;
const minimalFlags = ['--without', 'dashboard,chaos,dns'];
const dataPathOf = (name: string) => join(cluster.dataDirectory, name);
const backupPath = dataPathOf('lab.tar');
const snapshotPath = dataPathOf('snapshot.db');

t.teardown(() => Promise.all([cluster.remove(), newCluster.remove()]));

const podWithPvcs = `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: notes}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: disk}
spec: {storageClassName: disk, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: Pod
metadata: {name: notes}
spec:
  affinity: {nodeAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [{weight: 100, preference: {matchExpressions: [
    {key: kubernetes.io/hostname, operator: In, values: [node-2]}]}}]}}
  containers:
  - {name: notes, image: busybox, command: [sleep, '3600'], volumeMounts: [{name: a, mountPath: /a}, {name: b, mountPath: /b}]}
  volumes: [{name: a, persistentVolumeClaim: {claimName: notes}}, {name: b, persistentVolumeClaim: {claimName: disk}}]`;

/** Returns the host path of the file `note` in the first provisioned volume below `folder`. */
function fileInVolume({ dataDirectory }: TestCluster, folder = 'volumes'): string {
  const volumesFolder = join(dataDirectory, folder);
  return join(
    volumesFolder,
    readdirSync(volumesFolder).find((name) => name.startsWith('pvc-')) ?? 'none',
    'note',
  );
}

const untilPodReady = (target: TestCluster, pod: string) =>
  target.kubectl()('wait', '--for=condition=Ready', `pod/${pod}`, `--timeout=${waitTimeoutMs}ms`);

/**
 * Whether a pod's process is running. Each pod sleeps for a different duration, which identifies its process.
 */
const isSleepRunning = async (sleepSeconds: string) =>
  (await run('pgrep', ['-f', `^sleep ${sleepSeconds}$`])).code === 0;

async function getResourceVersion(configMap: string): Promise<number> {
  return Number((await kubectl.json('get', 'configmap', configMap)).at('metadata.resourceVersion'));
}

const hasConfigMap = async (name: string) =>
  (await kubectl('get', 'configmap', name, '--ignore-not-found')) !== '';

/**
 * Runs a shell block from the etcdctl section of docs/tasks/backup.md, with this cluster's folder and ports.
 */
function runGuideBlock(blockIndex: number): Promise<string> {
  const [, section = ''] = readFileSync(join(root, 'docs/tasks/backup.md'), 'utf8').split('## With etcdctl');
  const script = [...section.matchAll(/```sh\n(.*?)```/gs)][blockIndex]?.[1]
    ?.replaceAll('.kubelab/', './')
    .replaceAll(/:(64\d\d)/g, (_, port) => `:${Number(port) - 6443 + cluster.port}`)
    .replaceAll('up --detach', `up --detach --until-exit-of ${process.pid}`)
    .replaceAll('./kubelab', `node dist/kubelab.mjs --data ${cluster.dataDirectory}`)
    .replaceAll('node dist/', `${process.execPath} ${root}/dist/`);
  return mustRun('sh', ['-ec', script ?? 'false'], { cwd: cluster.dataDirectory, timeoutMs: timeout });
}

t.test(
  'backup succeeds, and restore changes nothing if the file is damaged or --yes is missing',
  { timeout },
  async (t) => {
    await requireEtcd();
    await cluster.up(...minimalFlags);
    await kubectl('apply', '-f', writeClusterIpEcho(cluster.dataDirectory));
    t.equal((await kubectl.result(['apply', '-f', '-'], podWithPvcs)).code, 0);
    await kubectl('run', 'early', '--image=busybox', '--', 'sleep', '36001');
    await kubectl('create', 'configmap', 'kept');
    await Promise.all([
      untilPodsReady(kubectl, 3),
      untilPodReady(cluster, 'notes'),
      untilPodReady(cluster, 'early'),
    ]);
    writeFileSync(fileInVolume(cluster), 'saved', { mode: 0o640 });
    writeFileSync(fileInVolume(cluster, 'volumes/disks'), 'on a disk');
    t.match(await cluster.kubelab('backup', backupPath), /^saved revision \d+ and 2 volumes/);
    t.equal(statSync(backupPath).mode & 0o777, 0o600);
    // The guide's first block saves an etcdctl snapshot. Its second block restores that snapshot.
    await runGuideBlock(0);
    writeFileSync(fileInVolume(cluster), 'changed');
    await kubectl('create', 'configmap', 'lost');

    for (const file of [backupPath, snapshotPath]) {
      writeFileSync(dataPathOf('cut'), readFileSync(file).subarray(0, -4_096));
      t.match(await cluster.kubelabResult('restore', dataPathOf('cut'), '--yes'), {
        code: 1,
        stderr: /cut is damaged/,
      });
    }
    t.match(await cluster.kubelabResult('restore', backupPath), {
      code: 1,
      stderr: /without a terminal; add --yes/,
    });
    t.ok(await hasConfigMap('lost'));
  },
);

t.test('watches, controllers and kubelets resynchronize after a restore', { timeout }, async (t) => {
  await kubectl('delete', 'pod', 'early', '--now');
  await kubectl('run', 'late', '--image=busybox', '--', 'sleep', '36002');
  const watch = kubectl.background('get', 'configmaps', '--watch', '-o', 'json');
  t.teardown(() => watch.stop());
  await untilPodReady(cluster, 'late');
  await until('the watch has begun', async () => watch.output().stdout.includes('"lost"'), waitOptions);
  const versionBeforeRestore = await getResourceVersion('lost');
  const podsBeforeRestore = await untilPodsReady(kubectl, 3);

  await cluster.kubelab('restore', backupPath, '--no-volumes', '--yes');
  t.notOk(await hasConfigMap('lost'));
  t.ok(
    (await getResourceVersion('kept')) > versionBeforeRestore,
    'resourceVersions grow, even for restored objects',
  );
  await until(
    'the watch expires',
    async () => /Expired|too old/.test(JSON.stringify(watch.output())),
    waitOptions,
  );
  await until(
    'the kubelets run only the restored pods',
    async () => (await isSleepRunning('36001')) && !(await isSleepRunning('36002')),
    waitOptions,
  );
  t.strictSame(await untilPodsReady(kubectl, 3), podsBeforeRestore, 'other pods keep running');
  t.equal(readFileSync(fileInVolume(cluster), 'utf8'), 'changed');
  await kubectl('scale', 'deployment', 'echo', '--replicas=1');
  await untilPodsReady(kubectl, 1);
  const incidents = (await cluster.kubelab('incidents')).split('\n').filter((line) => /^\d/.test(line));
  t.match(incidents.join('\n'), /^.* restores the backup of .*$/, 'the restore is the only incident');
});

t.test('concurrent restores are rejected, and a killed restore can be run again', { timeout }, async (t) => {
  const versionBeforeRestore = await getResourceVersion('kept');
  const firstRestore = cluster.kubelabInBackground('restore', backupPath, '--yes');
  t.teardown(() => firstRestore.stop());
  await until(
    'the old etcd members have stopped',
    async () => firstRestore.output().stderr.includes('replace the data'),
    {
      ...waitOptions,
      everyMs: 5,
    },
  );
  firstRestore.signal('SIGSTOP');
  t.match(await cluster.kubelabResult('restore', backupPath, '--yes'), { code: 1, stderr: /is in use by/ });
  await firstRestore.stop();
  await cluster.kubelab('restore', backupPath, '--yes');
  t.equal(readFileSync(fileInVolume(cluster), 'utf8'), 'saved');
  t.ok((await getResourceVersion('kept')) > versionBeforeRestore);
  await untilPodsReady(kubectl, 3);
  await cluster.untilReady();
});

t.test('a retained volume is saved, and only --force deletes it with its node', { timeout }, async (t) => {
  const volume = basename(dirname(fileInVolume(cluster)));
  const node = String((await kubectl.json('get', 'pod', 'notes')).at('spec.nodeName'));
  await kubectl('patch', 'pv', volume, '-p', '{"spec":{"persistentVolumeReclaimPolicy":"Retain"}}');
  await kubectl('delete', 'pod/notes', 'pod/early', 'pvc/notes', '--now');
  await kubectl('patch', 'pv', volume, '-p', '{"spec":{"claimRef":null}}');
  const externalPvManifest = `apiVersion: v1\nkind: PersistentVolume\nmetadata: {name: foreign}
spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], claimRef: {namespace: a, name: b},
  csi: {driver: other.example.com, volumeHandle: foreign}}`;
  await kubectl.result(['apply', '-f', '-'], externalPvManifest);
  t.match(await cluster.kubelabResult('backup', '--volumes', dataPathOf('second.tar')), {
    code: 1,
    stdout: /and 2 volumes/,
    stderr: /the PVC a\/b: its data is outside/,
  });
  const pinnedPvManifest = `apiVersion: v1\nkind: PersistentVolume\nmetadata: {name: pinned}
spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], local: {path: /mnt}, nodeAffinity: {required:
  {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [${node}]}]}]}}}`;
  await kubectl.result(['apply', '-f', '-'], pinnedPvManifest);
  const refusal = (await cluster.kubelabResult('remove', node)).stderr;
  for (const name of [volume, 'pinned']) t.match(refusal, name);
  await cluster.kubelab('remove', node, '--force');
  t.strictSame([fileInVolume(cluster), fileInVolume(cluster, 'volumes/disks')].map(existsSync), [
    false,
    true,
  ]);
});

t.test(
  'an etcdctl snapshot can be restored with the documented commands, or with `kubelab restore`',
  { timeout },
  async (t) => {
    await kubectl('create', 'configmap', 'lost');
    t.match(await runGuideBlock(1), /restored revision 1000000\d{3} for etcd-raft-2/);
    t.strictSame([await hasConfigMap('kept'), await hasConfigMap('lost')], [true, false]);
    await kubectl('create', 'configmap', 'lost');
    await cluster.kubelab('restore', snapshotPath, '--yes');
    t.strictSame([await hasConfigMap('kept'), await hasConfigMap('lost')], [true, false]);
    await cluster.down();
    const { stdout } = await cluster.kubelabResult('backup', dataPathOf('stopped.tar'));
    t.match(stdout, /^saved revision \d+ and [12] volume/, 'a stopped cluster is saved with its volumes');
  },
);

t.test(
  'a backup can be restored into a new cluster with other addresses and fewer components',
  { timeout },
  async (t) => {
    await newCluster.kubelab('restore', backupPath, '--yes');
    writeFileSync(
      dataPathOf('small.yaml'),
      '{members: 1, apiservers: 1, schedulers: 1, controllerManagers: 1}',
    );
    await newCluster.up('--config', dataPathOf('small.yaml'), '--without', 'dashboard,chaos,dns,history');
    const kubectl = newCluster.kubectl();
    await Promise.all([untilPodsReady(kubectl, 3), untilPodReady(newCluster, 'notes')]);
    t.equal(await kubectl('get', 'nodes', '-o', 'name'), 'node/node-1\n');
    const testFilePaths = [fileInVolume(newCluster), fileInVolume(newCluster, 'volumes/disks')];
    t.equal(await kubectl('exec', 'notes', '--', 'cat', ...testFilePaths), 'savedon a disk');
    t.equal(statSync(fileInVolume(newCluster)).mode & 0o777, 0o640);
    const { clusterIP, ports } = propertiesOf((await kubectl.json('get', 'service', 'echo')).at('spec'));
    await until(
      'the Service responds',
      async () => (await fetch(`http://${clusterIP}:${valueAt(ports, 0, 'port')}/`)).ok,
      waitOptions,
    );
  },
);

t.test('the commands that a failed `up` prints keep the objects and volumes', { timeout }, async (t) => {
  await newCluster.down();
  await cluster.up(...minimalFlags);
  const notePath = fileInVolume(cluster, 'volumes/disks');
  const removeAll = (...names: string[]) => {
    for (const name of names) rmSync(dataPathOf(name), { recursive: true });
  };
  const emptyAll = (...names: string[]) => {
    for (const name of names) writeFileSync(dataPathOf(name), '');
  };
  const damages = {
    'two-members': () => removeAll('etcd-raft-0', 'etcd-raft-2'),
    'small-files': () =>
      emptyAll('cluster.json', 'cluster.copy.json', 'pki/ca.crt', 'pki/ca.key', 'pki/sa.key'),
  };
  for (const [name, damage] of Object.entries(damages)) {
    const note = readFileSync(notePath, 'utf8');
    await kubectl('create', 'configmap', name);
    await cluster.down();
    damage();
    const { code, stderr } = await cluster.kubelabResult('up', '--detach');
    t.equal(code, 1);
    t.notMatch(stderr, 'wipe');
    const commands = stderr.match(/(backup|restore) [^']*rescued\.tar/g) ?? [];
    t.equal(commands.length, 2, stderr);
    for (const command of commands)
      await cluster.kubelab(...command.split(' ').slice(0, -1), dataPathOf(`${name}.tar`));
    await cluster.up(...minimalFlags);
    t.ok(await hasConfigMap(name), name);
    t.equal(readFileSync(notePath, 'utf8'), note);
  }
});
