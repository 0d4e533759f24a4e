import type { World } from '@kubelab/world';
import { RuntimeError } from '../../cri.js';
import { runScriptFile } from '../shell.js';

/**
 * Returns why nftables cannot filter the connections of pods on this machine, or undefined if filtering
 * works.
 */
export async function findPacketFilterProblem(world: World): Promise<string | undefined> {
  try {
    return (await runScriptFile(world, 'try-packet-filter.sh', [], 'nft')).trim() || undefined;
  } catch (error) {
    if (!(error instanceof RuntimeError)) throw error;
    return error.message;
  }
}
