import { type ClusterLayout, instancesOf, peerFlagsOf, peersFileOf } from '@kubelab/topology';
import { encodeDocument, type World } from '@kubelab/world';

/**
 * Writes for each instance the file from which it learns of added and removed components. `folderOf` returns
 * the folder that an instance sees as `pki`.
 */
export async function writePeerFiles(
  { disk }: Pick<World, 'disk'>,
  deployment: ClusterLayout,
  folderOf: (name: string) => string,
  instances = instancesOf(deployment.topology),
): Promise<void> {
  const writes = instances.map((instance) => {
    const text = encodeDocument(1, { flags: peerFlagsOf(deployment, instance) }, 2);
    const path = `${folderOf(instance.name)}/${peersFileOf(instance.name)}`;
    return disk.writeFileAtomic(path, text, { mode: 0o644 });
  });
  await Promise.all(writes);
}
