import type { ObjectLocation } from '@kubelab/history/changes';
import { parseObjectKey } from '@kubelab/history/object-key';
import { prefixEnd, type Store, StoreError } from '@kubelab/store';

const registryPrefix = Buffer.from('/registry/');
/** The number of keys per etcd range request. */
const pageSize = 2_000;
/** The maximum number of keys that are read at one revision. */
const keysMax = 50_000;
const deadlineMs = 3_000;

interface Difference extends ObjectLocation {
  readonly type: 'created' | 'updated' | 'deleted';
}

/** Returns the objects that differ between two revisions. Rejects with StoreError. */
export async function storeDifferences(
  store: Pick<Store, 'range'>,
  {
    from,
    to,
    namespace,
  }: { readonly from: number; readonly to: number; readonly namespace: string | undefined },
): Promise<Difference[]> {
  return diffRevisions(
    await readModRevisions(store, from, namespace),
    await readModRevisions(store, to, namespace),
  );
}

type ObjectRevisions = ReadonlyMap<
  string,
  { readonly location: ObjectLocation; readonly modRevision: number }
>;

async function readModRevisions(
  store: Pick<Store, 'range'>,
  revision: number,
  namespace: string | undefined,
): Promise<ObjectRevisions> {
  const revisionsByObject = new Map<string, { location: ObjectLocation; modRevision: number }>();
  let key: Uint8Array = registryPrefix;
  for (let keysRead = 0; keysRead < keysMax; ) {
    const { kvs, more } = await store.range(
      {
        key,
        rangeEnd: prefixEnd(registryPrefix),
        revision,
        keysOnly: true,
        limit: pageSize,
      },
      { deadlineMs },
    );
    for (const { key: objectKey, modRevision } of kvs) {
      const location = parseObjectKey(Buffer.from(objectKey).toString());
      if (location === undefined || (namespace !== undefined && location.namespace !== namespace)) continue;
      revisionsByObject.set(`${location.group}/${location.resource}/${location.namespace}/${location.name}`, {
        location,
        modRevision,
      });
    }
    const lastEntry = kvs.at(-1);
    if (!more || lastEntry === undefined) return revisionsByObject;
    keysRead += kvs.length;
    key = Uint8Array.from([...lastEntry.key, 0]);
  }
  throw new StoreError('requestTooLarge', `more than ${keysMax} objects: choose a namespace or an object`);
}

function diffRevisions(before: ObjectRevisions, after: ObjectRevisions): Difference[] {
  const result: Difference[] = [];
  for (const [key, { location, modRevision }] of after) {
    const previousEntry = before.get(key);
    if (previousEntry === undefined) result.push({ ...location, type: 'created' });
    else if (previousEntry.modRevision !== modRevision) result.push({ ...location, type: 'updated' });
  }
  for (const [key, { location }] of before)
    if (!after.has(key)) result.push({ ...location, type: 'deleted' });
  return result;
}
