import { getField, matchesAll, type Requirement, requirementsOf, type SelectorLike } from '@kubelab/api';

export type Labels = Readonly<Record<string, string>> | undefined;

/**
 * A compiled label selector. `text` is the same for equal selectors, regardless of
 * the order of their requirements.
 */
export interface Selector {
  readonly text: string;
  readonly isEmpty: boolean;
  matches(labels: Labels): boolean;
}

function requirementText({ key, operator, values }: Requirement): string {
  return `${key} ${operator} (${[...values].sort().join(',')})`;
}

const matchNothing: Selector = { text: '<nothing>', isEmpty: true, matches: () => false };

/** A missing selector matches nothing, and an empty selector (`{}`) matches everything. */
export function compileSelector(selector: SelectorLike | undefined | null): Selector {
  const requirements = requirementsOf(selector);
  return requirements === undefined ? matchNothing : compileRequirements(requirements);
}

export function compileRequirements(requirements: readonly Requirement[]): Selector {
  const [firstRequirement] = requirements;
  const text = requirements.map(requirementText).sort().join(' & ');
  const isEmpty = requirements.length === 0;
  // Fast path for the most common selector, a single `key=value` label.
  if (
    firstRequirement !== undefined &&
    requirements.length === 1 &&
    firstRequirement.operator === 'In' &&
    firstRequirement.values.length === 1
  ) {
    const { key } = firstRequirement;
    const [value] = firstRequirement.values;
    return { text, isEmpty, matches: (labels) => labels !== undefined && labels[key] === value };
  }
  return { text, isEmpty, matches: (labels) => matchesAll(requirements, labels) };
}

/**
 * Compiles a selector with extra requirements from a pod's labels: `key In (value)` for each of
 * matchLabelKeys, and `key NotIn (value)` for each of mismatchLabelKeys (KEP-3243, KEP-3633). Keys that the
 * pod does not have are ignored.
 */
export function compileSelectorWithKeys(
  selector: SelectorLike | undefined,
  labels: Labels,
  keys: { readonly match?: readonly string[] | undefined; readonly mismatch?: readonly string[] | undefined },
): Selector {
  const requirements = requirementsOf(selector);
  if (requirements === undefined) return matchNothing;
  const requirementsForKeys = (labelKeys: readonly string[] | undefined, operator: 'In' | 'NotIn') =>
    (labelKeys ?? []).flatMap((key): Requirement[] => {
      const value = getField(labels, key);
      return value === undefined ? [] : [{ key, operator, values: [value] }];
    });
  return compileRequirements([
    ...requirements,
    ...requirementsForKeys(keys.match, 'In'),
    ...requirementsForKeys(keys.mismatch, 'NotIn'),
  ]);
}
