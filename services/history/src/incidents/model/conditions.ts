import type { StepKind } from '@kubelab/telemetry';
import { componentsRemovedBy, type Event, isPauseCommand } from './events.js';
import { beginningWith, type Disturbance } from './failures.js';
import { Multimap } from './multimap.js';
import { isComponentKind, nameOf } from './names.js';

/**
 * Whether an open condition of each type keeps an incident ongoing. With only non-blocking conditions open,
 * the incident is recovered but not yet resolved.
 */
const blocksRecoveryByType = {
  faultActive: false,
  paused: false,
  down: false,
  unresponsive: false,
  nodeNotReady: false,
  deposed: false,
  withoutEtcd: false,
  noInstance: true,
  disconnected: true,
  leaderUnknown: true,
  noLeader: true,
  noQuorum: true,
  leaseVacant: true,
  stalled: true,
  nodeUndetected: true,
  nodeCutOff: true,
  evictionPending: true,
  podUnavailable: true,
  appFailing: true,
} as const;

export type ConditionType = keyof typeof blocksRecoveryByType;
export type ConditionKey = readonly [type: ConditionType, name: string];

/**
 * A problem, such as "etcd has no leader", that one event opens and a later event closes. Unrelated to
 * Kubernetes status conditions.
 */
export interface Condition extends Disturbance {
  readonly type: ConditionType;
  readonly name: string;
  readonly blocks: boolean;
  /** `ConditionLedger` sets these two when it closes the condition. */
  closedBy?: Event;
  toMs: number;
}

type KeysOfEvent = (event: Event) => ConditionKey[];

const keysOf = (names: readonly string[], types: readonly ConditionType[]): ConditionKey[] =>
  names.flatMap((name) => types.map((type) => [type, name] as const));
const createKeyBuilder =
  (namesOf: (event: Event) => readonly string[]) =>
  (...types: readonly ConditionType[]): KeysOfEvent =>
  (event) =>
    keysOf(namesOf(event), types);
const keyedByName = createKeyBuilder(({ name }) => [name]);
const keyedBySubject = createKeyBuilder(({ subject }) => [subject]);
const keyedByReporter = createKeyBuilder(({ instance }) => [instance]);
const keyedByApiserver = createKeyBuilder(({ instance }) =>
  isComponentKind(instance, 'apiserver') ? [instance] : [],
);
const keyedByEtcd = createKeyBuilder(() => ['etcd']);
const keyedByKubelet = createKeyBuilder(({ name }) => (isComponentKind(name, 'kubelet') ? [name] : []));
const keyedByPauseTarget = createKeyBuilder((event) => (isPauseCommand(event) ? event.targets : []));
const keyedByPartitionedNode = createKeyBuilder(({ includesPods, sendsSignals, targets }) =>
  includesPods && !sendsSignals ? targets.filter((name) => isComponentKind(name, 'kubelet')) : [],
);
const keyedByResumeTarget = createKeyBuilder(({ name, targets }) => (name === 'resume' ? targets : []));
const keyedByReplacedPod = createKeyBuilder(({ causes }) =>
  causes.slice(0, 1).map(({ subject }) => nameOf(subject)),
);

const isConditionType = (type: string): type is ConditionType => Object.hasOwn(blocksRecoveryByType, type);
const keyedByCondition: KeysOfEvent = ({ name }) =>
  name
    .split('/', 1)
    .filter(isConditionType)
    .map((type) => [type, nameOf(name)]);

const opensDown = { opens: [keyedByName('down')] };
const opensOnExit = {
  opens: [keyedByName('down'), keyedByKubelet('nodeUndetected')],
  closes: [keyedByName('stalled')],
};
const closedByResponse = keyedByName('unresponsive', 'paused', 'nodeUndetected');
const closesOnLeaderFound = {
  closes: [keyedByReporter('leaderUnknown', 'deposed'), keyedByEtcd('noLeader')],
};
const closesNodeConditions = { closes: [keyedByName('nodeNotReady', 'evictionPending', 'nodeUndetected')] };
const podKeys = [keyedByName('podUnavailable')];

/** The conditions that each kind of event opens and closes. */
const conditionsByEvent: Readonly<
  Partial<Record<StepKind, { readonly opens?: KeysOfEvent[]; readonly closes?: KeysOfEvent[] }>>
