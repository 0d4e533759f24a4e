// Tests pulling, unpacking and garbage collection in the image store that all nodes of a machine share. The
// second argument of `pull` is the registry credentials.

import { randomBytes } from 'node:crypto';
import {
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { ImageStore } from '@kubelab/registry';
import { digestOf, MockRegistry } from '@kubelab/registry/mock';
import t from 'tap';
import { findNamespaceRuntimeProblems } from '../../src/runtime/namespace/host/preflight.js';
import { copyTools } from '../../src/runtime/namespace/host/tools.js';
import { NamespaceImages } from '../../src/runtime/namespace/image/images.js';
import { world } from './harness.js';
import { type TarMember, tarArchive } from './tar-archive.js';

const diskNeverFull = async () => false;
const gzipLayer = (...members: readonly TarMember[]) => gzipSync(tarArchive(members));

t.test('all nodes of a machine share images', async (t) => {
  const missing = await findNamespaceRuntimeProblems(world);
  if (missing.length > 0) return void t.pass(t.name, { skip: `needs ${missing.join('; ')}` });
  const directory = mkdtempSync(join(tmpdir(), 'kubelab-shared-'));
  const registry = await MockRegistry.start();
  t.teardown(async () => {
    await registry.close();
    rmSync(directory, { recursive: true, force: true });
  });
  const toolsDirectory = await copyTools(world, join(directory, 'tools'));
  const imageStore = join(directory, 'store');
  const registries = {
    hostsFolders: [],
    proxies: { httpProxy: '', httpsProxy: '', noProxy: '' },
    egressSocket: undefined,
  };
  const options = { world, imageDirectory: join(directory, 'none'), imageStore, registries, toolsDirectory };
  const createNodeImages = () =>
    new NamespaceImages({ ...options, nodePath: process.execPath, architecture: 'amd64' });
  const [nodeA, nodeB] = [createNodeImages(), createNodeImages()];
  const baseLayer = gzipLayer(
    { name: 'data', text: randomBytes(1_500_000).toString('latin1') },
    { name: 'etc/', type: '5' },
    { name: 'etc/name', text: 'base' },
  );
  registry.addImage('app', 'latest', [
    baseLayer,
    gzipLayer({ name: 'etc/name', text: 'app' }, { name: 'app', text: 'x' }),
  ]);
  registry.addImage('other', 'latest', [baseLayer, gzipLayer({ name: 'etc/.wh.name' })]);
  const [appImage, otherImage] = [`${registry.host}/app`, `${registry.host}/other`];
  const countUnpacked = () =>
    readdirSync(join(imageStore, 'unpacked')).filter((name) => !name.includes('.')).length;

  await t.test('two nodes that need an image at the same time fetch and unpack it once', async (t) => {
    const [imageOnA, imageOnB] = await Promise.all([
      nodeA.pull(appImage, undefined),
      nodeB.pull(appImage, undefined),
    ]);
    t.equal(imageOnA.rootfs, imageOnB.rootfs);
    // The three blobs are the image configuration and two layers.
    t.equal(registry.countRequests(/GET .*blobs/), 3);
    t.equal(readFileSync(`${imageOnA.rootfs}/etc/name`, 'utf8'), 'app');
    t.strictSame(await nodeB.findLocal(appImage), imageOnA);
  });

  await t.test('all nodes see an image’s pull credentials until an anonymous pull succeeds', async (t) => {
    await nodeA.pull(otherImage, { username: 'ann', password: 'p' });
    t.equal((await nodeB.findLocal(otherImage))?.pulledWith?.length, 1);
    t.equal((await nodeB.pull(otherImage, undefined)).pulledWith, undefined);
  });

  await t.test('images with the same base share its files, and do not change each other', async (t) => {
    const [imageOnA, imageOnB] = [await nodeA.findLocal(appImage), await nodeB.pull(otherImage, undefined)];
    const inodeOf = (root = '') => lstatSync(`${root}/data`).ino;
    t.equal(inodeOf(imageOnA?.rootfs), inodeOf(imageOnB.rootfs));
    t.strictSame(readdirSync(`${imageOnB.rootfs}/etc`), []);
    t.equal(readFileSync(`${imageOnA?.rootfs}/etc/name`, 'utf8'), 'app');
    t.equal(countUnpacked(), 3, 'the base, and two images');
  });

  await t.test('layers are unpacked while others are still being fetched', async (t) => {
    const upperContent = randomBytes(2_000_000);
    const lowerLayer = gzipLayer({ name: 'lower', text: randomBytes(1_200_000).toString('latin1') });
    const upperLayer = gzipLayer({ name: 'upper', text: upperContent.toString('latin1') });
    registry.addImage('slow', 'latest', [lowerLayer, upperLayer]);
    const unpackedCountBefore = countUnpacked();
    // The registry holds back the upper layer until the lower layer is unpacked. Returning true suppresses
    // the normal response.
    registry.intercept = ({ url }, response) => {
      if (!url?.endsWith(digestOf(upperLayer))) return false;
      const pollTimer = setInterval(() => {
        if (countUnpacked() <= unpackedCountBefore) return;
        clearInterval(pollTimer);
        // Garbage collection must keep the lower layer, which only the unfinished pull references.
        void nodeB.collectGarbage(diskNeverFull).then(() => response.end(upperLayer));
      }, 20);
      return true;
    };
    const { rootfs } = await nodeA.pull(`${registry.host}/slow`, undefined);
    registry.intercept = () => false;
    t.strictSame(readdirSync(rootfs ?? '').sort(), ['lower', 'upper']);
    const store = new ImageStore(world, imageStore);
    await store.remove(`${registry.host}/slow:latest`);
    await nodeB.collectGarbage(diskNeverFull);
    t.equal(countUnpacked(), unpackedCountBefore);
  });

  await t.test('files are kept while a container or an image needs them', async (t) => {
    const containerDirectory = join(directory, 'container');
    mkdirSync(containerDirectory);
    const { rootfs = '' } = (await nodeA.findLocal(appImage)) ?? {};
    await nodeA.unpackedImages.markInUse(rootfs, containerDirectory);
    const store = new ImageStore(world, imageStore);
    await store.remove(`${appImage}:latest`);
    await store.collectGarbage();
    await nodeB.collectGarbage(diskNeverFull);
    t.ok(existsSync(rootfs), 'a container still uses the rootfs');
    rmSync(containerDirectory, { recursive: true });
    await nodeB.collectGarbage(diskNeverFull);
    t.notOk(existsSync(rootfs));
    t.equal(countUnpacked(), 2, 'the other image and its base');
  });

  await t.test('on a full disk, GC removes unused images, except those loaded from files', async (t) => {
    const store = new ImageStore(world, imageStore);
    const [image] = await store.list();
    t.match(image, { name: `${otherImage}:latest` });
    const oldTimestamp = { createdAtMs: 0 };
    if (image !== undefined) {
      await store.put({ ...image, ...oldTimestamp });
      await store.put({ ...image, ...oldTimestamp, name: 'docker.io/library/mine:1', source: 'file' });
    }
    // An image with missing files must not block the clean-up of the others.
    const missingManifest = { digest: `sha256:${'0'.repeat(64)}`, size: 1 };
    if (image !== undefined)
      await store.put({
        ...image,
        ...oldTimestamp,
        name: 'docker.io/library/gone:1',
        manifest: missingManifest,
      });
    t.equal(await nodeA.findLocal('gone:1'), undefined);
    await nodeA.collectGarbage(diskNeverFull);
    t.equal((await store.list()).length, 3);
    await nodeA.collectGarbage(async () => true);
    t.strictSame(
      (await store.list()).map(({ name }) => name),
      ['docker.io/library/mine:1'],
    );
    t.ok((await nodeB.findLocal('mine:1'))?.rootfs);
    t.ok(await nodeB.pull('mine:1', undefined), 'a loaded image needs no registry');
  });

  await t.test('an image that cannot be pulled is never replaced by a built-in one', async (t) => {
    const certsDirectory = join(directory, 'certs.d');
    const setHosts = (text: string) => writeFileSync(join(certsDirectory, 'docker.io/hosts.toml'), text);
    mkdirSync(join(certsDirectory, 'docker.io'), { recursive: true });
    const [unreachableUrl, registryUrl] = ['"http://127.0.0.1:1"', `"http://${registry.host}"`];
    const createDockerHubImages = () =>
      new NamespaceImages({
        ...options,
        imageDirectory: fileURLToPath(new URL('../../../../../images', import.meta.url)),
        registries: { ...registries, hostsFolders: [certsDirectory] },
        nodePath: process.execPath,
        architecture: 'amd64',
      });
    const pull = (name: string) => createDockerHubImages().pull(name, undefined);
    const { digest } = registry.addImage('library/busybox', '1.36', [gzipLayer({ name: 'real' })]);

    setHosts(`server = ${unreachableUrl}`);
    for (const name of ['busybox:1.36', `busybox@${digest}`, 'node:14-alpine']) {
      await t.rejects(
        pull(name),
        /connection refused.*; the built-in image kubelab\/(busybox|node) needs no/,
      );
      t.equal(await createDockerHubImages().findLocal(name), undefined);
    }
    await t.rejects(pull('nginx'), /connection refused(?!.*built-in)/);
    t.ok((await pull('kubelab/busybox')).folder, 'a built-in image needs no registry');

    setHosts(`server = ${unreachableUrl}\n[host.${registryUrl}]`);
    t.strictSame(readdirSync((await pull('busybox:1.36')).rootfs ?? ''), ['real'], 'from a mirror');
    await t.rejects(pull('busybox:2'), /connection refused/);

    setHosts(`server = ${registryUrl}`);
    t.match(await pull(`busybox@${digest}`), { imageRef: `docker.io/library/busybox@${digest}` });
    await t.rejects(pull('busybox:2'), /not found/);
    registry.intercept = (_, response) => response.writeHead(403).end() !== undefined;
    await t.rejects(pull('busybox:2'), /access denied/);
    registry.intercept = () => false;
  });

  await t.test('an image with missing layers is pulled again', async (t) => {
    const incompleteImage = `${registry.host}/torn`;
    const onlyLayer = gzipLayer({ name: 'a' });
    registry.addImage('torn', 'latest', [onlyLayer]);
    const { rootfs = '' } = await nodeA.pull(incompleteImage, undefined);
    rmSync(new ImageStore(world, imageStore).blobPath(digestOf(onlyLayer)));
    t.ok(await nodeA.findLocal(incompleteImage), 'the image is still unpacked');
    rmSync(join(rootfs, '..'), { recursive: true });
    t.equal(await nodeA.findLocal(incompleteImage), undefined);
    t.strictSame(await nodeA.pull(incompleteImage, undefined), await nodeB.findLocal(incompleteImage));
  });

  await t.test('damaged and incomplete images do not stop the clean-up', async (t) => {
    const brokenImage = `${registry.host}/broken`;
    registry.addImage('broken', 'latest', [gzipLayer({ name: 'b' })]);
    const { rootfs = '' } = await nodeA.pull(brokenImage, undefined);
    const store = new ImageStore(world, imageStore);
    const { manifest } = (await store.find(`${brokenImage}:latest`)) ?? {};
    writeFileSync(store.blobPath(manifest?.digest ?? ''), '');
    const partialUnpack = join(imageStore, 'unpacked', `${'f'.repeat(64)}.new`);
    mkdirSync(join(partialUnpack, 'rootfs'), { recursive: true }); // Left by a killed kubelet.
    await nodeB.collectGarbage(diskNeverFull);
    t.notOk(existsSync(rootfs));
    t.notOk(existsSync(partialUnpack));
  });
});
