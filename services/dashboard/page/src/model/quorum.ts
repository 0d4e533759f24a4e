// The dashboard's texts about etcd's quorum. `kubelab status` has the rules.

import { quorumOf } from '@kubelab/component/cluster-health';
import type { IncidentSummary } from '@kubelab/history/incidents';
import { pluralize } from '@kubelab/world/helpers';
import type { RaftMemberSnapshot } from './raft-history.js';

/** Adds the members that have never reported: those that are configured, or that others list as voters. */
export function addUnreportedMembers(
  snapshots: readonly RaftMemberSnapshot[],
  configuredMembers: readonly { readonly name: string }[],
): RaftMemberSnapshot[] {
  // The member with the highest applied index has the most recent configuration.
  const [newestStatus] = snapshots
    .flatMap(({ status }) => status ?? [])
    .sort((a, b) => b.appliedIndex - a.appliedIndex);
  const names = [...snapshots, ...configuredMembers].map(({ name }) => name);
  return [...new Set([...names, ...(newestStatus?.voters ?? [])])]
    .sort()
    .map((name) => snapshots.find((snapshot) => snapshot.name === name) ?? { name, status: undefined });
}

/** Counts the voters among the members as `kubelab status` does. */
export function quorumAmong(members: readonly RaftMemberSnapshot[]): ReturnType<typeof quorumOf> {
  return quorumOf(
    members.map(({ name, status }) => ({
      name,
      kind: 'etcd-raft',
      role: status?.role ?? '',
      state: status === undefined ? 'unresponsive' : 'running',
      ready: status !== undefined,
    })),
  );
}

/** Returns a text such as `2 of 3 voters responding, 2 needed`. */
export function quorumText(members: readonly RaftMemberSnapshot[]): string {
  if (members.some(({ isUnobserved }) => isUnobserved)) return 'quorum not observed';
  const { voters, absentVoters, quorumSize } = quorumAmong(members);
  const learnerCount = members.length - voters.length;
  const respondingText = `${voters.length - absentVoters.length} of ${pluralize(voters.length, 'voter')} responding`;
  return `${respondingText}, ${quorumSize} needed${learnerCount === 0 ? '' : `, ${pluralize(learnerCount, 'learner')}`}`;
}

/** Returns the next steps of the open incidents of etcd members. */
export function quorumRemedies(
  incidents: readonly Pick<IncidentSummary, 'subjects' | 'open' | 'remedies'>[],
): string[] {
  const memberIncidents = incidents.filter(
    ({ subjects, open }) =>
      open.length > 0 && [...subjects, ...open].some((text) => text.includes('etcd-raft-')),
  );
  return [...new Set(memberIncidents.flatMap(({ remedies }) => remedies))];
}