> = {
  'fault.injected': { opens: [keyedByName('faultActive'), keyedByPartitionedNode('nodeCutOff')] },
  'fault.healed': { closes: [keyedByName('faultActive')] },
  'command.given': { opens: [keyedByPauseTarget('paused')] },
  'command.mended': { closes: [keyedByResumeTarget('paused')] },
  'component.stopping': opensDown,
  'component.failed': opensDown,
  'component.ended': opensOnExit,
  'component.exited': opensOnExit,
  'component.silent': { opens: [keyedByName('unresponsive'), keyedByKubelet('nodeUndetected')] },
  'component.answering': { closes: [closedByResponse] },
  'component.ready': { closes: [keyedByName('down'), closedByResponse] },
  'connection.lost': { opens: [keyedByName('disconnected')] },
  'connection.moved': { closes: [keyedByName('disconnected')] },
  'api.stalled': { opens: [keyedByApiserver('withoutEtcd')] },
  'api.served': { closes: [keyedByApiserver('withoutEtcd')] },
  'raft.leaderLost': { opens: [keyedByReporter('leaderUnknown')] },
  'raft.steppedDown': { opens: [keyedByReporter('deposed'), keyedByEtcd('noLeader')] },
  'raft.elected': { opens: [keyedByReporter('leaderUnknown')] },
  'raft.committed': closesOnLeaderFound,
  'raft.followed': closesOnLeaderFound,
  'raft.majorityLost': { opens: [keyedByEtcd('noQuorum')] },
  'raft.majorityBack': { closes: [keyedByEtcd('noQuorum')] },
  'lease.holderLost': { opens: [keyedByName('leaseVacant')] },
  'lease.acquired': { closes: [keyedByName('leaseVacant')] },
  'informers.stalled': { opens: [keyedByName('stalled')], closes: [keyedByName('stalled')] },
  'informers.resumed': { closes: [keyedByName('stalled')] },
  'node.missed': { opens: [keyedByKubelet('nodeUndetected')] },
  'node.lost': {
    opens: [keyedByName('evictionPending')],
    closes: [keyedByName('nodeUndetected', 'nodeCutOff')],
  },
  'node.notReady': { opens: [keyedByName('nodeNotReady')] },
  'node.tainted': { closes: [keyedByName('evictionPending')] },
  'node.ready': closesNodeConditions,
  'node.removed': closesNodeConditions,
  'container.crashed': { opens: podKeys },
  'pod.notReady': { opens: podKeys },
  'pod.evicted': { opens: podKeys, closes: podKeys },
  'pod.created': { opens: podKeys, closes: [keyedByReplacedPod('podUnavailable')] },
  'pod.unschedulable': { opens: podKeys },
  'pod.bound': { opens: podKeys },
  'pod.ready': { closes: podKeys },
  'pod.removed': { closes: podKeys },
  'condition.cleared': { closes: [keyedByCondition] },
  'app.failing': { opens: [keyedBySubject('appFailing')] },
  'app.recovered': { closes: [keyedBySubject('appFailing')] },
};

/** The conditions that describe a running process. They close when the process exits or restarts. */
const processKeys = (name: string): ConditionKey[] => [
  ...keysOf([name], ['leaderUnknown', 'deposed', 'stalled', 'withoutEtcd']),
  ...keysOf([`${name}/apiserver`, `${name}/etcd-raft`], ['disconnected']),
];

const componentKeys = (name: string): ConditionKey[] => [
  ...keysOf([name], ['down', 'unresponsive', 'paused', 'nodeUndetected', 'evictionPending', 'nodeNotReady']),
  ...processKeys(name),
];

/** Tracks which conditions are open. Events must be passed in chronological order. */
export class ConditionLedger {
  readonly #openConditions = new Multimap<string, Condition>();
  /**
   * The keys of removed components. No conditions are opened for these keys, because nothing could close
   * them.
   */
  readonly #removedKeys = new Set<string>();

  /** Returns the open conditions with these keys. Several incidents can wait for the same key. */
  find(...keys: readonly ConditionKey[]): Condition[] {
    return keys.flatMap((key) => this.#openConditions.list(key.join()));
  }

  /** Returns the keys of the conditions that an event resolves. */
  keysRepairedBy(event: Event): ConditionKey[] {
    const keys = (conditionsByEvent[event.kind]?.closes ?? []).flatMap((build) => build(event));
    // If a lost node is back before it is tainted, no controller reports that it is Ready again.
    if (event.kind === 'component.ready' && this.find(['evictionPending', event.name]).length > 0) {
      keys.push(['evictionPending', event.name], ['nodeNotReady', event.name]);
    }
    if (event.kind === 'fault.healed') {
      keys.push(
        ...this.find(['faultActive', event.name]).flatMap(({ onset }) =>
          keyedByPartitionedNode('nodeCutOff')(onset),
        ),
      );
    }
    return [...keys, ...componentsRemovedBy(event).flatMap(componentKeys)];
  }

  /** Closes the `repairedKeys` conditions. Call this for every event, before open(). */
  close(event: Event, repairedKeys: readonly ConditionKey[]): void {
    const isNewProcess = event.kind === 'component.started';
    const obsoleteKeys = isNewProcess || event.kind === 'component.ended' ? processKeys(event.name) : [];
    for (const key of [...repairedKeys, ...obsoleteKeys]) {
      for (const condition of this.find(key))
        Object.assign(condition, { closedBy: event, toMs: event.timeMs });
      this.#openConditions.delete(key.join());
    }
    for (const key of componentsRemovedBy(event).flatMap(componentKeys)) this.#removedKeys.add(key.join());
    for (const key of isNewProcess ? componentKeys(event.name) : []) this.#removedKeys.delete(key.join());
  }

  open(event: Event, keys: readonly ConditionKey[]): Condition[] {
    // A node is declared lost only once, however often its kubelet fails afterwards.
    const isDetected = ([type, name]: ConditionKey) =>
      type === 'nodeUndetected' && this.find(['nodeNotReady', name], ['evictionPending', name]).length > 0;
    return keys
      .filter((key) => !this.#removedKeys.has(key.join()) && !isDetected(key))
      .map((key) => {
        const [type, name] = key;
        const condition = { type, name, blocks: blocksRecoveryByType[type], ...beginningWith(event) };
        this.#openConditions.add(key.join(), condition);
        return condition;
      });
  }
}

export function keysOpenedBy(event: Event): ConditionKey[] {
  // `endsHere` means that no follow-up event is expected, so nothing would close the conditions.
  return event.endsHere === true
    ? []
    : (conditionsByEvent[event.kind]?.opens ?? []).flatMap((build) => build(event));
}
