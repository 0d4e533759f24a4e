import type { StepCause } from '@kubelab/telemetry';
import type { Event } from '../model/events.js';
import type { Link } from './graph.js';
import { ruleList } from './rules.js';
import type { Suspect, Suspects } from './suspects.js';

/**
 * A component records the causes of an event as references by kind and subject. This resolves those
 * references to the actual events. `suspects` looks up the candidate causes: failures, commands and injected
 * faults.
 */
export function recordedCausesOf(effect: Event, suspects: Suspects): Link[] {
  const links: Suspect[] = [];
  for (const reference of effect.causes) {
    // `otherwise` marks a fallback reference, which applies only if no earlier reference was resolved.
    if (reference.otherwise && links.length > 0) continue;
    const link = resolveReference(reference, effect, suspects);
    if (link !== undefined && !links.some(({ cause }) => cause === link.cause)) links.push(link);
  }
  return links.every((link) => suspects.isOutdated(link, effect)) ? [] : links;
}

/**
 * Returns the cause from the first rule that finds one. If that cause is a failure that has already ended, a
 * newer cause from a later rule takes precedence.
 */
function resolveReference(reference: StepCause, effect: Event, suspects: Suspects): Suspect | undefined {
  let endedFailure: Suspect | undefined;
  for (const { name, resolveReference } of ruleList) {
    const suspect = resolveReference?.(reference, effect, suspects);
    if (suspect === undefined) continue;
    const link = { cause: suspect.cause, toMs: suspect.toMs, rule: suspect.isObserved ? undefined : name };
    if (!suspect.hasEnded)
      return link.cause.timeMs > (endedFailure?.cause.timeMs ?? -1) ? link : endedFailure;
    endedFailure = link;
  }
  return endedFailure;
}
