import { type Signal, signal } from '@preact/signals';
import type { BrowserStorage } from './storage.js';

/**
 * Returns a signal whose list of strings is persisted in `storage`. If the browser refuses to store it, the
 * list is kept only in memory.
 */
export function storedList(storage: BrowserStorage, key: string): Signal<readonly string[]> {
  const readList = (): readonly string[] => {
    const value = storage.readJson(key);
    return Array.isArray(value) ? value.filter((item) => typeof item === 'string') : [];
  };
  const list = signal(readList());
  list.subscribe((texts) => {
    if (texts.length === 0) storage.remove(key);
    else storage.write(key, JSON.stringify(texts));
  });
  storage.onChange((changedKey) => {
    if (changedKey === key) list.value = readList();
  });
  return list;
}
