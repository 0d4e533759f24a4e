import { fileURLToPath } from 'node:url';

/** Returns the path of a script in supervisor/assets. */
export function assetPath(name: string): string {
  return fileURLToPath(new URL(`../../../assets/${name}`, import.meta.url));
}
