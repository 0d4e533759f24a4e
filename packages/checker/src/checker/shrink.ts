/**
 * Shrinks a failing input with delta debugging (Zeller and Hildebrandt 2002). Proposes to omit halves of a
 * list, then quarters, down to single items, until no item can be omitted. The caller tries each proposal. If
 * the failure remains, the caller removes at least the omitted items from the list that `getItems` returns.
 */
export function* shrinkCandidates<T>(getItems: () => readonly T[]): Generator<{ omitted: T[]; rest: T[] }> {
  for (
    let chunkSize = Math.ceil(getItems().length / 2);
    chunkSize >= 1;
    chunkSize = Math.ceil(chunkSize / 2)
  ) {
    const { length } = getItems();
    for (let chunkStart = 0; chunkStart < getItems().length; ) {
      const items = getItems();
      yield {
        omitted: items.slice(chunkStart, chunkStart + chunkSize),
        rest: items.toSpliced(chunkStart, chunkSize),
      };
      if (getItems().length === items.length) chunkStart += chunkSize;
    }
    if (chunkSize === 1 && getItems().length === length) return;
  }
}
