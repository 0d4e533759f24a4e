// The small files next to the directory of the write-ahead log. README.md describes them.

import { DamagedDocumentError, type Disk, decodeDocument, encodeDocument } from '@kubelab/world';

const endFormat = 1;
const endPath = (directory: string) => `${directory}-end.json`;
const lossPath = (directory: string) => `${directory}-lost`;
const divergencePath = (directory: string) => `${directory}-diverged`;

/** A position in the segment with this sequence number. */
export interface LogEnd {
  readonly sequence: number;
  readonly position: number;
}

/** Records a position up to which the log is synced. */
export function writeLogEnd(disk: Disk, directory: string, end: LogEnd): Promise<void> {
  return disk.writeFileAtomic(endPath(directory), encodeDocument(endFormat, end));
}

/** Undefined if the file is missing or damaged, which says nothing about the log itself. */
export async function readLogEnd(disk: Disk, directory: string): Promise<LogEnd | undefined> {
  const path = endPath(directory);
  if (!(await disk.exists(path))) return undefined;
  try {
    const { sequence, position } = decodeDocument(path, await disk.readFile(path), endFormat);
    return typeof sequence === 'number' && typeof position === 'number' ? { sequence, position } : undefined;
  } catch (error) {
    if (error instanceof DamagedDocumentError) return undefined;
    throw error;
  }
}

export async function removeLogEnd(disk: Disk, directory: string): Promise<void> {
  await disk.remove(endPath(directory));
}

export const isMarkedAsLost = (disk: Disk, directory: string): Promise<boolean> =>
  disk.exists(lossPath(directory));

export async function markAsLost(disk: Disk, directory: string): Promise<void> {
  await disk.writeFileAtomic(lossPath(directory), 'This member has lost data, and must not vote yet.\n');
}

export async function markAsRepaired(disk: Disk, directory: string): Promise<void> {
  await disk.remove(lossPath(directory));
  await disk.syncDirectory(directory.slice(0, directory.lastIndexOf('/')));
}

export const isMarkedAsDiverged = (disk: Disk, directory: string): Promise<boolean> =>
  disk.exists(divergencePath(directory));

export async function markAsDiverged(disk: Disk, directory: string): Promise<void> {
  await disk.writeFileAtomic(
    divergencePath(directory),
    'This member has data that the others do not have.\n',
  );
}
