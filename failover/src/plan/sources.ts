/** Finds the manifests, charts and kustomizations in and below a folder. */
import { basename, join } from 'node:path';
import { isKubeObject, type KubeObject, parseFirstDocument, parseManifests } from '@kubelab/api';
import { type Disk, DiskError, parseUserFile, readUserBytes, UserFileError } from '@kubelab/world';
import { listOf, propertiesOf, valueAt } from '@kubelab/world/helpers';
import {
  detectSource,
  kustomizationFile,
  listFolder,
  listManifestFiles,
  type ManifestSource,
} from '../install/manifest-source.js';
import { isWorkload } from '../install/objects.js';

/** These limits also stop a cycle of symbolic links. */
const depthMax = 24;
const foldersMax = 20_000;
/**
 * Subfolders of a failover test report. They are skipped, because their manifests are not part of the
 * application.
 */
const reportFolders = ['fixes', 'evidence'];
const ignoredFolder = /^(\.(?!k8s$|helm$|kubernetes$).*|node_modules|vendor|venv|testdata)$/;

export interface Sources {
  readonly sources: readonly ManifestSource[];
  /** Files with partial workloads, which only make sense as patches. */
  readonly patches: readonly string[];
  /** Overlays of the same base, from which the user must choose one. */
  readonly alternatives: readonly string[];
}

export async function findSources(disk: Disk, path: string): Promise<Sources> {
  const root = await detectSource(disk, path);
  if (root.type !== 'folder') return { sources: [root], patches: [], alternatives: [] };
  const foundSources = await walkFolders(disk, path);
  const includesByFolder = new Map<string, string[]>();
  for (const { type, path } of foundSources) {
    if (type === 'kustomization') includesByFolder.set(path, await readIncludedPaths(disk, path));
  }
  const allIncludedPaths = [...includesByFolder.values()].flat();
  const sources: ManifestSource[] = [];
  const patches: string[] = [];
  for (const source of foundSources.filter(({ path }) => !allIncludedPaths.includes(path))) {
    sources.push(...(source.type === 'folder' ? await findPlainSources(disk, source, patches) : [source]));
  }
  const basesOf = (overlay: string): string[] =>
    (includesByFolder.get(overlay) ?? []).filter((base) => !includesByFolder.get(base)?.includes(base));
  const paths = sources.map((source) => source.path);
  const alternatives = paths.filter((path) =>
    paths.some((other) => other !== path && basesOf(path).some((base) => basesOf(other).includes(base))),
  );
  return { sources, patches, alternatives };
}

async function walkFolders(disk: Disk, root: string): Promise<ManifestSource[]> {
  const foundSources: ManifestSource[] = [];
  const visit = async (path: string, depth: number): Promise<void> => {
    const entryNames = await listFolder(disk, path).catch(ignoreInaccessible);
    if (entryNames === undefined) return;
    const isReport = entryNames.includes('report.json') && entryNames.includes('junit.xml');
    const isKubelabCheckout = entryNames.includes('kubelab.cmd');
    if (depth > 0 && (isKubelabCheckout || ignoredFolder.test(basename(path)))) return;
    const source = await detectSource(disk, path);
    if (foundSources.push(source) > foldersMax || depth > depthMax)
      throw new UserFileError(
        { file: root },
        'there are too many subfolders; pass the folder of the manifests to --app',
      );
    if (source.type !== 'folder') return;
    for (const name of entryNames) {
      if (!(isReport && reportFolders.includes(name))) await visit(join(path, name), depth + 1);
    }
  };
  await visit(root, 0);
  return foundSources;
}

/** Ignores a path that cannot be read, such as a dangling link or the data of a database container. */
function ignoreInaccessible(error: unknown): undefined {
  if (error instanceof DiskError && ['notFound', 'permission'].includes(error.code)) return undefined;
  throw error;
}

/**
 * Returns the paths that a kustomization includes. A Component also lists its own folder, so that it is never
 * treated as a standalone source.
 */
async function readIncludedPaths(disk: Disk, folder: string): Promise<string[]> {
  const file = join(folder, (await disk.list(folder)).find((name) => kustomizationFile.test(name)) ?? '');
  const { kind, resources, bases } = propertiesOf(
    parseUserFile(file, await readUserBytes(disk, file), parseFirstDocument),
  );
  const relativePaths = [...listOf(resources), ...listOf(bases), ...(kind === 'Component' ? ['.'] : [])];
  return relativePaths.map((name) => join(folder, String(name), '.'));
}

/**
 * Returns the folder as one source, or its complete manifests one by one if some files are patches. Appends
 * the patch files to `patches`.
 */
async function findPlainSources(
  disk: Disk,
  folder: ManifestSource,
  patches: string[],
): Promise<ManifestSource[]> {
  const files = await listManifestFiles(disk, folder.path);
  const completeManifests: ManifestSource[] = [];
  for (const path of files) {
    const objects = parseUserFile(path, await readUserBytes(disk, path), (text) =>
      parseManifests(text, isKubeObject),
    );
    if (objects.some(isPatch)) patches.push(path);
    else completeManifests.push({ type: 'file', path });
  }
  return completeManifests.length > 1 && completeManifests.length === files.length
    ? [folder]
    : completeManifests;
}

function isPatch(object: KubeObject): boolean {
  const labels = valueAt(object, 'spec', 'template', 'metadata', 'labels');
  return isWorkload(object) && labels === undefined && valueAt(object, 'spec', 'selector') === undefined;
}
