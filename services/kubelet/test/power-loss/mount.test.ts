// Own process: it runs itself again in a mount namespace.

import { execFileSync, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { fileURLToPath } from 'node:url';
import type { PersistentVolume, Pod } from '@kubelab/api';
import { diskDriver } from '@kubelab/api/machine-disks';
import { createRealWorld } from '@kubelab/world';
import type { Test } from 'tap';
import { stopAllPods } from '../../src/cleanup.js';
import { NodeVolumes } from '../../src/power-loss/node-volumes.js';
import { readMountedVolumes, stopVolumeServers } from '../../src/power-loss/records.js';
import { ModelFile, seededIntegers } from './model.js';

if (!process.argv.includes('--inside')) {
  const flags = process.getuid?.() === 0 ? '-m' : '-rm';
  if (spawnSync('unshare', [flags, 'sh', '-c', 'test -c /dev/fuse && : <>/dev/fuse']).status === 0) {
    const args = [flags, process.execPath, fileURLToPath(import.meta.url), '--inside'];
    process.exit(spawnSync('unshare', args, { stdio: 'inherit' }).status ?? 1);
  }
  (await import('@kubelab/world/needs')).skipFileIf('needs /dev/fuse, and root or user namespaces');
}

const { default: t } = await import('tap');
const world = createRealWorld({ host: 'test' });
const podNamed = (name: string): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { namespace: 'default', name, uid: name },
});
const diskWith = (powerLoss: string): PersistentVolume => ({
  apiVersion: 'v1',
  kind: 'PersistentVolume',
  metadata: { name: 'pv' },
  spec: { csi: { driver: diskDriver, volumeHandle: 'pv', volumeAttributes: { powerLoss } } },
});
const shell = (cwd: string, script: string): string =>
  execFileSync('sh', ['-ec', script], { cwd, encoding: 'utf8' });

/** Mounts a disk for the pod `a`. `data` is the disk's own folder. */
async function mountDisk(t: Test, powerLoss = 'true') {
  const dataDirectory = fs.mkdtempSync(`${tmpdir()}/kubelab-power-loss-`);
  t.teardown(async () => {
    await stopVolumeServers(world, dataDirectory);
    fs.rmSync(dataDirectory, { recursive: true });
  });
  shell(dataDirectory, 'mkdir data pods; ln -s data device; ln -s "$PWD/device" target');
  const restart = () =>
    NodeVolumes.open({
      world,
      dataDirectory,
      hasNamespaceRuntime: true,
      hasRunningContainers: async () => true,
    });
  const volumes = await restart();
  const setUp = (pod: string) => volumes.setUp(podNamed(pod), diskWith(powerLoss), `${dataDirectory}/target`);
  const mount = await setUp('a');
  const processes = (await readMountedVolumes(world, dataDirectory))[0]?.server?.processes ?? [];
  const isGone = async (): Promise<boolean> =>
    !(await Promise.all(processes.map((member) => world.processes.isAlive(member)))).includes(true) &&
    !fs.readFileSync('/proc/self/mountinfo', 'utf8').includes(mount);
  return { dataDirectory, data: `${dataDirectory}/data`, volumes, mount, processes, setUp, restart, isGone };
}

/** Changes, renames and links one file at random, and returns its last name. */
function changeRandomly(mount: string, seed: number, model: ModelFile): string {
  const below = seededIntegers(seed);
  const { O_RDWR, O_CREAT, O_SYNC, O_DSYNC } = fs.constants;
  let name = `seed-${seed}`;
  for (let step = 1; step <= 20; step += 1) {
    const syncFlag = [O_SYNC, O_DSYNC][below(20)] ?? 0;
    const file = fs.openSync(`${mount}/${name}`, O_RDWR | O_CREAT | syncFlag);
    const offset = below(2) === 0 ? model.current.length : below(20_000);
    const choice = below(12);
    if (choice < 7) {
      const bytes = Buffer.alloc(1 + below(9_000), step);
      fs.writeSync(file, bytes, 0, bytes.length, offset);
      model.write(offset, bytes);
      if (syncFlag !== 0) model.sync();
    } else if (choice < 9) {
      fs.ftruncateSync(file, offset);
      model.resize(offset);
    } else if (choice === 9) {
      (below(2) === 0 ? fs.fsyncSync : fs.fdatasyncSync)(file);
      model.sync();
    } else {
      (choice === 10 ? fs.renameSync : fs.linkSync)(`${mount}/${name}`, `${mount}/${name}+`);
      if (choice === 11 && below(2) === 0) fs.unlinkSync(`${mount}/${name}+`);
      else name += '+';
    }
    fs.closeSync(file);
  }
  return name;
}

