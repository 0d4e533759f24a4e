import type { World } from '@kubelab/world';
import { messageOf } from '@kubelab/world/helpers';
import { runNetworkCommand } from './command.js';
import { buildServiceTable } from './service-table.js';
import { diffTables } from './table-change.js';

/** Returns input for `nft -f` that needs the same kernel features as the rules of a real Service. */
export function sampleServiceRules(): string {
  const backends = [{ host: '10.244.1.2', port: 80, name: 'sample', nodeName: 'node-1' }];
  const table = buildServiceTable({
    listeners: [
      {
        key: 'sample',
        host: '10.96.0.2',
        port: 80,
        service: 'default/sample',
        backends,
        affinityMs: undefined,
      },
    ],
    nodeName: 'node-1',
    nodeIp: '10.244.1.1',
    localPodCidrs: ['10.244.1.0/24'],
    colocatedNodes: new Map(),
    pinsSynRetransmits: true,
  });
  return `${diffTables('ip kubelab-check', undefined, table).apply}\n`;
}

/** Rejects if the kernel would refuse the rules, which would break every Service. Changes no rule. */
export async function requireKernelSupport(world: World): Promise<void> {
  try {
    await runNetworkCommand(world, 'nft', ['--check', '-f', '-'], sampleServiceRules());
  } catch (error) {
    const reason = messageOf(error).split('\n', 2).join(': ');
    throw new Error(`the nftables mode does not work here (${reason}); use KUBELAB_PROXY_MODE=userspace`);
  }
}
