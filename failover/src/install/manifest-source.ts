/** Detects whether a path is a manifest, a folder, a chart or a kustomization. */
import { basename, dirname, join } from 'node:path';
import { isObject, parseDocuments } from '@kubelab/api';
import { type Disk, DiskError, readPemFile, UserFileError } from '@kubelab/world';

export const kustomizationFile = /^(kustomization\.ya?ml|Kustomization)$/;
/** Configuration files that look like manifests, but are never sent to a cluster. */
const toolApiPattern =
  /^(skaffold|backstage\.io|kind\.x-k8s\.io|k3d\.io|kpt\.dev|eksctl\.io|.*\.config\.k8s\.io)\//;

export interface ManifestSource {
  readonly type: 'input' | 'file' | 'folder' | 'chart' | 'kustomization';
  /** For a Chart.yaml or a kustomization.yaml, its folder. */
  readonly path: string;
}

export async function detectSource(disk: Disk, path: string): Promise<ManifestSource> {
  if (path === '-') return { type: 'input', path };
  const entries = await listFolder(disk, path);
  const [fileNames, folder] = entries === undefined ? [[basename(path)], dirname(path)] : [entries, path];
  if (fileNames.includes('Chart.yaml')) return { type: 'chart', path: folder };
  if (fileNames.some((name) => kustomizationFile.test(name))) return { type: 'kustomization', path: folder };
  if (entries !== undefined) return { type: 'folder', path };
  return { type: path.endsWith('.tgz') ? 'chart' : 'file', path };
}

/** Returns undefined for a file. */
export async function listFolder(disk: Disk, path: string): Promise<string[] | undefined> {
  try {
    return await disk.list(path);
  } catch (error) {
    if (error instanceof DiskError && error.code === 'notDirectory') return undefined;
    throw error;
  }
}

/**
 * Lists the Kubernetes manifests in a folder. Omits other YAML and JSON files, such as scenarios, Helm values
 * and package.json.
 */
export async function listManifestFiles(disk: Disk, folder: string): Promise<string[]> {
  const files: string[] = [];
  for (const name of await disk.list(folder)) {
    const path = join(folder, name);
    if (!/\.(ya?ml|json)$/i.test(name) || (await disk.fileSize(path)) === undefined) continue;
    // `readPemFile` is used because it accepts any text encoding.
    if (resemblesManifest(await readPemFile(disk, path))) files.push(path);
  }
  return files;
}

/** Also true for a malformed manifest, so that the file is reported as an error instead of being skipped. */
function resemblesManifest(text: string): boolean {
  if (!/\b(apiVersion|kind)["']?\s*:/.test(text)) return false;
  try {
    return parseDocuments(text, []).some(
      (document) =>
        isObject(document) &&
        ('apiVersion' in document || 'kind' in document) &&
        ['metadata', 'spec', 'data', 'items'].some((field) => field in document) &&
        !toolApiPattern.test(String(document.apiVersion)),
    );
  } catch (error) {
    if (error instanceof UserFileError) return /^(apiVersion|kind)\s*:|[{"] ?apiVersion"?:/m.test(text);
    throw error;
  }
}
