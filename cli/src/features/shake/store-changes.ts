import { isKubeObject } from '@kubelab/api';
import { type ChangeType, resourceOfKey, type StoreChange } from '@kubelab/checker/objects';
import { type KeyValue, prefixEnd, type Store } from '@kubelab/store';

const decoder = new TextDecoder();
const registryPrefix = new TextEncoder().encode('/registry/');
const allObjects = { key: registryPrefix, rangeEnd: prefixEnd(registryPrefix) };

/**
 * Calls `onChange` for every existing object before resolving, and then for each change until the signal
 * aborts. `kubelab shake` watches the store directly because, unlike the API, the store orders changes across
 * all kinds, including CRDs that the operator creates later.
 */
export async function followStore(
  store: Store,
  signal: AbortSignal,
  { onChange, onError }: { onChange(change: StoreChange): void; onError(error: unknown): void },
): Promise<void> {
  const emitChange = (type: ChangeType, storedEntry: KeyValue, revision: number) => {
    const resource = resourceOfKey(decoder.decode(storedEntry.key));
    const object: unknown = JSON.parse(decoder.decode(storedEntry.value));
    if (isKubeObject(object)) onChange({ type, resource, object, revision });
  };
  const { header, kvs } = await store.range(allObjects);
  for (const kv of kvs) emitChange('ADDED', kv, header.revision);
  const watch = store.watch({ ...allObjects, startRevision: header.revision + 1, prevKv: true }, { signal });
  const forwardEvents = async () => {
    for await (const { events } of watch)
      for (const { type, kv, prevKv } of events) {
        if (type === 'put') emitChange(kv.version === 1 ? 'ADDED' : 'MODIFIED', kv, kv.modRevision);
        else if (prevKv !== undefined) emitChange('DELETED', prevKv, kv.modRevision);
      }
  };
  forwardEvents().catch(onError);
}
