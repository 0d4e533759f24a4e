import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { diskPaths } from '@kubelab/api/machine-disks';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { connectDisks } from '../src/machine/disks/connect.js';

t.test('the CSI driver creates, attaches, clones and deletes disks, even under a long path', async (t) => {
  const tempDirectory = mkdtempSync(`${tmpdir()}/kubelab-disks-`);
  // On Linux, the path exceeds the length limit of Unix socket addresses.
  const directory = `${tempDirectory}/${process.platform === 'linux' ? 'long'.repeat(30) : 'd'}`;
  const stopController = new AbortController();
  t.teardown(() => {
    stopController.abort();
    rmSync(tempDirectory, { recursive: true });
  });
  const world = createRealWorld({ host: 'test' });
  const csi = await connectDisks(
    { world, directory, instance: 'test' },
    { hasNode: () => true, signal: stopController.signal },
  );
  const volumeCapability = { mount: {}, accessMode: { mode: 'SINGLE_NODE_WRITER' as const } };
  const volumeCapabilities = [volumeCapability];
  await csi.createVolume({ name: 'a', volumeCapabilities });
  const nodes = ['node-1', 'node-2', 'node-3'];
  const attachToNode = (nodeId: string) =>
    csi.controllerPublishVolume({ volumeId: 'a', nodeId, volumeCapability });
  const results = await Promise.allSettled(nodes.map(attachToNode));
  const [winner = '', ...otherWinners] = nodes.filter((_, index) => results[index]?.status === 'fulfilled');
  t.strictSame(otherWinners, [], 'only one of three concurrent attach calls succeeds');
  const devicePath = diskPaths(directory, 'a').device(winner);
  writeFileSync(`${devicePath}/file`, 'text');
  chmodSync(`${devicePath}/file`, 0o640);
  // gRPC code 9 is FAILED_PRECONDITION: the disk is still attached.
  await t.rejects(csi.deleteVolume({ volumeId: 'a' }), { code: 9 });
  await csi.controllerUnpublishVolume({ volumeId: 'a', nodeId: winner });
  t.notOk(existsSync(devicePath));

  await csi.createVolume({
    name: 'b',
    volumeCapabilities,
    volumeContentSource: { volume: { volumeId: 'a' } },
  });
  // The IDs other than `a` are invalid and must not delete anything.
  for (const volumeId of ['a', '..', '.state', '../..']) await csi.deleteVolume({ volumeId });
  t.equal(readFileSync(`${directory}/b/file`, 'utf8'), 'text');
  t.strictSame(
    [directory, `${directory}/b`, `${directory}/b/file`].map((path) => statSync(path).mode & 0o777),
    [0o700, 0o777, 0o640],
  );
  // A disk that is created without a size has 1 GiB.
  t.match((await csi.listVolumes({})).entries, [{ volume: { volumeId: 'b', capacityBytes: 2 ** 30 } }]);

  const parameters = { likeCloud: 'true', powerLoss: 'true' };
  const { volume } = await csi.createVolume({ name: 'c', volumeCapabilities, parameters });
  t.strictSame({ ...volume?.volumeContext }, parameters);
  t.strictSame(
    ['c', 'c/lost+found'].map((path) => statSync(`${directory}/${path}`).mode & 0o777),
    [0o755, 0o700],
  );
  await t.rejects(
    csi.createVolume({ name: 'd', volumeCapabilities, parameters: { powerLoss: 'yes' } }),
    /must be "true" or "false"/,
  );
});
