import { storedList } from '../ui/stored.js';

/** The learner's progress, stored in localStorage. */
type ProgressKind = 'lab' | 'chapter' | 'exercise';

const achievementsMax = 2_000;
const completed = storedList(localStorage, 'kubelab-progress');

export function isCompleted(kind: ProgressKind, name: string): boolean {
  return completed.value.includes(`${kind}/${name}`);
}

export function markCompleted(kind: ProgressKind, name: string): void {
  if (!isCompleted(kind, name))
    completed.value = [...completed.value, `${kind}/${name}`].slice(-achievementsMax);
}

export function resetProgress(kind: ProgressKind): void {
  completed.value = completed.value.filter((entry) => !entry.startsWith(`${kind}/`));
}
