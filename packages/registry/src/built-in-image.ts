import { parseJsonText, parseUserFile, readUserBytes, type World } from '@kubelab/world';
import { propertiesOf } from '@kubelab/world/helpers';

/**
 * Whether the built-in image in this folder takes precedence over a pulled image of the same name. That is
 * true for an OCI layout, and for an image.json that does not set `standIn`, which marks a substitute for the
 * real image.
 */
export async function shadowsPulledImage({ disk }: World, folder: string): Promise<boolean> {
  if (await disk.exists(`${folder}/oci-layout`)) return true;
  if (!(await disk.exists(`${folder}/image.json`))) return false;
  const path = `${folder}/image.json`;
  return propertiesOf(parseUserFile(path, await readUserBytes(disk, path), parseJsonText)).standIn !== true;
}
