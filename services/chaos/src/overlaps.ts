// Pure functions that detect when concurrent faults block or contradict each other. The rules for combining
// faults are in composition.ts of packages/chaos. A fault consists of effects, each on the component that its
// `at` field names.
import { type Effect, kindOf } from '@kubelab/chaos';
import type { FaultEntry } from './state-file.js';

/**
 * Returns the ID of a fault that makes the component unreachable for the chaos engine: the component is
 * stopped ('down'), is paused ('asleep') or has an expired certificate.
 */
export function blockingFaultOf(name: string, activeFaults: readonly FaultEntry[]): string | undefined {
  const blocksComponent = ({ kind, at }: Effect) =>
    at === name && ['down', 'asleep', 'certificate'].includes(kind);
  return activeFaults.find(({ effects }) => effects.some(blocksComponent))?.record.id;
}

/**
 * Returns all warnings of a fault: those raised at injection, those in the components' reports
 * (`activities`), and conflicts with other active faults.
 */
export function currentWarnings(entry: FaultEntry, activeFaults: readonly FaultEntry[]): string[] {
  const componentWarnings = entry.effects.flatMap(({ at }) => entry.activities?.[at]?.warnings ?? []).sort();
  const conflicts = activeFaults.flatMap(
    (other) => describeConflict(entry, other) ?? describeConflict(other, entry) ?? [],
  );
  return [...new Set([...(entry.warnings ?? []), ...componentWarnings, ...conflicts])];
}

function describeConflict(affectedFault: FaultEntry, otherFault: FaultEntry): string | undefined {
  const { id } = affectedFault.record;
  for (const effect of affectedFault.effects) {
    const { kind, at } = effect;
    if (kind === 'clock') {
      const isOpposite = (otherEffect: Effect) =>
        otherEffect.kind === 'clock' && otherEffect.at === at && otherEffect.skewMs * effect.skewMs < 0;
      if (otherFault.effects.some(isOpposite))
        return `${otherFault.record.id} shifts the clock of ${at} in the opposite direction, and the offsets add up`;
    }
    // A traffic fault may have no effect while its kube-proxy is stopped. That needs no warning if the whole
    // node is down or frozen, because its pods then send no traffic.
    if (kind !== 'traffic' || kindOf(at) !== 'kube-proxy' || otherFault.record.nodes !== undefined) continue;
    if (blockingFaultOf(at, [otherFault]) !== undefined)
      return `${id} may not affect pods on the node of ${at} until ${otherFault.record.id} is healed, because ${at} applies it`;
  }
  return undefined;
}
