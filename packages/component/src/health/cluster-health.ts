// Decides the cluster's overall health, for `kubelab status` and the dashboard. `assessHealth` judges the
// components, and `withIncidentEvidence` and then `withHostEvidence` can only make its verdict worse.

import type { IncidentList } from '@kubelab/history/incidents';
import { sharedLimitCount } from '@kubelab/history/overload-episodes';
import { type HostCondition, isFailure } from '../host/conditions.js';
import type { ComponentStatus } from '../supervisor-methods.js';
import { findClientTroubles, findEvidenceGap, unreachableServicesText } from './client-trouble.js';
import { hasBadData, restoringRole } from './member-roles.js';

const listedNamesMax = 4;

/**
 * A component's status. `role` is empty if the component did not respond, and `mayBeBusy` says that overload
 * may be the reason. `needsDocker` is advice for a container that has to be repaired with Docker.
 */
export interface ComponentHealth
  extends Pick<ComponentStatus, 'name' | 'role' | 'ready' | 'mayBeBusy' | 'isThrottled' | 'needsDocker'> {
  readonly kind: string;
  readonly state: ComponentStatus['state'] | 'down';
}

interface ClusterState {
  readonly ready: boolean;
  readonly components: readonly ComponentHealth[];
}

interface Quorum {
  readonly voters: readonly ComponentHealth[];
  readonly absentVoters: readonly ComponentHealth[];
  readonly quorumSize: number;
  readonly isLost: boolean;
}

export interface Health {
  readonly health: 'ready' | 'degraded' | 'noMajority' | 'notServing';
  /** Printed after the API's address, for example `is ready`. */
  readonly text: string;
  /** The apiservers through which writes stall at present. */
  readonly stalledServers?: readonly string[];
  /** The ID of the incident that `text` quotes first. */
  readonly incident?: number;
  /** `text` names a CPU limit, which holds up clients before an incident has measured that. */
  readonly isThrottled?: true;
}

/** A member that may only be busy counts as absent once another one has had to call an election. */
export function quorumOf(components: readonly ComponentHealth[]): Quorum {
  const voters = components.filter(({ kind, role }) => kind === 'etcd-raft' && role !== 'learner');
  const hasElection = voters.some(({ role }) => role === 'preCandidate' || role === 'candidate');
  const absentVoters = voters.filter(
    ({ role, mayBeBusy }) =>
      (['', restoringRole].includes(role) || hasBadData(role)) && (!mayBeBusy || hasElection),
  );
  const quorumSize = Math.floor(voters.length / 2) + 1;
  return {
    voters,
    absentVoters,
    quorumSize,
    isLost: voters.length > 0 && voters.length - absentVoters.length < quorumSize,
  };
}

/**
 * `apiResponds` is true if an apiserver has just served a consistent read, which proves that etcd has a
 * leader and a quorum. A lack of CPU time follows the effect as its possible cause, and never replaces it.
 */
export function assessHealth(status: ClusterState, apiResponds: boolean): Health {
  const effect = assessEffect(status, apiResponds);
  const busy = namesOf(status.components.filter(({ mayBeBusy }) => mayBeBusy));
  const throttled = namesOf(status.components.filter(({ isThrottled }) => isThrottled));
  // A throttled component responds between its waits, so it is often ready.
  const isLimited = throttled.length > 0 && throttled.length < sharedLimitCount;
  const health = withFindings(effect, [
    ...(busy.length > 0 ? [`the machine is overloaded, so ${formatNames(busy)} may only be busy`] : []),
    ...(isLimited ? [`a CPU limit throttles ${formatNames(throttled)}`] : []),
  ]);
  return isLimited ? { ...health, isThrottled: true } : health;
}

function withFindings(assessment: Health, findings: readonly string[], verb = 'is'): Health {
  if (findings.length === 0) return assessment;
  const text = findings.join('; ');
  if (assessment.health === 'ready') return { health: 'degraded', text: `${verb} degraded: ${text}` };
  return { ...assessment, text: `${assessment.text}; ${text}` };
}

