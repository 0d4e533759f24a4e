import { type ClusterLayout, instancesOf, peerFlagsOf, peersFileOf } from '@kubelab/topology';
import { encodeDocument, type World } from '@kubelab/world';

/**
 * Writes each instance's peer file, which lists the addresses of other components, so that a running instance
 * notices added and removed peers. `pkiDirectoryOf` returns an instance's PKI directory, where the file is
 * stored.
 */
export async function writePeerFiles(
  { disk }: Pick<World, 'disk'>,
  layout: ClusterLayout,
  pkiDirectoryOf: (name: string) => string,
  instances = instancesOf(layout.topology),
): Promise<void> {
  const writes = instances.map((instance) => {
    // The file has format version 1 and is indented by 2 spaces.
    const text = encodeDocument(1, { flags: peerFlagsOf(layout, instance) }, 2);
    const path = `${pkiDirectoryOf(instance.name)}/${peersFileOf(instance.name)}`;
    return disk.writeFileAtomic(path, text, { mode: 0o644 });
  });
  await Promise.all(writes);
}