t.test('a power loss leaves what the model predicts, also after a kubelet restart', async (t) => {
  const { mount, data, restart, isGone } = await mountDisk(t);
  const models = Array.from({ length: 20 }, () => new ModelFile());
  const files = models.map((model, seed) => ({ model, name: changeRandomly(mount, seed, model) }));
  const mismatches = (folder: string, state: 'current' | 'durable'): string[] =>
    files.flatMap(({ name, model }) =>
      fs.readFileSync(`${folder}/${name}`).equals(model[state]) ? [] : name,
    );
  t.strictSame(mismatches(mount, 'current'), []);
  shell(mount, 'sync .');
  const droppedBytes = models.reduce((sum, model) => sum + model.unsyncedBytes, 0);
  t.match(await (await restart()).cutPower(), [{ name: 'pv', droppedBytes }]);
  t.strictSame(mismatches(data, 'durable'), []);
  t.ok(await isGone());
});

t.test('a rename without a directory fsync is lost, and the replaced file is back', async (t) => {
  const { mount, data, volumes } = await mountDisk(t);
  shell(mount, 'mkdir d; echo old >d/state; chmod 640 d/state; touch -d @1000000000 d/state; sync d/state d');
  shell(mount, 'echo newer >tmp; sync tmp; mv tmp d/state; echo lost >>d/state');
  t.equal(shell(mount, 'ls . d; cat d/state'), '.:\nd\n\nd:\nstate\nnewer\nlost\n');
  t.match(await volumes.cutPower(), [{ droppedBytes: 'newer\nlost\n'.length }]);
  t.equal(shell(data, 'cat d/state tmp; stat -c "%a %Y" d/state'), 'old\nnewer\n640 1000000000\n');
});

t.test('a rename is kept after a sync, and if the file has unsynced writes', async (t) => {
  for (const [script, expected] of [
    ['sync tmp; mv tmp state; sync .', 'new\n'],
    ['sync tmp; mv tmp state; sync -f .', 'new\n'],
    ['mv tmp state', ''],
  ] as const) {
    const { mount, data, volumes } = await mountDisk(t);
    shell(mount, `echo old >state; sync state .; echo new >tmp; ${script}`);
    await volumes.cutPower();
    t.equal(shell(data, 'ls; cat state'), `state\n${expected}`, script);
  }
});

t.test('syncfs makes all files durable, each time', async (t) => {
  const { mount, data, volumes, setUp } = await mountDisk(t);
  shell(mount, 'for n in 1 2 3; do echo $n >>a; echo $n >b; sync -f .; done; sleep 1; echo lost >>a');
  const [{ lastSyncAgeMs = 0 } = {}] = await volumes.cutPower();
  t.ok(lastSyncAgeMs > 0, 'the last sync is reported');
  t.equal(shell(data, 'cat a b'), '1\n2\n3\n3\n');
  await t.rejects(setUp('a'), /powered off/);
  t.strictSame(volumes.restorePower(), ['a']);
  t.equal(shell(await setUp('a'), 'ls -A'), 'a\nb\n');
});

t.test('mapped pages survive only after msync', async (t) => {
  if (spawnSync('python3', ['-c', 'import mmap']).status !== 0) {
    return void t.pass(t.name, { skip: 'needs python3 (sudo apt install python3)' });
  }
  const { mount, data, volumes } = await mountDisk(t);
  const program = `import mmap; m = mmap.mmap(0, 4); m[:] = b'kept'; m.flush(); m[:] = b'lost'`;
  t.equal(shell(mount, `fallocate -l 4 a; python3 -c "${program}" <>a; cat a`), 'lost');
  await volumes.cutPower();
  t.equal(shell(data, 'cat a'), 'kept');
});

