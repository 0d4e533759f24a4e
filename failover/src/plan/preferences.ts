/** Narrows a list of candidates by preferences, strongest first. */
import { isHeadless, type ServedPort } from './ports.js';

export type Preference<T> = (candidate: T) => boolean;

/** Applies each preference that leaves at least one candidate. */
export function applyPreferences<T>(
  candidates: readonly T[],
  preferences: readonly Preference<NoInfer<T>>[],
): readonly T[] {
  return preferences.reduce(
    (remaining, prefers) => (remaining.some(prefers) ? remaining.filter(prefers) : remaining),
    candidates,
  );
}

/** Chooses among Services of the same pods. A Service for read replicas would hide a failed primary. */
export const servicePreferences: readonly Preference<ServedPort>[] = [
  ({ service }) => !/-(r|ro|read|readonly|repl|replicas?|secondary)$/.test(service.metadata.name),
  ({ service }) => !isHeadless(service),
  ({ service }) => !service.spec?.publishNotReadyAddresses,
];
