import type { World } from '@kubelab/world';

/**
 * Describes the faults that chaos-0 has not healed. Reads chaos-0's state file directly, so that this works
 * even if the cluster is down.
 */
export async function readUnhealedFaults(world: World, dataDirectory: string): Promise<string[]> {
  const { StateFile } = await import('@kubelab/chaos-engine/state-file');
  const { entries } = await new StateFile(world, `${dataDirectory}/chaos-0`).read();
  return entries.flatMap(({ record: { id, text, healedAtMs } }) =>
    healedAtMs === undefined ? `${id}: ${text}` : [],
  );
}
