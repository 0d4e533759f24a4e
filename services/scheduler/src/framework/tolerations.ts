import { type Taint, type Toleration, tolerates } from '@kubelab/api';

/** Returns the first taint with NoSchedule or NoExecute that is not tolerated. */
export function untoleratedTaint(
  tolerations: readonly Toleration[],
  taints: readonly Taint[] | undefined,
): Taint | undefined {
  if (taints === undefined) return undefined;
  for (const taint of taints) {
    if (taint.effect !== 'NoSchedule' && taint.effect !== 'NoExecute') continue;
    if (!tolerations.some((toleration) => tolerates(toleration, taint))) return taint;
  }
  return undefined;
}
