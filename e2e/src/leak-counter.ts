import { containerRanges } from '@kubelab/supervisor/cluster';
import { mustRun } from './run.js';

const table = 'table ip kubelab-e2e-leaks';

/**
 * Counts and drops the packets for pods and Services that match `way` at a hook of this network namespace.
 * Needs root.
 */
export async function countLeaks(hook: 'forward' | 'prerouting', way: string) {
  const { clusterCidr, serviceCidr, loadBalancerCidr } = containerRanges;
  const rule = `${way} ip daddr { ${clusterCidr}, ${serviceCidr}, ${loadBalancerCidr} } counter drop`;
  const chain = `chain leaks { type filter hook ${hook} priority -10; ${rule}; }`;
  await mustRun('nft', [`add ${table}; delete ${table}; ${table} { ${chain}; }`]);
  return {
    count: async () => Number(/packets (\d+)/.exec(await mustRun('nft', [`list ${table}`]))?.[1]),
    remove: () => mustRun('nft', [`delete ${table}`]),
  };
}
