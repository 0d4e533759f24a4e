import type { ClusterOptions } from '@kubelab/supervisor/cluster';
import { UsageError } from '@kubelab/terminal';

/**
 * Returns the IP families for `kubelab up`. `previousOptions` are the options of the cluster's last start. An
 * existing cluster cannot change its IP families, because its nodes' pod CIDRs are immutable.
 */
export function chooseIpFamilies(
  flags: Pick<ClusterOptions, 'ipFamilies'>,
  previousOptions: Pick<ClusterOptions, 'ipFamilies'> | undefined,
): Pick<ClusterOptions, 'ipFamilies'> {
  const existingFamilies = previousOptions === undefined ? undefined : (previousOptions.ipFamilies ?? 'ipv4');
  if (
    existingFamilies !== undefined &&
    flags.ipFamilies !== undefined &&
    flags.ipFamilies !== existingFamilies
  )
    throw new UsageError(
      `this cluster was created with --ip-families ${existingFamilies}; delete it with 'kubelab down --wipe', or start another one with --name NAME`,
      2,
    );
  return { ipFamilies: flags.ipFamilies ?? existingFamilies ?? 'ipv4' };
}
