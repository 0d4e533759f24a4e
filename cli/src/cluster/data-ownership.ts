/**
 * Applies the rule of `@kubelab/world/ownership` to data directories. The marker is a block in `.gitignore`,
 * so it also keeps the cluster's keys and Secrets out of git.
 *
 * kubelab has a folder to itself if the folder was empty. Earlier releases also created clusters among the
 * user's files. In such a shared folder, the marker hides only kubelab's paths, and even `logs` or `images`
 * may contain the user's files.
 */
import { UsageError } from '@kubelab/terminal';
import { descriptions, inputFolders, prefixOf } from '@kubelab/topology';
import { type Disk, DiskError } from '@kubelab/world';
import { divideFolder, type PathPatterns, requireEmptyFolder } from '@kubelab/world/ownership';
import { diskErrorReason } from '../host/disk-error.js';

const markerName = '.gitignore';
const markerStart = '# kubelab data directory\n';
const markerEnd = '# end of kubelab data directory\n';
/** With the line break that precedes it in the user's own file. Git may have changed the line endings. */
const markerPattern = /(?:^|\r?\n)# kubelab data directory\r?\n(.*?)# end of kubelab data directory\r?\n/s;

const instanceNames = descriptions.map((description) => `${prefixOf(description)}-#`);
const lockFiles = ['lock.#', 'lock.#-free', '.lock-*'];
const inFolder = (folder: string, names: PathPatterns): PathPatterns =>
  names.map((name) => `${folder}/${name}`);

/** What commands leave even if no cluster has started. */
const preliminaryPaths: PathPatterns = [
  ...lockFiles,
  `${markerName}.#.#.tmp`,
  '.writable*',
  'cli-container',
  'logs/up.out',
  'pki/*.peers.json*',
  ...inFolder('commands', lockFiles),
  ...inFolder('proof', [...lockFiles, 'outcomes.json*']),
  ...inFolder('docker-events', ['*.events', '*.containers', '*.part', '*.running', 'last-snapshot']),
  ...inFolder('images', ['blobs', 'checksums', 'locks', 'names', 'partial', 'pulls', 'cache.json']),
  ...inFolder('images', ['built-in', 'unpacked', 'tools', 'private-files', 'prepare.log', '.staged-*']),
];

const clusterPaths: PathPatterns = [
  ...preliminaryPaths,
  ...instanceNames,
  ...['cluster.json', 'cluster.copy.json', 'kubeconfig', 'merged-kubeconfig.json', 'supervisor.pid'].flatMap(
    (name) => [name, `${name}.#.#.tmp`],
  ),
  ...['cluster.json.replaced', 'egress', 'to-restore', 'to-restore-without-volumes*', 'to-restore.*.part'],
  ...inFolder('compose', ['cluster.json', 'kubeconfig', 'pki', 'unfinished.json']),
  ...inFolder('logs', [...instanceNames.map((name) => `${name}.*`), 'supervisor.*', 'inside.err']),
  ...inFolder('pki', [
    ...instanceNames.map((name) => `${name}.*`),
    'kubernetes-version',
    'kubernetes-version.default',
  ]),
  ...inFolder('pki', ['admin.*', 'ca.*', 'front-proxy-*', 'prometheus.*', 'sa.*']),
  ...inFolder('volumes', ['pvc-*', 'disks', '.staged-*', '.replaced-*']),
];

/** The files that the manual tells users to put there, and those of file systems and file managers. */
const inputPaths: PathPatterns = [
  'certs.d/*',
  ...['node-#', 'chaos-#'].flatMap((name) => inputFolders.map((folder) => `${name}/${folder}/*`)),
  'swarm/*',
  'lost+found',
  '.DS_Store',
];

/** `kubelab by-hand static` writes these. */
const generatedManifests = instanceNames.map((name) => `node-#/manifests/${name}.yaml`);

/** Any of these shows that a release without markers has created a cluster. A `cluster.json` does not. */
const proofsOfCluster = [
  'cluster.copy.json',
  'pki/etcd-raft-0.crt',
  'compose/pki/admin.crt',
  'to-restore',
  'to-restore-without-volumes',
];

export type Ownership =
  | { readonly is: 'unclaimed' }
  | { readonly is: 'exclusive' | 'shared'; readonly isMarked: boolean };

/** Says whether a folder is a data directory. Changes nothing. */
export async function readOwnership(disk: Disk, folder: string): Promise<Ownership> {
  const patterns = markerPattern.exec(await readText(disk, markerPathOf(folder)))?.[1];
  if (patterns !== undefined) return { is: patterns.trim() === '*' ? 'exclusive' : 'shared', isMarked: true };
  if (!(await hasUnmarkedCluster(disk, folder))) return { is: 'unclaimed' };
  const { others } = await divideFolder(disk, folder, [...clusterPaths, ...inputPaths]);
  return { is: others.length === 0 ? 'exclusive' : 'shared', isMarked: false };
}

