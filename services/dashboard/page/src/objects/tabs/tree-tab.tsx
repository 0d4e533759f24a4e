import { isObject, type JsonObject } from '@kubelab/api/json';
import { useEffect, useState } from 'preact/hooks';
import { ApiError, requestJson } from '../../api.js';
import { poll } from '../clock.js';
import { kinds } from '../discovery.js';
import { objectLink } from '../links.js';
import { apiVersionOf, type Kind, kindOfReference, pathOf } from '../model/kinds.js';
import { buildOwnerTrees, type OwnedObject, type TreeNode } from '../model/owners.js';
import { type Column, parseTable, type RawRow } from '../model/table.js';
import { ErrorNotice, Spinner } from '../parts.js';

const refreshMs = 10_000;
/** At most this many objects of each kind are listed. Any further objects are missing from the tree. */
const objectsMax = 5_000;
const concurrentRequestsMax = 4;

interface SummarizedObject extends OwnedObject {
  /** A few cells of the apiserver's columns: `Running`, `2/2`. */
  readonly summary: string;
}

/**
 * Shows the owners and dependents of an object of any kind: Deployment,
 * ReplicaSet, Pod, and custom resources.
 */
export function TreeTab({ object }: { readonly object: JsonObject }) {
  const [trees, setTrees] = useState<readonly TreeNode[] | undefined>(undefined);
  const [error, setError] = useState<Error | undefined>(undefined);
  const [omissionNote, setOmissionNote] = useState('');
  const metadata = isObject(object.metadata) ? object.metadata : {};
  const uid = String(metadata.uid);
  useEffect(() => {
    const abortController = new AbortController();
    const refresh = async () => {
      try {
        const { objects, forbiddenResources, failedResources } = await listCandidates(
          object,
          kinds.value ?? [],
          abortController.signal,
        );
        setTrees(buildOwnerTrees(objects, toOwnedObject(object, '')));
        const notes = [
          ...describeOmitted(forbiddenResources, 'you lack permission to read them'),
          ...describeOmitted(failedResources, 'the request for them failed'),
        ];
        setOmissionNote(notes.join(' '));
        setError(undefined);
      } catch (failure) {
        if (abortController.signal.aborted) return;
        setError(failure instanceof Error ? failure : new Error(String(failure)));
      }
    };
    const stopPolling = poll(refresh, refreshMs);
    return () => {
      abortController.abort();
      stopPolling();
    };
  }, [uid]);
  if (error !== undefined) return <ErrorNotice error={error} subject="The tree of owners" />;
  if (trees === undefined) return <Spinner subject="owners" />;
  const [firstTree] = trees;
  const hasNoRelations =
    trees.length === 1 && firstTree?.isSubject === true && firstTree.children.length === 0;
  return (
    <>
      {hasNoRelations ? <p class="o-note">The object has no owner and owns no objects.</p> : null}
      {trees.map((tree) => (
        <ul class="o-tree" key={tree.object.uid}>
          <Branch node={tree} />
        </ul>
      ))}
      {omissionNote === '' ? null : <p class="o-note">{omissionNote}</p>}
    </>
  );
}

function describeOmitted(resources: readonly string[], reason: string): string[] {
  return resources.length === 0 ? [] : [`Not shown, because ${reason}: ${resources.join(', ')}.`];
}

function Branch({ node }: { readonly node: TreeNode }) {
  const { object, children, isMissing, isSubject } = node;
  const kind = kindOfReference(kinds.value ?? [], object);
  const summary = 'summary' in object ? String(object.summary) : '';
  return (
    <li>
      <span class={`o-leaf${isSubject ? ' o-subject' : ''}`} aria-current={isSubject ? 'true' : undefined}>
        <span class="muted">{object.kind}</span>
        {isMissing || kind === undefined ? (
          <span>{object.name}</span>
        ) : (
          <a href={objectLink(kind, kind.namespaced ? object.namespace : '', object.name, 'tree')}>
            {object.name}
          </a>
        )}
        {isMissing ? <span class="badge badge-bad">missing</span> : null}
        {summary === '' ? null : <span class="o-faint">{summary}</span>}
      </span>
      {children.length === 0 ? null : (
        <ul>
          {children.map((child) => (
            <Branch node={child} key={child.object.uid} />
          ))}
        </ul>
      )}
    </li>
  );
}

/**
 * Lists all objects that could be owners or dependents of `object`. Owners are in the same namespace or
 * cluster-scoped. Only a cluster-scoped object can own objects in all namespaces.
 */
async function listCandidates(
  object: JsonObject,
  allKinds: readonly Kind[],
  signal: AbortSignal,
): Promise<{
  readonly objects: SummarizedObject[];
  readonly forbiddenResources: string[];
  readonly failedResources: string[];
}> {
  const { namespace } = isObject(object.metadata) ? object.metadata : {};
  const scope = typeof namespace === 'string' ? namespace : '';
  const kindsToList = allKinds.filter(
    ({ resource, group }) => resource !== 'events' && group !== 'metrics.k8s.io',
  );
  const objects: SummarizedObject[] = [];
  const forbiddenResources: string[] = [];
  const failedResources: string[] = [];
  const kindQueue = kindsToList.values();
  const drainQueue = async () => {
    for (const kind of kindQueue) {
      try {
        objects.push(...(await readKind(kind, scope, signal)));
      } catch (error) {
        if (signal.aborted) throw error;
        if (error instanceof ApiError && error.code === 403) forbiddenResources.push(kind.resource);
        else failedResources.push(kind.resource);
      }
    }
  };
  await Promise.all(Array.from({ length: concurrentRequestsMax }, drainQueue));
  return { objects, forbiddenResources, failedResources };
}

async function readKind(kind: Kind, namespace: string, signal: AbortSignal): Promise<SummarizedObject[]> {
  const value = await requestJson<unknown>(pathOf(kind, { namespace }), {
    query: { limit: objectsMax, resourceVersion: 0 },
    accept: 'application/json;as=Table;v=v1;g=meta.k8s.io',
    signal,
  });
  const table = parseTable(value);
  if (table === undefined) return [];
  return table.rows.map((row) => ({
    ...toOwnedObject(row.object, kind.kind, apiVersionOf(kind)),
    summary: summaryOf(row, table.columns),
  }));
}

const summaryColumns = ['Status', 'Ready', 'Desired'];

/** Returns the state from the kind's own columns: `Running, ready 1/1`. */
function summaryOf({ cells }: RawRow, columns: readonly Column[]): string {
  const parts = summaryColumns.flatMap((name) => {
    const cell = cells[columns.findIndex((column) => column.name === name)];
    if (cell === undefined || cell === null || cell === '') return [];
    return [name === 'Status' ? String(cell) : `${name.toLowerCase()} ${String(cell)}`];
  });
  return parts.join(', ');
}

function toOwnedObject(
  { kind, apiVersion, metadata }: JsonObject,
  kindOverride: string,
  version = String(apiVersion),
): OwnedObject {
  const meta = isObject(metadata) ? metadata : {};
  const owners = Array.isArray(meta.ownerReferences) ? meta.ownerReferences.filter(isObject) : [];
  return {
    uid: String(meta.uid),
    kind: kindOverride === '' ? String(kind) : kindOverride,
    apiVersion: version,
    namespace: typeof meta.namespace === 'string' ? meta.namespace : '',
    name: String(meta.name),
    owners: owners.map((owner) => ({
      uid: String(owner.uid),
      kind: String(owner.kind),
      apiVersion: String(owner.apiVersion),
      name: String(owner.name),
      controller: owner.controller === true,
    })),
  };
}
