import { dataLostRole, restoringRole } from '@kubelab/etcd-raft/roles';
import { type ComponentStatus, mergeDockerAdvice } from '@kubelab/supervisor/control';

/**
 * Returns the advice that `kubelab status` prints: one line for each problem that the user must fix, and for
 * each component that is being added, removed or replaced.
 */
export function remediesOf(components: readonly ComponentStatus[]): string[] {
  const lines = mergeDockerAdvice(components).flatMap((component) => remedyOf(component, components) ?? []);
  return [...new Set(lines)];
}

function remedyOf(component: ComponentStatus, components: readonly ComponentStatus[]): string | undefined {
  const {
    name,
    kind,
    state,
    role,
    lastError,
    certificateExpired: certificateExpiredAt,
    needsDocker: dockerAdvice,
    change,
  } = component;
  if (dockerAdvice !== undefined) return dockerAdvice;
  if (change !== undefined) {
    const reason = typeof change.waitsFor === 'string' ? `; waiting: ${change.waitsFor}` : '';
    return `${name} is ${change.phase === 'replacing' ? 'being replaced' : change.phase}: ${change.step}${reason}`;
  }
  // A supervisor of an earlier release does not send the certificate's expiry time.
  if (typeof certificateExpiredAt === 'string')
    return `the certificate of ${name} expired at ${certificateExpiredAt}, so connections to it fail; run 'kubelab renew ${name}'`;
  if (kind !== 'etcd-raft') return undefined;
  if (hasLostData(component)) return dataLossRemedy(name, components);
  if (role === restoringRole)
    return "a restore has not finished. If it was interrupted, repeat 'kubelab restore FILE'";
  // When components run as host processes, an etcd member with unusable data exits, and its error message
  // says how to fix that.
  const isRestarting = state === 'restarting' || (state === 'starting' && role === '');
  return isRestarting && lastError !== null ? `the last error of ${name}: ${lastError}` : undefined;
}

/** An etcd member that waits to join has lost its data, unless it is being added or replaced. */
function hasLostData({ role, waitsToJoin, change }: ComponentStatus): boolean {
  return role === dataLostRole || (waitsToJoin === true && change === undefined);
}

/**
 * Advises replacing the member if etcd can still reach the quorum that a membership change needs, and
 * otherwise restoring a backup.
 */
function dataLossRemedy(name: string, components: readonly ComponentStatus[]): string {
  const voters = components.filter(({ kind, role }) => kind === 'etcd-raft' && role !== 'learner');
  const membersWithoutData = voters.filter(hasLostData).map((member) => member.name);
  const isQuorum = (count: number): boolean => count > voters.length / 2;
  if (!isQuorum(voters.length - membersWithoutData.length))
    return `the data of ${membersWithoutData.join(', ')} is lost, so etcd cannot regain its quorum; run 'kubelab restore FILE' with a backup`;
  const runningVoters = voters.filter(({ role }) => role !== '' && role !== dataLostRole);
  const condition = isQuorum(runningVoters.length) ? '' : 'once the other members are back, ';
  return `${name} has lost its data; ${condition}run 'kubelab replace ${name}'`;
}