async function hasUnmarkedCluster(disk: Disk, folder: string): Promise<boolean> {
  const { selected: members } = await divideFolder(disk, folder, ['etcd-raft-#']);
  for (const path of [...proofsOfCluster, ...members.map((member) => `${member}/member.json`)])
    if (await disk.exists(`${folder}/${path}`)) return true;
  return false;
}

/** Rejects with UserFileError if the folder has neither a cluster nor room for one. Changes nothing. */
export async function requireDataDirectory(disk: Disk, folder: string): Promise<Ownership> {
  const ownership = await readOwnership(disk, folder);
  if (ownership.is !== 'unclaimed') return ownership;
  // The first releases of the Compose cluster wrote only this file.
  const kubeconfig = await readText(disk, `${folder}/kubeconfig`);
  const isOwnKubeconfig =
    kubeconfig.match(/\bserver:/g)?.length === 1 && kubeconfig.includes('admin@kubelab\n');
  await requireEmptyFolder(disk, folder, [
    ...preliminaryPaths,
    ...inputPaths,
    ...(isOwnKubeconfig ? ['kubeconfig'] : []),
  ]);
  return ownership;
}

/**
 * Like requireDataDirectory(), and then creates and marks the folder. Call it before writing anything there.
 * Returns the paths that it has created.
 */
export async function claimDataDirectory(disk: Disk, folder: string): Promise<string[]> {
  try {
    const ownership = await requireDataDirectory(disk, folder);
    if (ownership.is !== 'unclaimed' && ownership.isMarked) return [];
    const patterns = ownership.is === 'shared' ? clusterPaths.map(toGitPattern) : ['*'];
    const marker = `${markerStart}${patterns.join('\n')}\n${markerEnd}`;
    const path = markerPathOf(folder);
    if (await disk.exists(path)) {
      await editInPlace(disk, path, (text) => (markerPattern.test(text) ? text : `${text}\n${marker}`));
      return [];
    }
    await disk.makeDirectory(folder);
    await disk.writeFileAtomic(path, marker, { mode: 0o644 });
    return [path];
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    throw new UsageError(
      `the data directory ${folder} is not writable (${diskErrorReason(error)}); choose another with --data DIR`,
    );
  }
}

const toGitPattern = (pattern: string): string => `/${pattern.replaceAll('#', '[0-9]*')}`;

/** Returns the relative paths that a wipe deletes, and those that it keeps. The marker is in neither list. */
export async function divideDataDirectory(
  disk: Disk,
  folder: string,
): Promise<{ readonly own: readonly string[]; readonly kept: readonly string[] }> {
  const { is } = await readOwnership(disk, folder);
  if (is === 'unclaimed') throw new Error(`expected ${folder} to be a data directory`);
  const { selected, others } = await divideFolder(disk, folder, [
    ...(is === 'exclusive' ? new Set(clusterPaths.map((path) => path.replace(/\/.*/, ''))) : clusterPaths),
    ...inputPaths.map((path) => `!${path}`),
    ...generatedManifests,
  ]);
  return { own: selected, kept: others.filter((path) => path !== markerName) };
}

/**
 * Ends a wipe. Deletes the folder if nothing else is left. A shared folder becomes the user's again. Any
 * other folder keeps its marker, which still hides the credentials in `certs.d`.
 */
export async function releaseDataDirectory(disk: Disk, folder: string): Promise<void> {
  const path = markerPathOf(folder);
  const text = await readText(disk, path);
  const hasOnlyMarker = text.startsWith(markerStart) && text.replace(markerPattern, '') === '';
  if ((await readOwnership(disk, folder)).is === 'shared')
    await (hasOnlyMarker
      ? disk.remove(path)
      : editInPlace(disk, path, (old) => old.replace(markerPattern, '')));
  if ((await disk.list(folder)).every((name) => name === markerName && hasOnlyMarker))
    await disk.remove(folder);
}

const markerPathOf = (folder: string): string => `${folder}/${markerName}`;

/** Returns one character for each byte, or an empty text if there is no such file. */
async function readText(disk: Disk, path: string): Promise<string> {
  const isFile = (await disk.exists(path)) && (await disk.fileSize(path)) !== undefined;
  return isFile ? Buffer.from(await disk.readFile(path)).toString('latin1') : '';
}

/** Keeps the owner, the mode and the encoding of the user's file. */
async function editInPlace(disk: Disk, path: string, edit: (text: string) => string): Promise<void> {
  const bytes = Buffer.from(edit(await readText(disk, path)), 'latin1');
  const file = await disk.open(path);
  try {
    await file.write(0, [bytes]);
    await file.truncate(bytes.length);
    await file.sync();
  } finally {
    await file.close();
  }
}
