import type { NodeSelectorTerm } from '../generated/types.js';
import type { FieldCursor } from '../validate/cursor.js';
import { validateLabelValue } from '../validate/formats.js';
import { betaLabels } from '../values/beta-labels.js';

/** Returns the deprecation advice for a node label, or undefined if the label is not deprecated. */
function deprecationOf(key: string): string | undefined {
  if (key === 'node-role.kubernetes.io/master') return 'use "node-role.kubernetes.io/control-plane" instead';
  const label = betaLabels.get(key);
  return label && `deprecated since ${label.since}; use "${label.stable}" instead`;
}

/**
 * Returns an API warning if the key is a deprecated node label. `subject` is printed before the advice; pass
 * '' to omit it.
 */
export function deprecatedLabelWarnings(key: FieldCursor<string>, subject = `${key.text} is `): string[] {
  const advice = deprecationOf(key.text);
  return advice === undefined ? [] : [`${key.path}: ${subject}${advice}`];
}

export function* nodeTermWarnings(term: FieldCursor<NodeSelectorTerm>): Iterable<string> {
  for (const requirement of term.itemsAt('matchExpressions')) {
    yield* deprecatedLabelWarnings(requirement.at('key'));
    for (const value of requirement.itemsAt('values'))
      for (const formatError of validateLabelValue(value.text))
        yield `${value.path}: ${value.text} is invalid, ${formatError}`;
  }
}
