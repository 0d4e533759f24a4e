// Adds a kubelab cluster's context to the text of a user's kubeconfig, and removes it again. No file I/O.

import { isObject, YamlEditor } from '@kubelab/api';
import { UsageError } from '@kubelab/terminal';
import { UserFileError } from '@kubelab/world';

/**
 * A cluster, a user and a context in the user's kubeconfig. All three have the same name, as in the entries
 * that the `kind` tool writes.
 */
export interface KubeconfigEntry {
  readonly name: string;
  /** Fields of the cluster and of the user, from the kubeconfig that kubelab wrote. */
  readonly cluster: unknown;
  readonly user: unknown;
}

const authorityField = 'certificate-authority-data';
const listNames = ['clusters', 'users', 'contexts'] as const;

/**
 * Returns the entry with a name that no other cluster has in this kubeconfig: `kubelab`, `kubelab-2` and so
 * on. A name also counts as free if its entry has the same CA (this cluster) or the same address (a cluster
 * that has stopped).
 */
export function withUnusedName(text: string, entry: KubeconfigEntry): KubeconfigEntry {
  const document = parseKubeconfig(text);
  const isNameFree = (name: string) => {
    const cluster = fieldOf(findNamedItem(document, 'clusters', name), 'cluster');
    if (!isObject(cluster))
      return listNames.every((list) => findNamedItem(document, list, name) === undefined);
    return (
      cluster.server === fieldOf(entry.cluster, 'server') ||
      cluster[authorityField] === fieldOf(entry.cluster, authorityField)
    );
  };
  let name = entry.name;
  for (let number = 2; !isNameFree(name); number += 1) name = `${entry.name}-${number}`;
  return { ...entry, name };
}

/**
 * Adds the entry to a kubeconfig and selects it. All other entries, fields and comments stay. `text` is
 * empty if there is no such file yet.
 */
export function addContext(text: string, { name, cluster, user }: KubeconfigEntry): string {
  const document = parseKubeconfig(text);
  const newItems = {
    clusters: { name, cluster },
    users: { name, user },
    contexts: { name, context: { cluster: name, user: name } },
  };
  for (const list of listNames) {
    removeFrom(document, list, name);
    document.append(list, newItems[list]);
  }
  document.set('current-context', name);
  return document.text;
}

/** An entry that kubelab added. */
export interface AddedEntry {
  readonly name: string;
  /** The cluster's certificate authority, as `authorityOf` returns it. */
  readonly authority: string | undefined;
}

/**
 * Removes the entry. If it is selected, no context is selected afterwards, so that the user's next command
 * does not reach another cluster.
 * Returns undefined if there is nothing to remove, or if the entry now belongs to another cluster.
 */
export function removeContext(text: string, { name, authority }: AddedEntry): string | undefined {
  const document = parseKubeconfig(text);
  const cluster = fieldOf(findNamedItem(document, 'clusters', name), 'cluster');
  if (isObject(cluster) && authority !== undefined && cluster[authorityField] !== authority) return undefined;
  const removed = listNames.map((list) => removeFrom(document, list, name));
  if (!removed.includes(true)) return undefined;
  if (document.get('current-context') === name) document.set('current-context', '');
  return document.text;
}

/**
 * Returns the entry's CA certificate. The certificate identifies a cluster, because each data directory has
 * its own CA.
 */
export function authorityOf({ cluster }: KubeconfigEntry): string | undefined {
  const authority = fieldOf(cluster, authorityField);
  return typeof authority === 'string' ? authority : undefined;
}

/** Reads the first cluster and user of the kubeconfig that kubelab wrote. */
export function parseEntry(name: string, kubeconfig: string): KubeconfigEntry {
  const document = parseKubeconfig(kubeconfig);
  const firstItemField = (list: string, field: string) => fieldOf(document.items(list)[0], field);
  return { name, cluster: firstItemField('clusters', 'cluster'), user: firstItemField('users', 'user') };
}

function parseKubeconfig(text: string): YamlEditor {
  try {
    const document = YamlEditor.open(text === '' ? 'apiVersion: v1\nkind: Config\npreferences: {}\n' : text);
    if (document === undefined) throw new UsageError('it is not a kubeconfig');
    return document;
  } catch (error) {
    throw error instanceof UserFileError ? new UsageError(`it is not valid YAML: ${error.message}`) : error;
  }
}

function removeFrom(document: YamlEditor, list: string, name: string): boolean {
  const index = document.items(list).findIndex((item) => fieldOf(item, 'name') === name);
  if (index >= 0) document.remove(list, index);
  return index >= 0;
}

function findNamedItem(document: YamlEditor, list: string, name: string): unknown {
  return document.items(list).find((item) => fieldOf(item, 'name') === name);
}

function fieldOf(value: unknown, name: string): unknown {
  return isObject(value) ? value[name] : undefined;
}
