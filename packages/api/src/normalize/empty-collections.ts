// Go distinguishes an empty list or map from an absent one until the object is stored, and validation errors
// print them as `[]` or `{}`, and as `null`. Normalization runs before validation, so it records here what
// the client sent.

const droppedByOwner = new WeakMap<object, Map<string, unknown>>();
const addedLists = new WeakSet<object>();

export function recordDropped(owner: object, name: string, collection: unknown): void {
  droppedByOwner.set(owner, (droppedByOwner.get(owner) ?? new Map<string, unknown>()).set(name, collection));
}

/** Returns the empty list or map that normalization has removed from `owner`, or undefined. */
export function droppedCollection(owner: unknown, name: string): unknown {
  return typeof owner === 'object' && owner !== null ? droppedByOwner.get(owner)?.get(name) : undefined;
}

/**
 * Gives `copy` and its nested objects the records of `source`, except for the fields that `copy` has, even as
 * undefined. Returns `copy`.
 */
export function inheritDropped<T>(copy: T, source: unknown): T {
  if (typeof copy !== 'object' || copy === null || typeof source !== 'object' || source === null) return copy;
  if (copy === source) return copy;
  for (const [name, collection] of droppedByOwner.get(source) ?? [])
    if (!Object.hasOwn(copy, name)) recordDropped(copy, name, collection);
  const sourceFields = new Map(Object.entries(source));
  for (const [name, value] of Object.entries(copy)) inheritDropped(value, sourceFields.get(name));
  return copy;
}

/** Returns an empty list that stands for an absent one. */
export function createAddedList(): unknown[] {
  const list: unknown[] = [];
  addedLists.add(list);
  return list;
}

export function isAddedList(list: readonly unknown[]): boolean {
  return list.length === 0 && addedLists.has(list);
}
