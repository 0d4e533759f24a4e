import { isKubeObject, type KubeObject } from '@kubelab/api';
import { type KeyValue, prefixEnd, type Store } from '@kubelab/store';
import type { ChangeType } from './contract.js';

export interface StoreChange {
  readonly type: ChangeType;
  readonly resource: string;
  readonly object: KubeObject;
  readonly revision: number;
}

const decoder = new TextDecoder();
/** The keys of objects are `/registry/GROUP/PLURAL/...`, with `core` for the group without a name. */
const registryPrefix = new TextEncoder().encode('/registry/');
const allObjects = { key: registryPrefix, rangeEnd: prefixEnd(registryPrefix) };

export function resourceOf({
  group,
  resource,
}: {
  readonly group: string;
  readonly resource: string;
}): string {
  return group === '' ? resource : `${resource}.${group}`;
}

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
    const [, , group = '', plural = ''] = decoder.decode(storedEntry.key).split('/');
    const resource = resourceOf({ group: group === 'core' ? '' : group, resource: plural });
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
