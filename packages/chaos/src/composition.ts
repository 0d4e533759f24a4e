/*
 * The contract for overlapping faults.
 *
 * 1. The effect on the cluster depends only on the listed faults. Healing one leaves the others in effect.
 * 2. A rejected fault leaves no effect, and is not applied later. A fault with an irreversible effect,
 *    such as a kill, is therefore accepted, and reports the targets that it missed.
 * 3. Effects on the same target combine by the rules below, so a fault does not weaken another one. Where two
 *    faults contradict each other (marked with *), the affected fault has a warning.
 *
 * effect                  rule
 * ----------------------  -------------------------------------------------------------------------------
 * process                 Down outranks paused. A kill, a restart or a new certificate replaces the process,
 *                         and the replacement is down or paused too.
 * pods of a node          Killed outranks frozen. Only faults of the whole node count.
 * frozen container        Frozen until its last fault is healed. A replacement container is not frozen (*).
 * certificate             Expired until its last fault is healed.
 * network cut             A packet is dropped if any cut matches it.
 * link between            Faults are consecutive segments of the link: a block outranks all else, delays and
 * components or pods      jitter add up, each loss rate applies, the lowest bandwidth counts. A kube-proxy
 *                         that is down or paused cannot apply or change faults between pods (*).
 * disk                    Full if any fault says so. The longest fsync delay counts.
 * clock                   Offsets add up, so opposite ones cancel out (*).
 * DNS query, API request  Delays add up. The oldest matching fault decides the response.
 * API watch               Lags add up. A watch is held until its last hold is over.
 */
import type { Effect } from './effect.js';
import type { PodNetworkFault } from './pod-fault.js';

export type PodsState = 'running' | 'frozen' | 'killed';

/** The combined effect of process faults on one component. The state `asleep` means paused. */
export interface CombinedProcessEffect {
  readonly process: 'running' | 'asleep' | 'down';
  /** Always `running` unless the component is a kubelet. */
  readonly pods: PodsState;
  /** Whether the process is killed without a graceful shutdown. */
  readonly killed: boolean;
  /**
   * Set for a power-off fault. Names the kubelet that must cut the node's network before the process is
   * killed.
   */
  readonly silencedBy: string | undefined;
}

/** Combines the effects on one component. */
export function combineProcessEffects(effects: readonly Effect[]): CombinedProcessEffect {
  const processEffects = effects.filter((effect) => 'wholeNode' in effect);
  const strongestState = (candidates: readonly Effect[]): CombinedProcessEffect['process'] =>
    (['down', 'asleep'] as const).find((state) => candidates.some(({ kind }) => kind === state)) ?? 'running';
  const podsStateByProcessState = { running: 'running', asleep: 'frozen', down: 'killed' } as const;
  return {
    process: strongestState(processEffects),
    pods: podsStateByProcessState[strongestState(processEffects.filter(({ wholeNode }) => wholeNode))],
    killed: processEffects.some(({ killed }) => killed),
    silencedBy: processEffects.find(({ silencedBy }) => silencedBy !== undefined)?.silencedBy,
  };
}

/**
 * The common form in which kube-proxy applies all pod network faults. Overlapping faults act like consecutive
 * segments of the link between two pods.
 */
export interface LinkSegment {
  /**
   * The traffic that the segment blocks. With `connections`, a one-way fault selects TCP traffic by the side
   * that opened the connection, not by the sender of each packet.
   */
  readonly blocks: 'nothing' | 'packets' | 'connections';
  readonly oneWay: boolean;
  readonly delayMs: number;
  readonly jitterMs: number;
  readonly lossRate: number;
  /** Infinity without a limit. */
  readonly bandwidthBytesPerSecond: number;
  /** Whether a TCP connection is reset when it sends data. */
  readonly reset: boolean;
}

export function linkSegmentOf(fault: PodNetworkFault): LinkSegment {
  const {
    oneWay = false,
    delayMs = 0,
    jitterMs = 0,
    lossRate = 0,
    bandwidthBytesPerSecond = Number.POSITIVE_INFINITY,
    reset = false,
  }: Partial<LinkSegment> = fault;
  const blockedByLoss = lossRate === 1 ? 'packets' : 'nothing';
  const blocks = fault.kind === 'podPartition' ? 'connections' : blockedByLoss;
  return { blocks, oneWay, delayMs, jitterMs, lossRate, bandwidthBytesPerSecond, reset };
}
