import { signal } from '@preact/signals';
import { originStorage } from './ui/storage.js';

export type Theme = 'system' | 'light' | 'dark';

const storageKey = 'kubelab-theme';
const prefersDark = matchMedia('(prefers-color-scheme: dark)');

function readStoredTheme(): Theme {
  const value = originStorage.read(storageKey);
  return value === 'light' || value === 'dark' ? value : 'system';
}

export const theme = signal<Theme>(readStoredTheme());
/** The theme in use, with `system` resolved. Canvases read their colours again when it changes. */
export const effectiveTheme = signal<'light' | 'dark'>('light');

export function startTheme(): void {
  const applyTheme = () => {
    const resolvedTheme = theme.value === 'system' ? (prefersDark.matches ? 'dark' : 'light') : theme.value;
    document.documentElement.dataset.theme = resolvedTheme;
    effectiveTheme.value = resolvedTheme;
  };
  prefersDark.addEventListener('change', applyTheme);
  theme.subscribe(applyTheme);
}

export function setTheme(newTheme: Theme): void {
  if (newTheme === 'system') originStorage.remove(storageKey);
  else originStorage.write(storageKey, newTheme);
  theme.value = newTheme;
}
