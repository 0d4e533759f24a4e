import { basename, dirname, join } from 'node:path';
import { isObject, type KubeObject, parseDocuments } from '@kubelab/api';
import { type Disk, DiskError, parseUserFile, readUserBytes } from '@kubelab/world';
import { isCrd } from 'kubelab/for-commands';

export interface Paths {
  readonly crds: readonly string[];
  readonly manifests: readonly string[];
}

/**
 * Finds the webhook configuration in a kubebuilder project. Passing `config/crd` also includes its conversion
 * webhook patches and the sibling folder `config/webhook`. Passing `config/crd/bases` includes only the CRDs,
 * unless the user also passes `config/webhook`. Returns all paths of manifests, and the patches. Rejects with
 * UserFileError.
 */
export async function findScaffold(disk: Disk, paths: Paths) {
  const manifests = new Set<string>();
  const patches: KubeObject[] = [];
  for (const path of paths.manifests)
    manifests.add(
      (await isKustomizationWith(disk, path, 'manifests.yaml')) ? join(path, 'manifests.yaml') : path,
    );
  for (const path of paths.crds) {
    const folder = basename(path) === 'bases' ? dirname(path) : path;
    const webhookFile = join(folder, '../webhook/manifests.yaml');
    if (
      !(await isKustomizationWith(disk, folder, 'bases')) ||
      (folder !== path && !manifests.has(webhookFile))
    )
      continue;
    // If the project has only conversion webhooks, the file is missing or empty.
    if ((await disk.exists(webhookFile)) && (await readDocuments(disk, webhookFile)).some(isObject))
      manifests.add(webhookFile);
    patches.push(...(await readCrdPatches(disk, folder)));
  }
  return { manifests: [...manifests], patches };
}

async function isKustomizationWith(disk: Disk, folder: string, name: string): Promise<boolean> {
  try {
    const names = await disk.list(folder);
    return names.includes('kustomization.yaml') && names.includes(name);
  } catch (error) {
    // The path is a file or is unreadable. Any error is reported later, when the manifests are read.
    if (!(error instanceof DiskError)) throw error;
    return false;
  }
}

async function readDocuments(disk: Disk, file: string): Promise<readonly unknown[]> {
  return parseUserFile(file, await readUserBytes(disk, file), (text) => parseDocuments(text));
}

/**
 * Reads only the patches that kustomization.yaml lists. Older projects have a patch file for every kind, but
 * its entry is commented out unless it is used.
 */
async function readCrdPatches(disk: Disk, folder: string): Promise<KubeObject[]> {
  const [kustomization] = await readDocuments(disk, join(folder, 'kustomization.yaml'));
  const patchLists: unknown[] = isObject(kustomization)
    ? [kustomization.patches, kustomization.patchesStrategicMerge]
    : [];
  const patches: KubeObject[] = [];
  for (const item of patchLists.flat()) {
    const path = isObject(item) ? item.path : item;
    if (typeof path === 'string' && !path.includes('\n'))
      patches.push(...(await readDocuments(disk, join(folder, path))).filter(isCrd));
  }
  return patches;
}
