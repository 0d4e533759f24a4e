import { type Effect, isTrafficFault, trafficEffects } from '@kubelab/chaos';
import type { FaultEntry } from './state-file.js';

/**
 * Updates a fault after components were added to or removed from the cluster. Returns undefined if no change
 * is needed. Effects on removed components, and on links to them, are dropped, so that they never reach a
 * later component with the same name. Only faults on API requests and pod traffic extend to new components.
 * An effect is the part of a fault that applies to one component, which its `at` field names. Pure.
 */
export function adaptToComponents(
  entry: FaultEntry,
  componentNames: readonly string[],
): FaultEntry | undefined {
  const { record, effects, ending: isHealing } = entry;
  if (isTrafficFault(record.fault) && !isHealing) {
    const trafficEndpoints = effects.find((effect) => effect.kind === 'traffic')?.ends;
    const updatedEffects = trafficEffects(record.fault, componentNames, trafficEndpoints);
    const targets = updatedEffects.map(({ at }) => at);
    if (targets.join() === record.targets.join()) return undefined;
    return { ...entry, effects: updatedEffects, record: { ...record, targets } };
  }
  const stillApplies = (effect: Effect) =>
    effect.kind === 'pods' ||
    (componentNames.includes(effect.at) && (effect.kind !== 'link' || componentNames.includes(effect.to)));
  if (effects.every(stillApplies)) return undefined;
  const remainingEffects = effects.filter(stillApplies);
  // `proxyCut` effects only stop kube-proxies from bypassing a partition, so they are dropped once no other
  // effect remains.
  return {
    ...entry,
    effects: remainingEffects.every(({ kind }) => kind === 'proxyCut') ? [] : remainingEffects,
  };
}
