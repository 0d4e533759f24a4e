import { ApiError, parseLabelSelector } from '@kubelab/api';
import {
  type Fault,
  FaultError,
  isObserver,
  isTrafficFault,
  kindOf,
  type LinkFault,
  type PodFault,
  type ProcessFault,
  roleOf,
  type TrafficFault,
  trafficCarriers,
} from '@kubelab/chaos';
import type { DiskFault as ComponentDiskFault, DnsFault as ComponentDnsFault } from '@kubelab/component';
import { WireError, type LinkFault as WireFault } from '@kubelab/wire';
import { areLinked, whyNotLinked } from './wire-links.js';

/**
 * The effects of a fault on specific instances. They are stored with the fault, so that a fault of `leader`
 * does not move to the next leader.
 */
export type Effect =
  | { readonly kind: 'link'; readonly at: string; readonly to: string; readonly fault: WireFault }
  | { readonly kind: 'disk'; readonly at: string; readonly fault: ComponentDiskFault }
  | { readonly kind: 'clock'; readonly at: string; readonly skewMs: number }
  | { readonly kind: 'dns'; readonly at: string; readonly fault: ComponentDnsFault }
  /** The component gets the whole fault, and selects the requests or packets itself. */
  | { readonly kind: 'traffic'; readonly at: string }
  /** The process stays down or asleep while the fault lasts. `killed`: it gets no time to shut down. */
  | {
      readonly kind: 'down' | 'asleep';
      readonly at: string;
      readonly wholeNode: boolean;
      readonly killed: boolean;
    }
  /** Set once. The fault is over when the component has a valid certificate again. */
  | { readonly kind: 'certificate'; readonly at: string }
  /** Executed once. The fault is over when the component is back. */
  | { readonly kind: 'kill' | 'restart'; readonly at: string }
  | { readonly kind: 'pods'; readonly at: string; readonly fault: PodFault };

type LinkEffect = Extract<Effect, { readonly kind: 'link' }>;

/** The cluster's components, to which the names in a fault refer. */
export interface Surroundings {
  /** All instances, including the engine. */
  readonly names: readonly string[];
  /**
   * The current Raft leader, and the active instance of each elected kind.
   * Undefined: there is none at the moment.
   */
  readonly leader?: string | undefined;
  readonly active: ReadonlyMap<string, string>;
}

/**
 * Resolves a fault to its effects. Throws FaultError for unknown names and impossible faults, and WireError
 * `unavailable` if there is no leader at the moment. Pure.
 */
export function effectsOf(fault: Fault, surroundings: Surroundings): readonly Effect[] {
  if (isTrafficFault(fault)) {
    requireSelectors(fault);
    const effects = trafficEffects(fault, surroundings.names);
    if (effects.length > 0) return effects;
    throw new FaultError(
      'fault.kind',
      `${fault.kind} needs a ${trafficCarriers[fault.kind].component}, and this cluster has none`,
    );
  }
  // A cluster may run without kube-proxies.
  const exists = ({ at }: Effect) => surroundings.names.includes(at);
  switch (fault.kind) {
    case 'kill':
    case 'restart':
      return processEffects(fault, targets(fault.target, 'target', surroundings)).filter(exists);
    case 'stop':
    case 'pause':
      return processEffects(fault, others(fault.target, surroundings)).filter(exists);
    case 'partition':
      return partitionEffects(fault.groups, fault.oneWay === true, surroundings);
    case 'link':
      return linkEffects(fault, surroundings);
    case 'disk': {
      const { fsyncDelayMs, full } = fault;
      const disk = { ...(fsyncDelayMs === undefined ? {} : { fsyncDelayMs }), ...(full ? { full } : {}) };
      return others(fault.target, surroundings).map((at) => ({ kind: 'disk', at, fault: disk }));
    }
    case 'clock':
      return others(fault.target, surroundings).map((at) => ({ kind: 'clock', at, skewMs: fault.skewMs }));
    case 'certificate':
      return others(fault.target, surroundings).map((at) => ({ kind: 'certificate', at }));
    case 'dns': {
      const { kind, target, durationMs, ...disturbance } = fault;
      return others(target, surroundings).map((at) => ({ kind, at, fault: disturbance }));
    }
    case 'podKill':
      return [{ kind: 'pods', at: `${fault.namespace}/${fault.name ?? fault.selector ?? ''}`, fault }];
    default:
      return fault satisfies never;
  }
}

export function trafficEffects(fault: TrafficFault, names: readonly string[]): Effect[] {
  const { component } = trafficCarriers[fault.kind];
  return names.filter((name) => kindOf(name) === component).map((at) => ({ kind: 'traffic', at }));
}

