import {
  type CheckOptions,
  checkLinearizable,
  historyUpTo,
  type Order,
  searchOrder,
} from './linearizability.js';
import type { HistoryEntry, Model } from './model.js';
import { shrinkCandidates } from './shrink.js';

/** A non-linearizable history, shrunk to as few operations as the checker could manage. */
export interface Counterexample<State, Operation> {
  readonly model: Model<State, Operation>;
  /** The key, set or group of keys whose operations are not linearizable. */
  readonly partition: string;
  readonly history: readonly HistoryEntry<Operation>[];
  /** The longest valid sequential order that the checker found. */
  readonly order: Order<State, Operation>;
  /** Number of operations in the partition's history before it was shrunk. */
  readonly originalOperationCount: number;
}

/**
 * Shrinking repeats the linearizability search on ever smaller histories. These limit the number of searches,
 * and the search states (configurations) that each may visit. When the searches are used up, the smallest
 * history found so far is returned.
 */
const searchesMax = 3_000;
const shrinkConfigurationsMax = 100_000;

/**
 * Returns the smallest counterexample, or undefined when the history has no violation. An operation is only
 * removed together with every operation that observed it, so a violation in the remaining history is also a
 * violation in the whole history (`Model.observes`).
 */
export function findCounterexample<State, Operation>(
  model: Model<State, Operation>,
  history: readonly HistoryEntry<Operation>[],
  options: CheckOptions = {},
): Counterexample<State, Operation> | undefined {
  const { violation } = checkLinearizable(model, history, options);
  if (violation === undefined) return undefined;
  const shrunkHistory = shrink(model, violation.history);
  return {
    model,
    partition: violation.partition,
    history: shrunkHistory,
    order: searchOrder(model, shrunkHistory),
    originalOperationCount: violation.history.length,
  };
}

function shrink<State, Operation>(
  model: Model<State, Operation>,
  history: readonly HistoryEntry<Operation>[],
): readonly HistoryEntry<Operation>[] {
  let entries: readonly HistoryEntry<Operation>[] = [...history].sort((a, b) => a.calledAtMs - b.calledAtMs);
  let searchCount = 0;
  const hasViolation = (candidate: readonly HistoryEntry<Operation>[]): boolean => {
    searchCount += 1;
    return (
      searchOrder(model, candidate, { configurationsMax: shrinkConfigurationsMax }).verdict === 'violation'
    );
  };
  for (const { omitted } of shrinkCandidates(() => entries)) {
    if (searchCount >= searchesMax) break;
    const remainingEntries = removeWithObservers(model, entries, new Set(omitted));
    if (remainingEntries.length > 0 && hasViolation(remainingEntries)) entries = remainingEntries;
  }
  // In the smaller history the failure may come earlier. Operations called after the failure are not needed.
  const { failsAtMs } = searchOrder(model, entries);
  const truncated = historyUpTo(model, entries, failsAtMs);
  return searchOrder(model, truncated).verdict === 'violation' ? truncated : entries;
}

/**
 * Returns the history without the operations in `removedEntries`, and without all operations that observed
 * them, directly or indirectly.
 */
function removeWithObservers<State, Operation>(
  model: Model<State, Operation>,
  entries: readonly HistoryEntry<Operation>[],
  removedEntries: Set<HistoryEntry<Operation>>,
): readonly HistoryEntry<Operation>[] {
  const pendingEntries = [...removedEntries];
  for (let entry = pendingEntries.pop(); entry !== undefined; entry = pendingEntries.pop()) {
    const { operation } = entry;
    if (!model.isWrite(operation)) continue;
    for (const otherEntry of entries) {
      if (removedEntries.has(otherEntry) || !model.observes(otherEntry.operation, operation)) continue;
      removedEntries.add(otherEntry);
      pendingEntries.push(otherEntry);
    }
  }
  return entries.filter((entry) => !removedEntries.has(entry));
}

/**
 * Formats a counterexample for a terminal: one line for each operation in order of its call, then the state
 * that the longest possible order leads to.
 */
export function describeCounterexample<State, Operation>(
  counterexample: Counterexample<State, Operation>,
): string[] {
  const { model, history, order } = counterexample;
  const startMs = Math.min(...history.map((entry) => entry.calledAtMs));
  const formatTime = (ms: number) =>
    (ms === Number.POSITIVE_INFINITY ? '...' : (ms - startMs).toFixed(1)).padStart(9);
  const lines = [...history]
    .sort((a, b) => a.calledAtMs - b.calledAtMs)
    .map((entry) => {
      const { call, response } = model.describe(entry.operation);
      const position = order.placed.findIndex((placed) => placed.entry === entry);
      const annotation =
        entry === order.unplaceable ? '  <- has no place' : position === -1 ? '' : `  (${position + 1})`;
      return `${formatTime(entry.calledAtMs)} ..${formatTime(entry.returnedAtMs)} ms  ${entry.client.padEnd(16)} ${call} -> ${response}${annotation}`;
    });
  const state = order.placed.at(-1)?.state ?? model.initialState;
  return [
    `no order explains these ${history.length} of ${counterexample.originalOperationCount} operations on ${counterexample.partition} (${model.name}):`,
    ...lines.map((line) => `  ${line}`),
    `  after the ${order.placed.length} that could be placed, the state is ${model.describeState(state)}`,
  ];
}
