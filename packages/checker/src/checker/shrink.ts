/**
 * Shrinks a failing input with delta debugging (Zeller and Hildebrandt 2002). Proposes to omit halves of a
 * list, then quarters, down to single items, until no item can be omitted. The caller tries each proposal. If
 * the failure remains, the caller removes at least the omitted items from the list that `current` returns.
 */
export function* omissions<T>(current: () => readonly T[]): Generator<{ omitted: T[]; rest: T[] }> {
  for (let size = Math.ceil(current().length / 2); size >= 1; size = Math.ceil(size / 2)) {
    const { length } = current();
    for (let from = 0; from < current().length; ) {
      const items = current();
      yield { omitted: items.slice(from, from + size), rest: items.toSpliced(from, size) };
      if (current().length === items.length) from += size;
    }
    if (size === 1 && current().length === length) return;
  }
}
