// Fault targets that depend on placement, instead of naming a component: pods, the nodes that run them, and
// zones.
import { isTarget, kindOf, targetSyntaxHelp } from './components.js';
import { FaultError, faultLimits, formatForError } from './fields.js';
import type { PodSet } from './pod-fault.js';
import { expandPodSet, parsePodSet } from './pod-set.js';

export type PlacementTarget =
  | { readonly kind: 'pods' | 'nodesOfPods'; readonly pods: PodSet }
  | { readonly kind: 'zone'; readonly zone: string };

const nodeSyntaxHelp = 'a node (node-1), the node of a pod (node-of/role=primary) or a zone (zone=a)';
const podSyntaxHelp = 'pods (pod/db-0, pod/shop/db-0, role=primary)';

/**
 * Parses targets such as `pod/db-0`, `role=primary`, `node-of/role=primary` and `zone=a`. Returns undefined
 * for any other target, such as a component.
 */
export function parsePlacementTarget(target: string): PlacementTarget | undefined {
  const [, zone] = /^zone=([-\w.]+)$/.exec(target) ?? [];
  if (zone !== undefined) return { kind: 'zone', zone };
  const [, prefix, pods] = /^(pod|node-of)\/(.+)$/s.exec(target) ?? [];
  if (pods !== undefined)
    return { kind: prefix === 'pod' ? 'pods' : 'nodesOfPods', pods: expandPodSet(pods) };
  return target.includes('=') ? { kind: 'pods', pods: expandPodSet(target) } : undefined;
}

export function selectsPods(target: string): boolean {
  return parsePlacementTarget(target)?.kind === 'pods';
}

export function selectsNodes(target: string): boolean {
  return kindOf(target) === 'kubelet' || (parsePlacementTarget(target) !== undefined && !selectsPods(target));
}

type TargetCategory = 'components' | 'nodes' | 'pods';

/** Throws FaultError unless the value is a target of an accepted category. */
export function requireValidTarget(
  value: unknown,
  path: string,
  acceptedCategories: readonly TargetCategory[],
): string {
  const target = typeof value === 'string' && value.length <= faultLimits.textLengthMax ? value : '';
  const predicates = { components: isTarget, nodes: selectsNodes, pods: selectsPods };
  if (!acceptedCategories.some((category) => predicates[category](target))) {
    const helpByCategory = { components: targetSyntaxHelp, nodes: nodeSyntaxHelp, pods: podSyntaxHelp };
    const expectedText = acceptedCategories.map((category) => helpByCategory[category]).join('; or ');
    throw new FaultError(path, `must be ${expectedText}, not ${formatForError(value)}`);
  }
  const placement = parsePlacementTarget(target);
  // The pod set is parsed only to throw if it is invalid.
  if (placement !== undefined && 'pods' in placement) parsePodSet(placement.pods, path);
  return target;
}
