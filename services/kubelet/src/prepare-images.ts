import { fileURLToPath } from 'node:url';

/** Returns the path of the program that pulls and unpacks images without a kubelet. */
export function prepareImagesProgramPath(): string {
  return fileURLToPath(new URL('./prepare-images-main.js', import.meta.url));
}
