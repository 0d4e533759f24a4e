import type { Pod } from '@kubelab/api';

/**
 * Returns the node names to which required node affinity limits the pod. This is known only if every term
 * selects nodes by metadata.name, as for pods of a DaemonSet. Otherwise returns undefined.
 */
export function requiredNodeNames(pod: Pod): ReadonlySet<string> | undefined {
  const requiredAffinity = pod.spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
  if (requiredAffinity === undefined || requiredAffinity.nodeSelectorTerms.length === 0) return undefined;
  const nodeNames = new Set<string>();
  for (const term of requiredAffinity.nodeSelectorTerms) {
    const nameRequirements = (term.matchFields ?? []).filter(
      ({ key, operator }) => key === 'metadata.name' && operator === 'In',
    );
    const [firstNameList, ...otherNameLists] = nameRequirements.map(({ values }) => values ?? []);
    if (firstNameList === undefined) return undefined;
    for (const name of firstNameList)
      if (otherNameLists.every((values) => values.includes(name))) nodeNames.add(name);
  }
  return nodeNames;
}
