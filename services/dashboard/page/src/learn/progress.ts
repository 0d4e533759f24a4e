import { originStorage } from '../ui/storage.js';
import { storedList } from '../ui/stored-list.js';

/** The learner's progress, stored in localStorage. */
type ProgressKind = 'lab' | 'chapter' | 'exercise';

const completedItemsMax = 2_000;
const completedItems = storedList(originStorage, 'kubelab-progress');

export function isCompleted(kind: ProgressKind, name: string): boolean {
  return completedItems.value.includes(`${kind}/${name}`);
}

export function markCompleted(kind: ProgressKind, name: string): void {
  if (!isCompleted(kind, name))
    completedItems.value = [...completedItems.value, `${kind}/${name}`].slice(-completedItemsMax);
}

export function resetProgress(kind: ProgressKind): void {
  completedItems.value = completedItems.value.filter((entry) => !entry.startsWith(`${kind}/`));
}
