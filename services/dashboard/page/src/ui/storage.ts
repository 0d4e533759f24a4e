/** The browser's storage. It may be full, or blocked by the browser's settings, and then stores nothing. */
export class BrowserStorage {
  readonly #name: 'localStorage' | 'sessionStorage';

  constructor(name: 'localStorage' | 'sessionStorage') {
    this.#name = name;
  }

  read(key: string): string | undefined {
    return this.#access((storage) => storage.getItem(key)) ?? undefined;
  }

  /** Returns undefined if the value is missing, or is not JSON. */
  readJson(key: string): unknown {
    try {
      return JSON.parse(this.read(key) ?? '');
    } catch (error) {
      if (error instanceof SyntaxError) return undefined;
      throw error;
    }
  }

  /** Returns false if the browser refuses. The previous value then stays. */
  write(key: string, text: string): boolean {
    const isWritten = this.#access((storage) => {
      storage.setItem(key, text);
      return true;
    });
    return isWritten ?? false;
  }

  remove(key: string): void {
    this.#access((storage) => storage.removeItem(key));
  }

  keys(): string[] {
    return this.#access((storage) => Object.keys(storage)) ?? [];
  }

  /** Reports changes by other tabs. `key` is null if everything was cleared. */
  onChange(listener: (key: string | null) => void): void {
    addEventListener('storage', ({ key, storageArea }) => {
      if (this.#access((storage) => storage === storageArea)) listener(key);
    });
  }

  #access<T>(work: (storage: Storage) => T): T | undefined {
    try {
      // If site data is blocked, reading the property throws. Firefox can also set it to null.
      const storage: Storage | null = window[this.#name];
      return storage === null ? undefined : work(storage);
    } catch (error) {
      if (error instanceof DOMException) return undefined;
      throw error;
    }
  }
}

/** Shared by all tabs of this origin, and kept when they close. */
export const originStorage = new BrowserStorage('localStorage');
/** Belongs to this tab, and survives a reload. A duplicated tab gets a copy. */
export const tabStorage = new BrowserStorage('sessionStorage');
