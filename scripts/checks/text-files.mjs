import { readdirSync } from 'node:fs';
import { join } from 'node:path';

const skippedNamePattern = /^(\.(?!github$|ci$)|(dist|node_modules|coverage)$)/;
/** Fixtures hold the output of earlier releases, which is never edited. */
const fixturePattern = /\/fixtures\/(?!.*README\.md$)/;
const textFilePattern =
  /\.(md|[cm]?[jt]sx?|ya?ml|json|sh|cmd|html|txt|py)$|^(kubelab|Dockerfile|\.ci\/[\w-]+)$/;

/** Returns the paths of text files relative to `root`, without build output and fixtures. */
export function listTextFiles(root, folder = '.') {
  return readdirSync(join(root, folder), { withFileTypes: true }).flatMap((file) => {
    const path = join(folder, file.name);
    if (skippedNamePattern.test(file.name)) return [];
    if (file.isDirectory()) return listTextFiles(root, path);
    return file.isFile() && textFilePattern.test(path) && !fixturePattern.test(path) ? [path] : [];
  });
}
