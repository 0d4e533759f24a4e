// Tests the usage records that protect an unpacked image from garbage collection while a container uses it.

import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { ImageStore } from '@kubelab/registry';
import t from 'tap';
import { UnpackedImages } from '../../src/runtime/namespace/image/unpacked.js';
import { freshDirectory, world } from '../cluster.js';

const directory = freshDirectory();
mkdirSync(directory);
t.teardown(() => rmSync(directory, { recursive: true, force: true }));

t.test('a truncated usage record is rewritten', async (t) => {
  const store = new ImageStore(world, `${directory}/store`);
  const unpackedImages = new UnpackedImages(world, { store, toolsDirectory: directory });
  const imageDirectory = `${directory}/store/unpacked/1`;
  for (const name of ['rootfs', 'users']) mkdirSync(`${imageDirectory}/${name}`, { recursive: true });
  await unpackedImages.markInUse(`${imageDirectory}/rootfs`, directory);
  const [recordName = ''] = await world.disk.list(`${imageDirectory}/users`);
  writeFileSync(`${imageDirectory}/users/${recordName}`, '');
  await unpackedImages.markInUse(`${imageDirectory}/rootfs`, directory);
  t.equal(readFileSync(`${imageDirectory}/users/${recordName}`, 'utf8'), directory);
});

t.test('garbage collection keeps an image that a container on another node uses', async (t) => {
  const store = new ImageStore(world, `${directory}/shared`);
  // `separateNode` names a node that shares the image store, but cannot see the container directories of
  // other nodes.
  const imagesOnNode = (separateNode: string) =>
    new UnpackedImages(world, { store, toolsDirectory: directory, separateNode });
  const rootfs = await imagesOnNode('node-1').ensureRootfs([]);
  // The container directory does not exist, but only node-1 can conclude from this that the container is
  // gone.
  await imagesOnNode('node-1').markInUse(rootfs, `${directory}/container-of-node-1`);
  await imagesOnNode('node-2').collectGarbage([], { includesLayouts: true });
  t.ok(await world.disk.exists(rootfs));
  await imagesOnNode('node-1').collectGarbage([], { includesLayouts: true });
  t.notOk(await world.disk.exists(rootfs), 'node-1 sees that its container is gone');
});
