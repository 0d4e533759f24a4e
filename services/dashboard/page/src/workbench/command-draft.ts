// The unsaved text of a command that has opened the editor, such as `kubectl edit`.

import { ask } from '../tab/question.js';
import { tabStorage } from '../ui/storage.js';
import { storedList } from '../ui/stored-list.js';
import type { CommandRun } from './model/transcript.js';

export type Edit = NonNullable<CommandRun['edit']>;

/** The name and the text that the command has opened, and the current text. It survives a reload. */
const storedDraft = storedList(tabStorage, 'kubelab-command-draft');

export function editedText(edit: Edit): string {
  const [name, openedText, text = ''] = storedDraft.value;
  return name === edit.name && openedText === edit.text ? text : edit.text;
}

export function setEditedText(edit: Edit, text: string): void {
  storedDraft.value = [edit.name, edit.text, text];
}

export function clearEditedText(): void {
  storedDraft.value = [];
}

export function isEdited(edit: Edit | undefined): boolean {
  return edit !== undefined && editedText(edit) !== edit.text;
}

export function askToDiscard(name: string): Promise<boolean> {
  const text = `Your changes to ${name} are not saved.`;
  return ask({ title: 'Discard your changes?', text, actionLabel: 'Discard' });
}

/** Returns whether the edit may be cancelled. Asks if it has changes. */
export async function discardEdit(edit: Edit): Promise<boolean> {
  if (isEdited(edit) && !(await askToDiscard(edit.name))) return false;
  clearEditedText();
  return true;
}
