import { dirname, join } from 'node:path';
import { replaceCredentials } from '@kubelab/pki/files';
import {
  type ClusterOptions,
  clusterPaths,
  type Renewal,
  renewKubeconfig,
} from '@kubelab/supervisor/cluster';
import { shellQuote, UsageError } from '@kubelab/terminal';
import { DamagedDocumentError, decodeDocument, encodeDocument } from '@kubelab/world';
import { clusterNameOf } from '../../cluster/data-directory.js';
import type { CommandHost } from '../../host/command-host.js';
import { changeKubeconfig } from './locked-file.adapter.js';
import {
  type AddedEntry,
  addContext,
  authorityOf,
  parseEntry,
  removeContext,
  withUnusedName,
} from './merge.js';

const mergeRecordFormat = 1;

/** The parts of the command's host that this module needs. */
export type KubeconfigHost = Pick<
  CommandHost,
  'dataDirectory' | 'env' | 'resolvePath' | 'terminal' | 'world'
>;

/**
 * Adds a context for the cluster to the user's kubeconfig and selects it. Returns the context and the file.
 * Contexts of other clusters are never replaced.
 */
export async function mergeKubeconfig(
  host: KubeconfigHost,
  cluster: ClusterOptions,
): Promise<{ readonly context: string; readonly path: string }> {
  const { disk } = host.world;
  const { dataDirectory } = cluster;
  const { kubeconfig } = clusterPaths(dataDirectory);
  const path = await findUserKubeconfig(host, kubeconfig);
  // A killed cluster may have left its context behind, perhaps in another file.
  await unmergeKubeconfig(host, dataDirectory);
  await disk.makeDirectory(dirname(path));
  const defaultContext = contextNameOf(host, cluster);
  let entry = parseEntry(defaultContext, new TextDecoder().decode(await disk.readFile(kubeconfig)));
  const change = (text: string) => {
    entry = withUnusedName(text, entry);
    return addContext(text, entry);
  };
  const { isReadableByOthers } = await changeKubeconfig(host.world, path, { change, backup: true });
  const { name: context } = entry;
  const mergeRecord = { path, context, authority: authorityOf(entry) };
  await disk.writeFileAtomic(
    mergeRecordPath(dataDirectory),
    encodeDocument(mergeRecordFormat, mergeRecord, 2),
  );
  const { terminal } = host;
  if (context !== defaultContext)
    terminal.progress(
      `${path} already has a context ${defaultContext} for another cluster, so this one is named ${context}`,
    );
  if (isReadableByOthers)
    terminal.progress(
      `warning: other users can read ${path}, which now contains the administrator's key: chmod 600 ${shellQuote(path)}`,
    );
  return { context, path };
}

/** Gives the context that mergeKubeconfig() added, if any, the cluster's new credentials. */
export async function renewMergedKubeconfig(
  host: KubeconfigHost,
  dataDirectory: string,
  renewal: Renewal,
): Promise<void> {
  const path = (await readMergeRecord(host, dataDirectory))?.path;
  if (path === undefined || !(await host.world.disk.exists(path))) return;
  await changeKubeconfig(host.world, path, {
    change: (text) => replaceCredentials(text, renewal),
    backup: false,
  });
  // The record identifies the context by its CA certificate.
  await renewKubeconfig(host.world, mergeRecordPath(dataDirectory), renewal);
}

/** Removes the context that mergeKubeconfig() added, if any. */
export async function unmergeKubeconfig(host: KubeconfigHost, dataDirectory: string): Promise<void> {
  const mergeRecord = await readMergeRecord(host, dataDirectory);
  const file = mergeRecordPath(dataDirectory);
  if (!(await host.world.disk.exists(file))) return;
  if (mergeRecord === undefined)
    host.terminal.progress(
      `warning: ${file} was damaged, so this cluster's context stays in your kubeconfig`,
    );
  if (mergeRecord === undefined || (await removeMergedContext(host, mergeRecord)))
    await host.world.disk.remove(file);
}

type MergeRecord = AddedEntry & { readonly path: string };

/** Returns false, after a warning, if the user's kubeconfig cannot be changed. */
export async function removeMergedContext(
  host: KubeconfigHost,
  { path, ...addedEntry }: MergeRecord,
): Promise<boolean> {
  try {
    if (await host.world.disk.exists(path))
      await changeKubeconfig(host.world, path, {
        change: (text) => removeContext(text, addedEntry),
        backup: false,
      });
    return true;
  } catch (error) {
    // The cluster must stop even if the user's file cannot be changed. The next 'down' tries again.
    if (!(error instanceof UsageError)) throw error;
    host.terminal.progress(
      `the context ${addedEntry.name} could not be removed from your kubeconfig: ${error.message}`,
    );
    return false;
  }
}

/**
 * The file that records which context was added to which kubeconfig, so that the context can be removed
 * later.
 */
function mergeRecordPath(dataDirectory: string): string {
  return `${dataDirectory}/merged-kubeconfig.json`;
}

export async function readMergeRecord(
  { world }: KubeconfigHost,
  dataDirectory: string,
): Promise<MergeRecord | undefined> {
  const file = mergeRecordPath(dataDirectory);
  if (!(await world.disk.exists(file))) return undefined;
  try {
    const { path, context, authority } = decodeDocument(
      file,
      await world.disk.readFile(file),
      mergeRecordFormat,
    );
    if (typeof path !== 'string' || typeof context !== 'string') return undefined;
    return { path, name: context, authority: typeof authority === 'string' ? authority : undefined };
  } catch (error) {
    if (!(error instanceof DamagedDocumentError)) throw error;
    return undefined;
  }
}

function contextNameOf({ dataDirectory }: KubeconfigHost, cluster: ClusterOptions): string {
  if (cluster.dataDirectory === dataDirectory) return 'kubelab';
  return `kubelab-${clusterNameOf(dataDirectory, cluster.dataDirectory) ?? cluster.port}`;
}

/**
 * Returns the file that kubectl would change: the first existing one of $KUBECONFIG, otherwise its last one,
 * otherwise ~/.kube/config. The cluster's own kubeconfig does not count.
 */
async function findUserKubeconfig(
  { world, env, resolvePath }: KubeconfigHost,
  clusterKubeconfig: string,
): Promise<string> {
  const candidatePaths = (env.KUBECONFIG ?? '')
    .split(':')
    .filter((path) => path !== '')
    .map(resolvePath)
    .filter((path) => path !== clusterKubeconfig);
  for (const path of candidatePaths) if (await world.disk.exists(path)) return path;
  const last = candidatePaths.at(-1);
  if (last !== undefined) return last;
  if (env.HOME === undefined || env.HOME === '') throw new UsageError('neither KUBECONFIG nor HOME is set');
  return join(env.HOME, '.kube', 'config');
}
