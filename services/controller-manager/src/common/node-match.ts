import {
  compileRequiredAffinity,
  type Node,
  type Pod,
  type Taint,
  type Toleration,
  tolerates,
} from '@kubelab/api';

/** Checks nodeName, nodeSelector and required node affinity of a pod. */
export function fitsNode(pod: Pod, node: Node): boolean {
  const { nodeName = '' } = pod.spec ?? {};
  if (nodeName !== '' && nodeName !== node.metadata.name) return false;
  return compileRequiredAffinity(pod)?.(node) ?? true;
}

/** Returns the taints that have one of the given effects and no matching toleration. */
export function findUntoleratedTaints(
  taints: readonly Taint[] | undefined,
  tolerations: readonly Toleration[] | undefined,
  effects: readonly string[],
): Taint[] {
  return (taints ?? []).filter(
    (taint) =>
      effects.includes(taint.effect) &&
      !(tolerations ?? []).some((toleration) => tolerates(toleration, taint)),
  );
}
