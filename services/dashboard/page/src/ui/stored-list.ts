import { type Signal, signal } from '@preact/signals';

/**
 * Returns a signal whose list of strings is persisted in `storage`. If the browser refuses to store it, the
 * list is kept only in memory.
 */
export function storedList(storage: Storage, key: string): Signal<readonly string[]> {
  const list = signal(parseList(storage.getItem(key)));
  list.subscribe((texts) => {
    try {
      if (texts.length === 0) storage.removeItem(key);
      else storage.setItem(key, JSON.stringify(texts));
    } catch (error) {
      if (!(error instanceof DOMException)) throw error;
    }
  });
  addEventListener('storage', (event) => {
    if (event.key === key && event.storageArea === storage) list.value = parseList(event.newValue);
  });
  return list;
}

function parseList(text: string | null): readonly string[] {
  try {
    const value: unknown = JSON.parse(text ?? '[]');
    return Array.isArray(value) ? value.filter((item) => typeof item === 'string') : [];
  } catch (error) {
    if (error instanceof SyntaxError) return [];
    throw error;
  }
}
