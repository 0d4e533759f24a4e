import type { World } from '@kubelab/world';

/** Whether this folder has a built-in image, which takes precedence over a pulled image of the same name. */
export async function shadowsPulledImage({ disk }: World, folder: string): Promise<boolean> {
  return (await disk.exists(`${folder}/oci-layout`)) || disk.exists(`${folder}/image.json`);
}
