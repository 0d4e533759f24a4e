import { isObject, type JsonObject } from '@kubelab/api';
import type { ChangeList, ObjectAtRevision, ObjectLocation, TraceList } from '@kubelab/history/changes';
import { etcdKeyOf } from '@kubelab/history/object-key';
import { type Store, StoreError } from '@kubelab/store';
import { isSampled, traceIdOf } from '@kubelab/telemetry';
import { withoutCredentials } from '@kubelab/telemetry/redaction';
import { WireError, withQueryTimeout } from '@kubelab/wire';
import type { World } from '@kubelab/world';
import { propertiesOf } from '@kubelab/world/helpers';
import { storeDifferences } from './store-differences.js';

export interface HistorySources {
  readonly world: World;
  readonly store: Pick<Store, 'range' | 'status'>;
  /** Calls `history.METHOD` on behalf of the user. */
  query(method: string, request: object): Promise<unknown>;
}

/**
 * Handles the requests below /dashboard/history/, for operators only, because these requests read etcd
 * directly and bypass RBAC. The response format is fixed for backward compatibility. /dashboard/past/ exposes
 * the full API of the history service.
 * - `changes` { group?, resource?, namespace?, name?, after?, without? } -> { revision, changes, ... }
 * - `object` { group, resource, namespace, name, revision } -> { revision, object?, modRevision? }
 * - `between` { from, to, namespace? } -> { differences }
 */
export async function handleHistory(sources: HistorySources, path: string, body: unknown): Promise<unknown> {
  const fields = isObject(body) ? body : {};
  if (path === 'changes') return listChanges(sources, fields);
  if (path === 'object') return readObjectAt(sources, fields);
  return path === 'between' ? differencesBetween(sources, fields) : undefined;
}

/** Handles /dashboard/traces. The extra response fields exist for backward compatibility. */
export async function listTraces({ query }: Pick<HistorySources, 'query'>): Promise<unknown> {
  // `routine` includes the traces of reads and heartbeats.
  const { traces } = (await query('traces', { routine: true })) as TraceList;
  return {
    traces: traces.map((trace) => {
      // `first` is the trace's first span, and `about` is that span's request path or object.
      const { name, instance, about, user } = trace.first;
      const kind = about.startsWith('/') ? `${name.split(' ')[0]} ${about}` : name;
      return { ...trace, messages: trace.spans, from: user || instance, to: instance, kind, key: about };
    }),
  };
}

async function listChanges({ world, store, query }: HistorySources, { after, ...filter }: JsonObject) {
  const changeList = (await query('changes', { ...filter, afterRevision: after ?? 0 })) as ChangeList;
  const status = await queryStore(world, (signal) => store.status({ signal }));
  const revisions = changeList.changes.map(({ revision }) => revision);
  return {
    revision: Math.max(status?.header.revision ?? 0, ...revisions),
    // The history service may have revisions that etcd has already compacted.
    oldestRevision: Math.max(1, Math.min(status?.compactRevision ?? 1, ...revisions)),
    reading: false,
    more: changeList.more,
    changes: changeList.changes.map((change) => ({
      ...change,
      traceId: traceIdOf(change.trace),
      sampled: isSampled(change.trace),
    })),
  };
}

/** Prefers the store, which also has writes that the history lacks, such as those of etcdctl. */
async function differencesBetween({ store, query }: HistorySources, fields: JsonObject): Promise<unknown> {
  const { from, to } = fields;
  const namespace = typeof fields.namespace === 'string' ? fields.namespace : undefined;
  const isRevision = (value: unknown): value is number => Number.isSafeInteger(value) && Number(value) > 0;
  if (!isRevision(from) || !isRevision(to))
    throw new WireError('invalidArgument', "'from' and 'to' must be etcd revisions (positive integers)");
  const differences = await ignoreUnavailable(storeDifferences(store, { from, to, namespace }));
  return differences === undefined ? query('differences', fields) : { differences };
}

/**
 * Returns an object at a revision. Queries etcd first, because etcd also has the states that were written
 * before the history began.
 */
async function readObjectAt({ world, store, query }: HistorySources, fields: JsonObject) {
  const { revision } = fields;
  const location = parseObjectRef(fields);
  if (typeof revision !== 'number' || !Number.isSafeInteger(revision) || revision < 1)
    throw new WireError('invalidArgument', "'revision' must be an etcd revision (a positive integer)");
  const key = Buffer.from(etcdKeyOf(location));
  const rangeResponse = await queryStore(world, (signal) => store.range({ key, revision }, { signal }));
  if (rangeResponse === undefined) {
    const { change, object, modRevision } = (await query('object', {
      ...location,
      revision,
    })) as ObjectAtRevision;
    if (change !== undefined) return object === undefined ? { revision } : { revision, modRevision, object };
    throw new WireError(
      'failedPrecondition',
      'neither etcd nor history-0 has the object at that revision; choose a later revision',
    );
  }
  const [kv] = rangeResponse.kvs;
  if (kv === undefined) return { revision };
  const object = parseStoredObject(location, kv.value);
  const metadata = { ...propertiesOf(object.metadata), resourceVersion: String(kv.modRevision) };
  return { revision, modRevision: kv.modRevision, object: { ...object, metadata } };
}

/** Returns {} if the value is not JSON: anybody with etcdctl can write to the store. */
function parseStoredObject(location: ObjectLocation, value: Uint8Array): JsonObject {
  try {
    return propertiesOf(JSON.parse(withoutCredentials(location, Buffer.from(value).toString())));
  } catch (error) {
    if (error instanceof SyntaxError) return {};
    throw error;
  }
}

/** Like `ignoreUnavailable`, but does not wait long for a store without a quorum. */
async function queryStore<T>(
  world: World,
  read: (signal: AbortSignal) => Promise<T>,
): Promise<T | undefined> {
  const result = await withQueryTimeout(world, (signal) => ignoreUnavailable(read(signal)));
  return 'value' in result ? result.value : undefined;
}

/** Returns undefined if the store is down or has compacted the revision. */
async function ignoreUnavailable<T>(storeCall: Promise<T>): Promise<T | undefined> {
  try {
    return await storeCall;
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    if (error.code === 'futureRevision') throw new WireError('invalidArgument', error.message);
    return undefined;
  }
}

function parseObjectRef({ group, resource, namespace, name }: JsonObject): ObjectLocation {
  if (typeof group === 'string' && typeof resource === 'string')
    if (typeof namespace === 'string' && typeof name === 'string')
      return { group, resource, namespace, name };
  throw new WireError('invalidArgument', 'expected { group, resource, namespace, name, revision }');
}
