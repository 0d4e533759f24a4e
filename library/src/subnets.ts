import { addressesInSubnet, subnetClaimAddress, subnetCount } from '@kubelab/topology';
import type { Address, World } from '@kubelab/world';

export interface Subnet extends ReturnType<typeof addressesInSubnet> {
  release(): void;
}

/**
 * Locks a subnet against other clusters on this machine by listening on `address`. Returns a function that
 * releases the lock, or undefined if another cluster holds the lock.
 */
export type ClaimSubnet = (address: Address) => Promise<(() => void) | undefined>;

/**
 * Reserves a subnet for a cluster, so that its pod IPs do not collide with those of other clusters on this
 * machine. When all subnets are taken, clusters share them.
 */
export async function reserveSubnet(
  { random }: Pick<World, 'random'>,
  claimSubnet: ClaimSubnet,
): Promise<Subnet> {
  const firstSubnetIndex = random.int(subnetCount);
  for (let offset = 0; offset < subnetCount; offset += 1) {
    const subnetIndex = (firstSubnetIndex + offset) % subnetCount;
    const release = await claimSubnet(subnetClaimAddress(subnetIndex));
    if (release !== undefined) return { ...addressesInSubnet(subnetIndex), release };
  }
  return { ...addressesInSubnet(firstSubnetIndex), release: () => undefined };
}