/** A component refuses its whole list of faults if one of them has an invalid selector. */
function requireSelectors(fault: TrafficFault): void {
  if (!('from' in fault)) return;
  for (const end of ['from', 'to'] as const) {
    try {
      parseLabelSelector(fault[end].selector ?? '');
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      throw new FaultError(`fault.${end}`, error.message);
    }
  }
}

function processEffects({ kind, wholeNode = false }: ProcessFault, names: readonly string[]): Effect[] {
  return names.flatMap((at): Effect[] => {
    const common = { at, wholeNode };
    switch (kind) {
      case 'kill':
        return wholeNode ? machine({ kind: 'down', ...common, killed: true }) : [{ kind: 'kill', at }];
      case 'restart':
        return wholeNode ? [at, proxyOf(at)].map((name) => ({ kind, at: name })) : [{ kind, at }];
      case 'stop':
        return machine({ kind: 'down', ...common, killed: false });
      case 'pause':
        return machine({ kind: 'asleep', ...common, killed: false });
      default:
        throw new FaultError('fault.kind', `${kind satisfies never} is no fault of a process`);
    }
  });
}

/** A fault of a whole node affects its kube-proxy too. */
function machine(effect: Extract<Effect, { readonly kind: 'down' | 'asleep' }>): Effect[] {
  if (!effect.wholeNode) return [effect];
  return [effect, { ...effect, at: proxyOf(effect.at), wholeNode: false }];
}

function proxyOf(node: string): string {
  return node.replace(/^node-/, 'kube-proxy-');
}

/** Blocks sending at both ends, so that the partition is complete even if only one end can be reached. */
function partitionEffects(
  groups: readonly (readonly string[])[],
  oneWay: boolean,
  surroundings: Surroundings,
): readonly Effect[] {
  // A name belongs to the first group that contains it, so `leader | etcd-raft` separates the
  // leader from the other members.
  const seen = new Set<string>();
  const resolved = groups.map((group) => {
    const names = group.flatMap((name) => targets(name, 'groups', surroundings));
    const own = [...new Set(names)].filter((name) => !seen.has(name));
    for (const name of own) seen.add(name);
    return own;
  });
  const pairs = resolved.flatMap((group, index) =>
    resolved
      .flatMap((other, at) => (at === index || (oneWay && index !== 0) ? [] : other))
      .flatMap((to) => group.map((from) => ({ from, to }))),
  );
  return blockedLinks(pairs, 'groups');
}

function blockedLinks(pairs: readonly { from: string; to: string }[], field: string): readonly LinkEffect[] {
  const linked = pairs.filter(({ from, to }) => areLinked(from, to));
  const [first] = pairs;
  if (linked.length === 0)
    throw new FaultError(
      `fault.${field}`,
      first === undefined ? 'there is no link between these' : whyNotLinked(first.from, first.to),
    );
  return linked.map(({ from, to }) => ({ kind: 'link', at: from, to, fault: { blocked: true } }));
}

function linkEffects(fault: LinkFault, surroundings: Surroundings): readonly Effect[] {
  const ends = (text: string, field: string) =>
    text === '*' ? surroundings.names : targets(text, field, surroundings);
  const pairs = ends(fault.from, 'from').flatMap((from) => ends(fault.to, 'to').map((to) => ({ from, to })));
  const effect = wireFault(fault);
  return blockedLinks(
    pairs.filter(({ from, to }) => from !== to),
    'to',
  ).map((link) => ({ ...link, fault: effect }));
}

function wireFault({ kind, from, to, durationMs, messages, ...effects }: LinkFault): WireFault {
  return { ...effects, ...(messages === undefined ? {} : { kinds: messages }) };
}

/** Rejects the engine itself as a target, because it has to heal the fault. */
function others(target: string, surroundings: Surroundings): readonly string[] {
  const names = targets(target, 'target', surroundings);
  const self = names.find((name) => kindOf(name) === 'chaos');
  if (self === undefined) return names;
  throw new FaultError('fault.target', `${self} heals the faults, so it can only be killed or restarted`);
}

function targets(target: string, field: string, { names, leader, active }: Surroundings): readonly string[] {
  const wanted = roleOf(target);
  if (wanted !== undefined) {
    const { kind, role } = wanted;
    const name = role === 'leader' ? leader : active.get(kind);
    if (name !== undefined) return [name];
    if (!names.some((other) => kindOf(other) === kind))
      throw new FaultError(`fault.${field}`, `this cluster has no ${kind}`);
    const problem = role === 'leader' ? 'the store has no leader' : `no ${kind} is active`;
    throw new WireError('unavailable', `${problem} at this moment; try again`, { retryable: true });
  }
  const found = names.filter((name) => name === target || (kindOf(name) === target && !isObserver(name)));
  if (found.length > 0) return found;
  throw new FaultError(`fault.${field}`, `there is no ${target}; there are ${names.join(', ')}`);
}
