import { parseYaml } from '@kubelab/api';
import { isRecord } from '@kubelab/supervisor/cluster';
import { UsageError } from '@kubelab/terminal';
import { type Document, isMap, isSeq, parseDocument, type YAMLMap } from 'yaml';

/** The name of the cluster, the user and the context in the user's kubeconfig, as kind does it. */
export interface Entry {
  readonly name: string;
  /** Fields of the cluster and of the user, from the kubeconfig that kubelab wrote. */
  readonly cluster: unknown;
  readonly user: unknown;
}

const authorityField = 'certificate-authority-data';
const lists = ['clusters', 'users', 'contexts'] as const;

/**
 * Returns the entry with a name that no other cluster has in this kubeconfig: `kubelab`,
 * `kubelab-2` and so on. An entry with the same address is left over from a cluster that has ended,
 * because two clusters cannot listen there.
 */
export function withFreeName(text: string, entry: Entry): Entry {
  const document = read(text);
  const isFree = (name: string) => {
    const cluster = memberOf(document, 'clusters', name)?.get('cluster');
    if (!isMap(cluster)) return lists.every((list) => memberOf(document, list, name) === undefined);
    return (
      cluster.get('server') === fieldOf(entry.cluster, 'server') ||
      cluster.get(authorityField) === fieldOf(entry.cluster, authorityField)
    );
  };
  let name = entry.name;
  for (let number = 2; !isFree(name); number += 1) name = `${entry.name}-${number}`;
  return { ...entry, name };
}

/**
 * Adds the entry to a kubeconfig and selects it. All other entries, fields and comments stay. `text` is
 * empty if there is no such file yet.
 */
export function addContext(text: string, { name, cluster, user }: Entry): string {
  const document = read(text);
  const added = {
    clusters: { name, cluster },
    users: { name, user },
    contexts: { name, context: { cluster: name, user: name } },
  };
  for (const list of lists) {
    removeFrom(document, list, name);
    const items = document.get(list);
    if (isSeq(items)) {
      items.flow = false;
      items.add(document.createNode(added[list]));
    } else document.set(list, document.createNode([added[list]]));
  }
  document.set('current-context', name);
  return document.toString();
}

/** An entry that kubelab added. */
export interface Added {
  readonly name: string;
  /** The cluster's certificate authority, as `authorityOf` returns it. */
  readonly authority: string | undefined;
  /** The context that was selected before. */
  readonly previous: string | undefined;
}

/**
 * Removes the entry. If it is selected, selects `previous` instead, provided that this context still exists.
 * Returns undefined if there is nothing to remove, or if the entry has become that of another cluster.
 */
export function removeContext(text: string, { name, authority, previous }: Added): string | undefined {
  const document = read(text);
  const cluster = memberOf(document, 'clusters', name)?.get('cluster');
  if (isMap(cluster) && authority !== undefined && cluster.get(authorityField) !== authority)
    return undefined;
  const removed = lists.map((list) => removeFrom(document, list, name));
  if (!removed.includes(true)) return undefined;
  if (document.get('current-context') === name)
    document.set(
      'current-context',
      previous !== undefined && memberOf(document, 'contexts', previous) !== undefined ? previous : '',
    );
  return document.toString();
}

/** Tells clusters apart, because each data directory has its own authority. */
export function authorityOf({ cluster }: Entry): string | undefined {
  const authority = fieldOf(cluster, authorityField);
  return typeof authority === 'string' ? authority : undefined;
}

export function currentContext(text: string): string | undefined {
  const selected = read(text).get('current-context');
  return typeof selected === 'string' && selected !== '' ? selected : undefined;
}

/** Reads the first cluster and user of the kubeconfig that kubelab wrote. */
export function entryOf(name: string, kubeconfig: string): Entry {
  const parsed: unknown = parseYaml(kubeconfig);
  const first = (list: string, field: string): unknown => {
    const items: unknown = isRecord(parsed) ? parsed[list] : undefined;
    const [item]: unknown[] = Array.isArray(items) ? items : [];
    return isRecord(item) ? item[field] : undefined;
  };
  return { name, cluster: first('clusters', 'cluster'), user: first('users', 'user') };
}

function read(text: string): Document {
  const document = parseDocument(text === '' ? 'apiVersion: v1\nkind: Config\npreferences: {}\n' : text);
  const [error] = document.errors;
  if (error !== undefined) throw new UsageError(`it is not valid YAML: ${error.message.split('\n', 1)[0]}`);
  if (document.contents !== null && !isMap(document.contents)) throw new UsageError('it is not a kubeconfig');
  return document;
}

function removeFrom(document: Document, list: string, name: string): boolean {
  const items = document.get(list);
  if (!isSeq(items)) return false;
  const at = items.items.findIndex((item) => isMap(item) && item.get('name') === name);
  return at >= 0 && items.delete(at);
}

function memberOf(document: Document, list: string, name: string): YAMLMap | undefined {
  const items = document.get(list);
  return isSeq(items)
    ? items.items.filter((item) => isMap(item)).find((item) => item.get('name') === name)
    : undefined;
}

function fieldOf(value: unknown, name: string): unknown {
  return isRecord(value) ? value[name] : undefined;
}
