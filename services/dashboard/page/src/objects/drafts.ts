import type { JsonObject } from '@kubelab/api/json';
import { computed, signal } from '@preact/signals';
import { guardUnload } from '../ui/unload-guard.js';

/** An open edit of an object. */
export interface Draft {
  /** The link to the object, which identifies the draft. */
  readonly link: string;
  /** `ConfigMap default/settings` */
  readonly title: string;
  /** The object at the beginning of the edit. The edit is refused if the object has changed since then. */
  readonly base: JsonObject;
  readonly initialText: string;
  readonly text: string;
}

/**
 * The open edits by their links. They outlive their views, but are never written to the browser's storage,
 * because any object may contain credentials.
 */
export const drafts = signal<ReadonlyMap<string, Draft>>(new Map());
export const unsavedDrafts = computed(() =>
  [...drafts.value.values()].filter(({ text, initialText }) => text !== initialText),
);

export function setDraft(draft: Draft): void {
  drafts.value = new Map(drafts.peek()).set(draft.link, draft);
}

export function discardDraft(link: string): void {
  drafts.value = new Map([...drafts.peek()].filter(([key]) => key !== link));
}

export function discardDraftIfUnchanged(link: string): void {
  if (!unsavedDrafts.peek().some((draft) => draft.link === link)) discardDraft(link);
}

guardUnload(() => unsavedDrafts.peek().length > 0);
