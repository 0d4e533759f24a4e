/**
 * Shrinks a failing input with delta debugging (Zeller and Hildebrandt 2002). Proposes to omit halves of a
 * list, then quarters, down to single items, until no item can be omitted. The caller tries each proposal. If
 * the failure remains, the caller removes at least the omitted items from the list that `getItems` returns.
 */
export function* shrinkCandidates<T>(getItems: () => readonly T[]): Generator<{ omitted: T[]; rest: T[] }> {
  for (let size = Math.ceil(getItems().length / 2); size >= 1; size = Math.ceil(size / 2)) {
    const { length } = getItems();
    for (let chunkStart = 0; chunkStart < getItems().length; ) {
      const items = getItems();
      yield { omitted: items.slice(chunkStart, chunkStart + size), rest: items.toSpliced(chunkStart, size) };
      if (getItems().length === items.length) chunkStart += size;
    }
    if (size === 1 && getItems().length === length) return;
  }
}
