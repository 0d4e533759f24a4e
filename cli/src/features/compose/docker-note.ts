import type { ClusterOptions } from '@kubelab/supervisor/cluster';
import { decodeDocument, encodeDocument, type World } from '@kubelab/world';

/**
 * The services whose containers Docker has yet to start or remove. They are stored in a file next to the
 * host's copy of cluster.json. It exists from before a change is stored until Docker has done its part.
 */
export interface DockerNote {
  readonly start: readonly string[];
  readonly remove: readonly string[];
}

export const emptyNote: DockerNote = { start: [], remove: [] };

/** The folder `.kubelab/compose`, as the command line sees it in its container. */
export const machineCopyInContainer = '/out/compose';

export const noteFile = (machineCopy: string): string => `${machineCopy}/unfinished.json`;

export async function hasNote(
  { disk }: World,
  { containers, fromMachine, dataDirectory }: ClusterOptions,
): Promise<boolean> {
  return containers === true && disk.exists(noteFile(fromMachine ? dataDirectory : machineCopyInContainer));
}

export async function readNote({ disk }: World, machineCopy: string): Promise<DockerNote | undefined> {
  const path = noteFile(machineCopy);
  if (!(await disk.exists(path))) return undefined;
  const { start, remove } = decodeDocument(path, await disk.readFile(path), 1);
  const names = (list: unknown) => String(list).match(/[a-z][a-z-]*-\d+/g) ?? [];
  return { start: names(start), remove: names(remove) };
}

export function writeNote({ disk }: World, machineCopy: string, note: DockerNote): Promise<void> {
  return disk.writeFileAtomic(noteFile(machineCopy), encodeDocument(1, { ...note }), { mode: 0o644 });
}
