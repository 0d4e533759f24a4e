import {
  type CheckOptions,
  type CheckResult,
  checkLeases,
  checkLinearizable,
  checkReads,
  checkRevisions,
  checkWatches,
  counterexampleHtml,
  describeCounterexample,
  findCounterexample,
  type HistoryEntry,
  type LeaseBounds,
  type Model,
  mergeEventHistory,
  registerModel,
  setModel,
  txnModel,
} from '../checker/index.js';
import type { Recorder } from './recorder.js';

/** A violation of one of the store's consistency guarantees. */
export interface Finding {
  /** The name of the violated guarantee, such as `linearizability`. */
  readonly property: string;
  readonly message: string;
  /** The counterexample as lines of text. */
  readonly story: readonly string[];
  /** Renders an HTML page with the counterexample. Only for violations of linearizability. */
  readonly renderHtml?: (notes: readonly string[]) => string;
}

export interface HistoryCheckResult {
  readonly finding: Finding | undefined;
  /** The keys or key groups for which the linearizability search gave up at its size limit. */
  readonly undecided: readonly string[];
  /** The number of search states that the linearizability checks visited. */
  readonly configurations: number;
}

/**
 * Checks the recorded history against all of the store's guarantees, and returns the most informative
 * violation.
 */
export function checkHistory(
  recorder: Recorder,
  bounds: LeaseBounds,
  options: CheckOptions = {},
): HistoryCheckResult {
  const toFinding = (property: string, message: string | undefined): Finding | undefined =>
    message === undefined ? undefined : { property, message, story: [] };
  const otherFinding =
    (recorder.violation === undefined ? undefined : { ...recorder.violation, story: [] }) ??
    toFinding('watch', checkWatches(recorder.watches, recorder.writes)) ??
    toFinding(
      'reads at a revision',
      checkReads(recorder.reads, mergeEventHistory(recorder.watches, recorder.writes)),
    ) ??
    toFinding('leases', checkLeases(recorder.leases, bounds));
  const searchResults = [
    checkModel(registerModel, recorder.registerHistory, options),
    checkModel(setModel, recorder.setHistory, options),
    checkModel(txnModel, recorder.txnHistory, options),
  ];
  // A counterexample explains a failure better than two revisions in the wrong order, so the order of
  // revisions is checked last.
  const finding =
    searchResults.find((result) => result.finding !== undefined)?.finding ??
    otherFinding ??
    toFinding('order of revisions', checkRevisions(recorder.revisions));
  return {
    finding,
    undecided: searchResults.flatMap((result) => result.undecided),
    configurations: searchResults.reduce((sum, result) => sum + result.configurations, 0),
  };
}

function checkModel<State, Operation>(
  model: Model<State, Operation>,
  history: readonly HistoryEntry<Operation>[],
  options: CheckOptions,
): Pick<CheckResult<Operation>, 'undecided' | 'configurations'> & { readonly finding: Finding | undefined } {
  const { verdict, undecided, configurations } = checkLinearizable(model, history, options);
  if (verdict !== 'violation') return { undecided, configurations, finding: undefined };
  const counterexample = findCounterexample(model, history, options);
  if (counterexample === undefined) throw new Error('a non-linearizable history has no counterexample');
  const timeline = describeCounterexample(counterexample);
  const finding: Finding = {
    property: 'linearizability',
    message: timeline[0] ?? '',
    story: timeline.slice(1),
    renderHtml: (notes) => counterexampleHtml(counterexample, { title: 'Not linearizable', notes }),
  };
  return { undecided, configurations, finding };
}
