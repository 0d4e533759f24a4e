import { addressesInSubnet, subnetClaimAddress, subnetCount } from '@kubelab/topology';
import type { Address, World } from '@kubelab/world';

export interface Subnet extends ReturnType<typeof addressesInSubnet> {
  release(): void;
}

/**
 * Listens at an address of the subnet, so that no other cluster of this machine takes it. Returns the
 * function that releases it, or undefined if another cluster has it.
 */
export type ClaimSubnet = (address: Address) => Promise<(() => void) | undefined>;

/**
 * Reserves a subnet. Two clusters with nodes in one subnet would start pods at the same addresses. When all
 * subnets are taken, clusters share them.
 */
export async function takeSubnet({ random }: Pick<World, 'random'>, claim: ClaimSubnet): Promise<Subnet> {
  const first = random.int(subnetCount);
  for (let step = 0; step < subnetCount; step += 1) {
    const subnet = (first + step) % subnetCount;
    const release = await claim(subnetClaimAddress(subnet));
    if (release !== undefined) return { ...addressesInSubnet(subnet), release };
  }
  return { ...addressesInSubnet(first), release: () => undefined };
}