function assessEffect({ ready, components }: ClusterState, apiResponds: boolean): Health {
  const ofKind = (wantedKind: string) => components.filter(({ kind }) => kind === wantedKind);
  const notServing = (reason: string): Health => ({
    health: 'notServing',
    text: `is not serving: ${reason}`,
  });
  const { voters, absentVoters, quorumSize, isLost } = quorumOf(components);
  if (!apiResponds && isLost) {
    const commands = Object.entries({ stopped: 'start', paused: 'resume' }).flatMap(([wantedState, verb]) => {
      const names = absentVoters
        .filter(({ state, needsDocker }) => state === wantedState && needsDocker === undefined)
        .map(({ name }) => name);
      return names.length === 0 ? [] : [`; 'kubelab ${verb} ${names.join(' ')}'`];
    });
    const reason = `etcd has no quorum (it needs ${quorumSize} of ${voters.length} members, and has ${voters.length - absentVoters.length})`;
    return { ...notServing(`${reason}${commands.join('')}`), health: 'noMajority' };
  }
  // A leader that is not ready cannot commit its entries. It may still serve reads.
  const leaders = voters.filter(({ role }) => role === 'leader');
  if (leaders.length > 0 && leaders.every((leader) => !leader.ready))
    return {
      ...notServing(`writes are stalled at the etcd leader, ${formatNames(namesOf(leaders))}`),
      stalledServers: namesOf(ofKind('apiserver')),
    };
  const mayLead = ({ role, mayBeBusy }: ComponentHealth) => role === 'leader' || mayBeBusy;
  if (!apiResponds && voters.length > 0 && !voters.some(mayLead))
    return { ...notServing('etcd has not elected a leader'), health: 'noMajority' };
  if (ready && apiResponds) return { health: 'ready', text: 'is ready' };
  if (ready) return { health: 'degraded', text: 'is degraded: no apiserver completed a read in time' };
  if (!apiResponds) return notServing('no apiserver completed a read in time');
  // The `endpoint` component is the load balancer in front of the apiservers.
  const [endpoint] = ofKind('endpoint');
  if (endpoint?.role === '') return notServing(`the API endpoint, ${endpoint.name}, is ${endpoint.state}`);
  const unreadyNames = namesOf(components.filter((component) => !component.ready));
  const names = formatNames(unreadyNames);
  return {
    health: 'degraded',
    text: `is degraded, but the API responds${names === '' ? '' : `; not ready: ${names}`}`,
  };
}

/**
 * Corrects the health by what open incidents have measured. Every component can be ready while a slow disk or
 * an isolated pod fails the clients' requests. `list` is undefined if history-0 has not responded.
 */
export function withIncidentEvidence(
  assessment: Health,
  components: readonly ComponentHealth[],
  list: IncidentList | undefined,
): Health {
  if (!isServing(assessment)) return assessment;
  const readyOfKind = (wanted: string) => components.filter(({ kind, ready }) => kind === wanted && ready);
  const troubles = list === undefined ? [] : findClientTroubles(list, namesOf(readyOfKind('apiserver')));
  const unreachable = unreachableServicesText('are');
  const isReported = troubles.some(({ text }) => text.includes(unreachable));
  const known = withFindings(assessment, lacksLoadBalancer(components) && !isReported ? [unreachable] : []);
  if (troubles[0] === undefined) {
    const gap = components.some(({ kind }) => kind === 'history') ? findEvidenceGap(list) : undefined;
    return withFindings(known, gap === undefined ? [] : [gap], 'may be');
  }
  const { incident, stalledServers, isTotal } = troubles[0];
  const texts = troubles.map((trouble) => `${trouble.text} (incident ${trouble.incident})`);
  const details = { incident, stalledServers };
  if (isTotal) return { health: 'notServing', text: `is not serving: ${texts.join('; ')}`, ...details };
  return { ...withFindings(known, texts), ...details };
}

function lacksLoadBalancer(components: readonly ComponentHealth[]): boolean {
  const balancers = components.filter(({ kind }) => kind === 'load-balancer');
  return balancers.length > 0 && balancers.every(({ role, mayBeBusy }) => role === '' && !mayBeBusy);
}

/** Corrects the health that the components suggest by what is known about kubectl's path and the host. */
export function withHostEvidence(
  assessment: Health,
  {
    pathFailure,
    conditions,
  }: { readonly pathFailure: string | undefined; readonly conditions: readonly HostCondition[] },
): Health {
  const subjects = [...new Set(conditions.filter(isFailure).map(({ subject }) => subject))];
  const causes = subjects.length === 0 ? '' : `; see above: ${subjects.join(', ')}`;
  if (isServing(assessment) && pathFailure !== undefined)
    return {
      health: 'notServing',
      text: `is not serving: kubectl's requests fail (${pathFailure})${causes}`,
    };
  if (isServing(assessment) && causes !== '') return { health: 'degraded', text: `is degraded${causes}` };
  return { ...assessment, text: `${assessment.text}${causes}` };
}

const isServing = ({ health }: Health): boolean => health === 'ready' || health === 'degraded';

const namesOf = (components: readonly ComponentHealth[]): string[] => components.map(({ name }) => name);

function formatNames(names: readonly string[]): string {
  return names.length > listedNamesMax ? `${names.length} components` : names.join(', ');
}
