/**
 * A value that can be replaced while a component runs, such as the list of apiservers. It holds plain data,
 * which is compared as JSON.
 */
export class LiveValue<T> {
  #current: T;
  readonly #listeners = new Set<(value: T) => void>();

  constructor(initialValue: T) {
    this.#current = initialValue;
  }

  get current(): T {
    return this.#current;
  }

  /**
   * Replaces the value and calls the listeners in the order in which they were added. Does nothing if the
   * value is unchanged.
   */
  set(value: T): void {
    if (JSON.stringify(value) === JSON.stringify(this.#current)) return;
    this.#current = value;
    for (const listener of [...this.#listeners]) if (this.#listeners.has(listener)) listener(value);
  }

  /** Calls the listener with each later value, until the returned function is called. */
  onChange(listener: (value: T) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }
}

/** The type of an option that is either fixed or updated at run time. */
export type MaybeLive<T> = T | LiveValue<T>;

export function currentValueOf<T>(value: MaybeLive<T>): T {
  return value instanceof LiveValue ? value.current : value;
}

/** Like `LiveValue.onChange()`. A fixed value never calls the listener. */
export function onChange<T>(value: MaybeLive<T>, listener: (value: T) => void): () => void {
  return value instanceof LiveValue ? value.onChange(listener) : () => {};
}

/**
 * Returns the converted value of `source`, which is updated whenever the source changes. If `convert` throws
 * during an update, the result is unchanged and the source's set() throws.
 */
export function mapLiveValue<T, U>(source: MaybeLive<T>, convert: (value: T) => U): MaybeLive<U> {
  if (!(source instanceof LiveValue)) return convert(source);
  const result = new LiveValue(convert(source.current));
  source.onChange((value) => result.set(convert(value)));
  return result;
}

interface EntryResource {
  /** Called when the entry has been removed, or its value has changed. */
  end(): void;
}

/** Keeps one object for each entry of a record that may change, such as a connection for each component. */
export class ResourceMap<V, T extends EntryResource> {
  readonly #create: (name: string, value: V) => T;
  #cache = new Map<string, { readonly text: string; readonly made: T }>();
  /** Stops reacting to changes of the record. The caller must still close the existing objects. */
  readonly stop: () => void;

  constructor(entries: MaybeLive<Readonly<Record<string, V>>>, create: (name: string, value: V) => T) {
    this.#create = create;
    this.#update(currentValueOf(entries));
    this.stop = onChange(entries, (newEntries) => this.#update(newEntries));
  }

  get(name: string): T | undefined {
    return this.#cache.get(name)?.made;
  }

  /** In the order of the record. */
  values(): T[] {
    return [...this.#cache.values()].map(({ made }) => made);
  }

  #update(entries: Readonly<Record<string, V>>): void {
    for (const [name, { text, made }] of this.#cache) {
      if (JSON.stringify(entries[name]) === text) continue;
      this.#cache.delete(name);
      made.end();
    }
    const updatedEntries = Object.entries(entries).map(([name, value]) => {
      const cacheEntry = this.#cache.get(name) ?? {
        text: JSON.stringify(value),
        made: this.#create(name, value),
      };
      return [name, cacheEntry] as const;
    });
    this.#cache = new Map(updatedEntries);
  }
}
