// Groups the failed runs of `kubelab shake` by their likely cause, and renders their timelines for the
// report.

import { type Difference, type Entry, keyOf } from '@kubelab/checker/objects';
import { type Plan, planKinds, type Run } from './contract.js';

/**
 * A run whose result differs from the fault-free runs, with its fault plan and the stages that it went
 * through.
 */
export interface Failure {
  readonly plan: Plan;
  readonly run: Run;
  readonly steps: readonly number[];
}

/**
 * The values of a difference's `in` field, most severe first. `rest` means that the operator never settles,
 * and `match` that two random values differ which should be equal.
 */
const categoriesBySeverity: readonly Difference['in'][] = [
  'rest',
  'existence',
  'creations',
  'deletions',
  'match',
  'field',
  'step',
];

/**
 * Returns a key that summarizes the differences. Runs with the same key are assumed to have the same cause.
 * Only the most severe sort of difference counts, because less severe ones tend to follow from it: a missing
 * object also changes its owner's status.
 */
export function symptomOf(differences: readonly Difference[]): string {
  const category = categoriesBySeverity.find((name) =>
    differences.some((difference) => difference.in === name),
  );
  const locations = differences
    .filter((difference) => difference.in === category)
    // Masks words with digits, so that replicas and revisions of one object share a symptom.
    .map(({ object, path }) => `${object}${path}`.replace(/\w+/g, (word) => (/\d/.test(word) ? '0' : word)));
  return [category, ...new Set(locations.sort())].join('\n');
}

/**
 * Joins groups of failures that damage the same object or field, or whose faults hit the same write. One bug
 * often has several symptoms: for example, different objects are missing depending on when the operator was
 * killed.
 */
export function groupByCause(groups: readonly (readonly Failure[])[]): Failure[][] {
  const causeKeysOf = ({ plan, run }: Failure) => [
    ...symptomOf(run.differences)
      .split('\n')
      .slice(1)
      .filter((location) => location !== ''),
    ...('trigger' in plan && plan.kind !== 'miss' ? [JSON.stringify([plan.step, plan.trigger])] : []),
  ];
  let causes: Failure[][] = [];
  for (const group of groups) {
    const causeKeys = new Set(group.flatMap(causeKeysOf));
    const relatedCauses = causes.filter((cause) =>
      cause.flatMap(causeKeysOf).some((key) => causeKeys.has(key)),
    );
    causes = [
      ...causes.filter((cause) => !relatedCauses.includes(cause)),
      [...relatedCauses.flat(), ...group],
    ];
  }
  return causes;
}

/** Returns the differences of `second` that `first` has too. */
export function commonDifferences(first: readonly Difference[], second: readonly Difference[]): Difference[] {
  const locationOf = (difference: Difference) => `${difference.in} ${difference.object} ${difference.path}`;
  const locations = new Set(first.map(locationOf));
  return second.filter((difference) => locations.has(locationOf(difference)));
}

/** Orders by the number of steps, then by the simplicity of the fault. */
export function compareBySimplicity(a: Failure, b: Failure): number {
  return a.steps.length - b.steps.length || planKinds.indexOf(a.plan.kind) - planKinds.indexOf(b.plan.kind);
}

/** Maximum number of lines between two steps or faults. Beyond it, lines in the middle are omitted. */
const sectionLinesMax = 12;

/**
 * Renders a run as lines of text: all scenario steps, plus the operator's writes from the fault's stage
 * onwards.
 */
export function renderTimeline({ entries, lastStep }: Run): string[] {
  const firstStep = entries.find((entry) => entry.is === 'fault')?.step ?? lastStep;
  const timeline: string[] = [];
  const section: string[] = [];
  const endSection = () => {
    const excessLines = section.length - sectionLinesMax;
    if (excessLines > 1) section.splice(sectionLinesMax / 2, excessLines, `(${excessLines} more)`);
    timeline.push(...section.splice(0).map((line) => `    ${line}`));
  };
  for (const entry of entries) {
    if (entry.is === 'step' || entry.is === 'fault') {
      endSection();
      timeline.push(entry.is === 'step' ? `step ${entry.step}: ${entry.text}` : `  ! ${entry.text}`);
    } else if (entry.step >= firstStep) section.push(...linesOf(entry));
  }
  endSection();
  return timeline;
}

function linesOf(entry: Entry): string[] {
  if (entry.is === 'note') return [entry.text];
  if (entry.is !== 'write' || (entry.code < 400 && !entry.hadEffect)) return [];
  const { action, target, code } = entry;
  const name = target.name === '' ? `${target.generateName}*` : target.name;
  return [`${action} ${keyOf({ ...target, name })}${code < 400 ? '' : ` fails with ${code}`}`];
}
