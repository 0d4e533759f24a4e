/** Lists of values by key, each in the order of insertion. */
export class Multimap<Key, Value> extends Map<Key, Value[]> {
  static of<Key, Value>(
    values: Iterable<Value>,
    keysOf: (value: Value) => readonly Key[],
  ): Multimap<Key, Value> {
    const map = new Multimap<Key, Value>();
    for (const value of values) {
      for (const key of new Set(keysOf(value))) map.add(key, value);
    }
    return map;
  }

  add(key: Key, value: Value): void {
    const list = this.get(key);
    if (list === undefined) this.set(key, [value]);
    else list.push(value);
  }

  list(key: Key): readonly Value[] {
    return this.get(key) ?? [];
  }
}