t.test('programs see the same file system as in an ordinary folder', async (t) => {
  const { mount, dataDirectory } = await mountDisk(t);
  const script = `
    mkdir -p d/e many; chmod 2770 d; mkdir d/inherits; echo one >d/e/f; mv d moved; ln moved/e/f hard
    ln -s moved/e/f soft; mkfifo pipe; echo two >>soft; rm -r moved/e; echo x >"$(printf 'caf\\351')"
    exec 3<>gone; rm gone; echo open >&3; cat /proc/self/fd/3 hard
    touch -d @1000000000.5 hard; stat -c %y hard; cp /bin/true .; ./true; mv -n true hard 2>&1 || :
    flock hard flock -n hard true || echo locked; rmdir moved 2>&1 || :
    (cd many; seq 200 | xargs touch; ls | wc -l); rm -r many
    find . -mindepth 1 -printf '%p %y %m %n %U %G %l\\n' | sort`;
  t.equal(shell(mount, script), shell(fs.mkdtempSync(`${dataDirectory}/plain-`), script));
  const folder = fs.openSync(mount, 'r');
  const server = createServer().listen(`/proc/self/fd/${folder}/socket`);
  await once(server, 'listening');
  t.ok(fs.statSync(`${mount}/socket`).isSocket());
  server.close();
  fs.closeSync(folder);
});

t.test('pods share a mount, and the last one unmounts it without loss', async (t) => {
  const { mount, data, volumes, setUp, isGone } = await mountDisk(t);
  t.equal(await setUp('b'), mount);
  await volumes.tearDown('default/a');
  shell(mount, 'echo kept >a');
  await volumes.tearDown('default/b');
  t.ok(await isGone());
  t.strictSame(await volumes.cutPower(), []);
  t.equal(shell(data, 'cat a'), 'kept\n');
});

t.test('a killed server leaves no mount or process, loses nothing, and is replaced', async (t) => {
  const { mount, volumes, processes, setUp, isGone } = await mountDisk(t);
  await setUp('b');
  shell(mount, `echo kept >a; kill -9 ${processes[0]?.pid}`);
  while (!(await isGone())) await world.timers.sleep(10);
  t.equal(shell(await setUp('a'), 'cat a'), 'kept\n');
  t.strictSame([await volumes.areIntact('a'), await volumes.areIntact('b')], [true, false]);
});

t.test('the cleanup after a killed kubelet leaves no mount or process', async (t) => {
  const { mount, data, dataDirectory, isGone } = await mountDisk(t);
  shell(mount, 'echo kept >a');
  await stopAllPods(world, { dataDirectory });
  t.ok(await isGone());
  t.equal(shell(data, 'cat a'), 'kept\n');
});

t.test('a node does not undo writes on a disk that another node has used since', async (t) => {
  const { mount, data, dataDirectory, volumes } = await mountDisk(t);
  shell(mount, 'echo old >a');
  shell(dataDirectory, 'rm device; echo new >data/a');
  t.throws(() => fs.writeFileSync(`${mount}/a`, ''), { code: 'EIO' });
  shell(dataDirectory, 'ln -s data device');
  t.match(await volumes.cutPower(), [{ droppedBytes: null, reason: /detached/ }]);
  t.equal(shell(data, 'cat a'), 'new\n');
});

t.test('an untracked volume is an ordinary folder, and its report names the remedy', async (t) => {
  const ordinary = await mountDisk(t, 'false');
  t.equal(ordinary.mount, `${ordinary.dataDirectory}/target`);
  t.match(await ordinary.volumes.cutPower(), [{ droppedBytes: null, reason: /powerLoss: "true"/ }]);
  shell('/', 'mount --bind /dev/null /dev/fuse');
  const withoutFuse = await mountDisk(t);
  shell('/', 'umount /dev/fuse');
  t.equal(withoutFuse.mount, `${withoutFuse.dataDirectory}/target`);
  t.match(await withoutFuse.volumes.cutPower(), [{ droppedBytes: null, reason: /access to \/dev\/fuse/ }]);
});
