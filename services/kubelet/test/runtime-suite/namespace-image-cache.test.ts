// Tests the cache of unpacked image layers that the namespace runtime reuses across image stores.

import { execFileSync } from 'node:child_process';
import {
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { ImageStore, loadImages, openCache } from '@kubelab/registry';
import { digestOf } from '@kubelab/registry/mock';
import t, { type Test } from 'tap';
import { findNamespaceRuntimeProblems } from '../../src/runtime/namespace/host/preflight.js';
import { copyTools } from '../../src/runtime/namespace/host/tools.js';
import { NamespaceImages } from '../../src/runtime/namespace/image/images.js';
import { scriptContainer, TestNode, TestPod, world } from './harness.js';
import { tarArchive } from './tar-archive.js';

const missingPrerequisites = await findNamespaceRuntimeProblems(world);
/** Tar entry type 1 is a hard link, and type 2 is a symlink. */
const baseLayer = tarArchive([
  { name: 'large', text: 'x'.repeat(1_100_000) },
  { name: 'data/owned', text: 'a', pax: { uid: '70', 'SCHILY.xattr.user.a': 'b' } },
  { name: 'hard-link', type: '1', target: 'large' },
  { name: 'data/link', type: '2', target: '/large' },
  { name: 'deleted' },
]);
const topLayer = (text: string): Buffer => tarArchive([{ name: 'app', text }, { name: '.wh.deleted' }]);

async function setUp(t: Test, cacheParent: string) {
  const workDirectory = mkdtempSync(join(tmpdir(), 'kubelab-stores-'));
  const directory = mkdtempSync(join(cacheParent, 'kubelab-cache-'));
  t.teardown(() => Promise.all([workDirectory, directory].map(world.disk.remove)));
  const toolsDirectory = await copyTools(world, workDirectory);
  const path = join(workDirectory, 'image.tar');
  /** Writes the image archive with a fixed modification time, so that only its contents reveal a change. */
  const writeArchive = (layers: readonly Buffer[], diffIds = layers.map(digestOf)): void => {
    const files = layers.map((layer, index) => ({ name: `${index}.tar`, text: layer.toString('latin1') }));
    const manifest = [{ Config: 'config.json', Layers: files.map(({ name }) => name) }];
    const config = { name: 'config.json', text: JSON.stringify({ rootfs: { diff_ids: diffIds } }) };
    writeFileSync(
      path,
      tarArchive([...files, config, { name: 'manifest.json', text: JSON.stringify(manifest) }]),
    );
    utimesSync(path, 1, 1);
  };
  /** Loads and unpacks the archive in a new image store that uses the shared cache. */
  const loadImage = async (afterLoad?: (store: ImageStore) => void) => {
    const cache = await openCache(world.disk, { directory, bytesMax: 1e8 }, world.disk.remove);
    const imageStore = mkdtempSync(join(workDirectory, 'store-'));
    const store = new ImageStore(world, imageStore);
    await store.bindCache(cache.binding);
    const commonOptions = { world, architecture: 'amd64', nodePath: process.execPath, registries: undefined };
    await loadImages({ ...commonOptions, store, path, name: 'app' });
    afterLoad?.(store);
    const image = new NamespaceImages({
      ...commonOptions,
      imageStore,
      imageDirectory: workDirectory,
      toolsDirectory,
    }).findLocal('app');
    await Promise.allSettled([image]);
    return { warning: await cache.close(), root: (await image)?.rootfs ?? '' };
  };
  writeArchive([baseLayer, topLayer('one')]);
  return { writeArchive, loadImage, unpackedDirectory: join(directory, 'layers-1/unpacked') };
}

function testWithCache(
  name: string,
  body: (t: Test, fixture: Awaited<ReturnType<typeof setUp>>) => Promise<void>,
  cacheParent = tmpdir(),
): void {
  t.test(name, async (t) => {
    if (missingPrerequisites.length > 0) t.pass(t.name, { skip: `needs ${missingPrerequisites.join('; ')}` });
    else await body(t, await setUp(t, cacheParent));
  });
}

/** Deletes the blob of the base layer, so that the layer can only come from the cache. */
const removeBaseBlob = (store: ImageStore): void => rmSync(store.blobPath(digestOf(baseLayer)));
/**
 * Returns the text of /app, the uid of /data/owned (70 in `baseLayer`), and whether the file that `topLayer`
 * deletes exists.
 */
const inspectRootfs = (root: string) => [
  readFileSync(`${root}/app`, 'utf8'),
  statSync(`${root}/data/owned`).uid,
  existsSync(`${root}/deleted`),
];

for (const cacheParent of [tmpdir(), '/dev/shm']) {
  testWithCache(
    `a cache in ${cacheParent} spares unchanged layers, and never hides a changed one`,
    async (t, { writeArchive, loadImage, unpackedDirectory }) => {
      await loadImage();
      const reloadedImage = await loadImage(removeBaseBlob);
      writeArchive([baseLayer, topLayer('two')]);
      const changedImage = await loadImage(removeBaseBlob);
      t.strictSame([reloadedImage.warning, changedImage.warning], [undefined, undefined]);
      writeArchive([baseLayer, topLayer('six')], [baseLayer, topLayer('one')].map(digestOf));
      await t.rejects(loadImage(), /does not match the image configuration/);
      rmSync(unpackedDirectory, { recursive: true });
      t.strictSame(
        inspectRootfs(reloadedImage.root),
        ['one', 70, false],
        'a cache eviction does not affect the image store',
      );
      t.strictSame(inspectRootfs(changedImage.root), ['two', 70, false]);
    },
    cacheParent,
  );
}

testWithCache(
  'a tree that a process has modified, or that CI has restored badly, is replaced',
  async (t, { loadImage, unpackedDirectory }) => {
    await loadImage();
    const tamperScripts = {
      content: 'printf owe >app; touch -r large app',
      owner: 'chown 0 data/owned',
      mode: 'chmod u+s app',
      whiteout: 'touch -r . ../time; touch deleted; touch -r ../time .',
      attribute:
        'touch -r data ../time; cp -p data/owned ../copy; mv ../copy data/owned; touch -r ../time data',
      record: ': >../tree.json',
    };
    for (const [name, tamperScript] of Object.entries(tamperScripts)) {
      const cacheEntry = readdirSync(unpackedDirectory).find((key) =>
        existsSync(`${unpackedDirectory}/${key}/rootfs/app`),
      );
      execFileSync('sh', ['-ec', tamperScript], { cwd: `${unpackedDirectory}/${cacheEntry}/rootfs` });
      const { root, warning } = await loadImage();
      t.match(warning, /discarded: its files, owners or attributes have changed/, name);
      t.strictSame(inspectRootfs(root), ['one', 70, false]);
    }
    t.equal((await loadImage(removeBaseBlob)).warning, undefined);
  },
);

testWithCache(
  'stored blobs are verified, also those of earlier releases, which have no checksum',
  async (t, { writeArchive, loadImage }) => {
    const corruptBaseLayer = (store: ImageStore) =>
      writeFileSync(store.blobPath(digestOf(baseLayer)), Buffer.from(baseLayer).fill('y', 600, 601));
    const removeChecksums = (store: ImageStore) =>
      rmSync(`${store.directory}/checksums`, { recursive: true });
    await t.rejects(loadImage(corruptBaseLayer), /its blob is damaged/);
    await t.rejects(
      loadImage((store) => {
        removeChecksums(store);
        corruptBaseLayer(store);
      }),
      /its blob is damaged/,
    );
    t.strictSame(inspectRootfs((await loadImage(removeChecksums)).root), ['one', 70, false]);
    writeArchive([gzipSync(baseLayer)]);
    await t.rejects(
      loadImage(),
      /does not match the image configuration/,
      'the digest of gzip data is not a valid diff ID',
    );
  },
);

testWithCache(
  'a container cannot write to the cache or to its hard links, even through a hostPath volume',
  async (t) => {
    const node = await TestNode.start('namespace');
    const { directory } = node;
    const cache = await openCache(world.disk, { directory, bytesMax: 1e8 }, world.disk.remove);
    t.teardown(() => cache.close().finally(() => node.destroy()));
    await new ImageStore(world, `${directory}/store`).bindCache(cache.binding);
    const hostPaths = Object.entries({ above: directory, within: `${cache.binding.root}/unpacked` });
    const writeScript =
      'for path in /above /above/layers-1 /above/store /within; do touch $path/new 2>/dev/null && echo $path; done; true';
    const pod = TestPod.create(node, 'writer', {
      restartPolicy: 'Never',
      volumes: hostPaths.map(([name, path]) => ({ name, hostPath: { path } })),
      containers: [
        scriptContainer(writeScript, {
          volumeMounts: hostPaths.map(([name]) => ({ name, mountPath: `/${name}` })),
        }),
      ],
    });
    t.equal((await pod.output()).trim(), '/above');
  },
);
