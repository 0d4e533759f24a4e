import { hiddenFolders } from '../contract.js';
import { diskPath, Files, type TextDisk } from '../pods/system/files.js';
import { TabError } from '../run/inputs.js';

/** These names need no quotes in a command. */
const fileNamePattern = /^\w[\w./-]*$/;

/** Lists the user's files, without the entries of empty folders. */
export function listFiles(disk: TextDisk): { name: string; text: string }[] {
  return [...disk].filter(([name]) => !name.endsWith('/')).map(([name, text]) => ({ name, text }));
}

/**
 * Throws TabError unless the dashboard's editor may save a file under this name. `seenText` is the text that
 * the user has agreed to replace, or null for a new file.
 */
export function checkSave(disk: TextDisk, name: string, seenText: string | null): void {
  if (!fileNamePattern.test(name))
    throw new TabError('A file name may contain only letters, digits and . / - _');
  const path = diskPath(name);
  const parents = path.split('/').map((_, index, segments) => segments.slice(0, index).join('/'));
  const systemFolder = [...hiddenFolders, '/dev'].find((folder) => `/${path}/`.startsWith(`${folder}/`));
  if (systemFolder !== undefined) throw new TabError(`The editor cannot save files in ${systemFolder}.`);
  if (name.endsWith('/') || new Files(disk).list(path) !== undefined)
    throw new TabError(`${name} is a folder. Choose another name.`);
  if (path !== name) throw new TabError(`Write ${name} as ${path}.`);
  const parentFile = parents.find((parent) => disk.has(parent));
  if (parentFile !== undefined)
    throw new TabError(`${parentFile} is a file, not a folder. Choose another name.`);
  if ((disk.get(name) ?? null) !== seenText)
    throw new TabError(`${name} has just changed, and was not saved.`);
}
