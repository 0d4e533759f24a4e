import { isObject, type JsonObject } from '@kubelab/api/json';
import { useEffect, useState } from 'preact/hooks';
import type { FeedOptions } from './feed.js';
import { type Kind, pathOf } from './model/kinds.js';
import { parseRow, type RawRow } from './model/table.js';
import { useFeed } from './use-feed.js';

export interface ObjectState {
  readonly object: JsonObject | undefined;
  readonly error: Error | undefined;
  /** The object was deleted. `object` contains its last state. */
  readonly isDeleted: boolean;
  /** `object` is a copy from the history service, with hidden values. It must never be written back. */
  readonly isRedacted: boolean;
}

interface KeyedObject {
  readonly key: string;
  readonly object: JsonObject;
  readonly isRedacted: boolean;
}

/** Follows one object with a watch on its name. After its deletion, its last state remains visible. */
export function useObject(
  path: string,
  kind: Kind,
  { namespace, name }: { readonly namespace: string; readonly name: string },
): ObjectState {
  const feed = useFeed<KeyedObject>(
    path,
    (): FeedOptions<KeyedObject> => ({
      path: pathOf(kind, { namespace }),
      includeObject: 'Object',
      fieldSelector: `metadata.name=${name}`,
      watchable: kind.verbs.includes('watch'),
      toItem: keyedObjectOf,
    }),
  );
  const [lastSeenItem, setLastSeenItem] = useState<KeyedObject | undefined>(undefined);
  const version = feed?.version.value;
  const [item] = feed?.items.toSortedArray() ?? [];
  useEffect(() => {
    if (item !== undefined) setLastSeenItem(item);
  }, [item, version]);
  const state = feed?.state.value ?? { kind: 'loading' };
  const { object, isRedacted = false } = item ?? lastSeenItem ?? {};
  // During an API outage, the list contains only the last known objects from the history service.
  if (state.kind === 'last-known' && object === undefined)
    return {
      object,
      error: new Error('the API is unavailable, and history-0 has no copy of this object'),
      isDeleted: false,
      isRedacted,
    };
  const isGone = state.kind === 'live' && item === undefined;
  if (isGone && object === undefined)
    return {
      object,
      error: new Error(`there is no ${kind.kind} called ${name}`),
      isDeleted: true,
      isRedacted,
    };
  return { object, error: state.kind === 'broken' ? state.error : undefined, isDeleted: isGone, isRedacted };
}

/** Keeps the row's whole object, which includes kind and apiVersion, under the row's key. */
function keyedObjectOf(row: RawRow, _columns: unknown, isRedacted: boolean): KeyedObject {
  return { key: parseRow(row).key, object: isObject(row.object) ? row.object : {}, isRedacted };
}
