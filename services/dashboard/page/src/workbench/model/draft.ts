/** The user's files: their texts by name. */
export type FileTexts = ReadonlyMap<string, string>;

/** What the file editor shows. */
export interface Draft {
  readonly name: string;
  readonly text: string;
  /** The file as the user last saw it, when it was opened or saved. */
  readonly base: { readonly name: string; readonly text: string };
}

export function draftOf(name: string, text: string): Draft {
  return { name, text, base: { name, text } };
}

export function hasChanges({ text, base }: Draft): boolean {
  return text !== base.text;
}

/** A draft without changes follows its file. Returns the same draft if there is nothing to update. */
export function refreshDraft(draft: Draft, files: FileTexts): Draft {
  const text = files.get(draft.base.name);
  if (text === undefined || text === draft.base.text) return draft;
  if (hasChanges(draft) && text !== draft.text) return draft;
  return { name: draft.name, text, base: { name: draft.base.name, text } };
}

/** Returns why saving would overwrite a text that the user has not seen. */
export function findConflict(
  { name, text, base }: Draft,
  files: FileTexts,
): 'exists' | 'changed' | undefined {
  const fileText = files.get(name);
  if (fileText === undefined || fileText === text) return undefined;
  if (name !== base.name) return 'exists';
  return fileText === base.text ? undefined : 'changed';
}
