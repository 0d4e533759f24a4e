import { storedList } from '../ui/stored.js';

/** The learner's progress, kept in this browser. */
type Achievement = 'lab' | 'chapter' | 'exercise';

const achievementsMax = 2_000;
const achieved = storedList(localStorage, 'kubelab-progress');

export function hasAchieved(kind: Achievement, name: string): boolean {
  return achieved.value.includes(`${kind}/${name}`);
}

export function achieve(kind: Achievement, name: string): void {
  if (!hasAchieved(kind, name))
    achieved.value = [...achieved.value, `${kind}/${name}`].slice(-achievementsMax);
}

export function forgetProgress(kind: Achievement): void {
  achieved.value = achieved.value.filter((entry) => !entry.startsWith(`${kind}/`));
}
