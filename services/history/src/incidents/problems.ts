import type { StepRecord } from '@kubelab/telemetry';
import { kindOf, nameOf } from './absences.js';

/** Something that is wrong from one step until another. */
export interface Problem {
  readonly key: string;
  readonly text: string;
  /**
   * If true, the cluster does not count as recovered while the problem lasts. Otherwise it only awaits a
   * repair.
   */
  readonly blocks: boolean;
}

/** The key of the problem that begins when a leader steps down, unless it has a successor already. */
export const noLeader = 'no leader';

export const noMajority = 'no majority';

export const downText = (name: string): string => `${name} is down`;
const repair = (key: string, text: string): Problem => ({ key, text, blocks: false });
const blocker = (key: string, text: string): Problem => ({ key, text, blocks: true });

/** Returns the problems that begin with a step. A later one with the same key replaces the earlier. */
export function problemsFrom(step: StepRecord): Problem[] {
  const { kind, subject, instance, targets = [], endsHere } = step;
  const name = nameOf(subject);
  if (endsHere === true) return [];
  switch (kind) {
    case 'fault.injected':
      return [repair(subject, `fault ${name} is active`)];
    case 'command.given':
      return subject === 'command/pause'
        ? targets.map((target) => repair(`paused ${target}`, `${target} is paused`))
        : [];
    case 'component.stopping':
    case 'component.failed':
    case 'component.ended':
    case 'component.exited':
      return [repair(subject, downText(name))];
    case 'component.silent':
      return [repair(`silent ${name}`, `${name} does not answer`), ...missedNode(name)];
    case 'connection.lost':
      return [blocker(subject, `${instance} reaches no ${subject.split('/').at(-1)}`)];
    case 'raft.leaderLost':
      return [blocker(`leader ${instance}`, `${instance} knows no leader`)];
    case 'raft.steppedDown':
      return [
        repair(`leader ${instance}`, `${instance} knows no leader`),
        blocker(noLeader, 'the store has no leader'),
      ];
    case 'raft.majorityLost':
      return [blocker(noMajority, 'the store has no majority')];
    case 'app.failing':
      return [blocker(`app ${subject}`, step.title ?? `${subject} does not work`)];
    case 'raft.elected':
      return [blocker(`leader ${instance}`, `the new leader ${instance} has not committed anything`)];
    case 'lease.holderLost':
      return [blocker(subject, `nobody holds the Lease ${name}`)];
    case 'node.missed':
      return missedNode(name);
    case 'node.lost':
      return [blocker(`evictions ${name}`, `${name} is lost, and its pods are not being evicted`)];
    case 'node.notReady':
      return [repair(subject, `${name} is NotReady`)];
    case 'pod.notReady':
    case 'container.crashed':
      return [blocker(subject, `pod ${name} is not ready`)];
    case 'pod.evicted':
      return [blocker(subject, `pod ${name} has no replacement yet`)];
    case 'pod.unschedulable':
      return [blocker(subject, `the new pod ${name} fits on no node`)];
    case 'pod.created':
    case 'pod.bound':
      return [blocker(subject, `the new pod ${name} is not ready`)];
    default:
      return [];
  }
}

function missedNode(name: string): Problem[] {
  if (kindOf(name) !== 'kubelet') return [];
  return [blocker(`missed ${name}`, `${name} still counts as Ready`)];
}

/** Returns the keys of the problems that end with a step. */
export function problemsEndedBy(step: StepRecord): string[] {
  const { kind, subject, instance, targets = [], causes = [] } = step;
  const name = nameOf(subject);
  switch (kind) {
    case 'fault.healed':
    case 'connection.moved':
    case 'lease.acquired':
    case 'pod.ready':
    case 'pod.evicted':
    case 'pod.removed':
      return [subject];
    case 'command.mended':
      return subject === 'command/resume' ? targets.map((target) => `paused ${target}`) : [];
    case 'component.ready':
      return [subject, `silent ${name}`, `missed ${name}`, `paused ${name}`];
    case 'component.answering':
      return [`silent ${name}`, `missed ${name}`, `paused ${name}`];
    case 'raft.majorityBack':
      return [noMajority];
    case 'app.recovered':
      return [`app ${subject}`];
    case 'raft.committed':
    case 'raft.followed':
      return [`leader ${instance}`, noLeader];
    case 'node.lost':
      return [`missed ${name}`];
    case 'node.tainted':
      return [`evictions ${name}`];
    case 'node.ready':
    case 'node.removed':
      return [subject, `evictions ${name}`, `missed ${name}`];
    case 'pod.created':
      return causes.slice(0, 1).map((cause) => cause.subject);
    default:
      return [];
  }
}

/** Returns the components that leave the cluster with a step. */
export function removedBy({ kind, subject, targets = [] }: StepRecord): readonly string[] {
  if (kind === 'component.removed') return [nameOf(subject)];
  return kind === 'command.given' && subject === 'command/remove' ? targets : [];
}

/** Returns the keys of all problems that only this component can end. */
export function problemsOf(name: string): string[] {
  const states = ['silent', 'paused', 'leader', 'missed', 'evictions'].map((state) => `${state} ${name}`);
  return [`component/${name}`, `node/${name}`, `link/${name}/apiserver`, ...states];
}

/** Returns the keys of the problems that a component no longer has, because it has ended. */
export function problemsGoneWith({ kind, subject }: StepRecord): string[] {
  if (kind !== 'component.ended' && kind !== 'component.started') return [];
  return [`leader ${nameOf(subject)}`, `link/${nameOf(subject)}/apiserver`];
}
