import type { DnsFault, Fault, FaultRecord, LinkFault } from './contract.js';
import { describeApiFault } from './kinds/api.js';
import { describePodNetworkFault } from './kinds/pod-network.js';
import { formatBandwidth, formatDuration, formatRate } from './quantities.js';

/** Formats a fault as one line: `partition etcd-raft-0 | etcd-raft-1, etcd-raft-2`. */
export function describeFault(fault: Fault): string {
  const duration = fault.durationMs === undefined ? '' : ` for ${formatDuration(fault.durationMs)}`;
  return `${what(fault)}${duration}`;
}

/** Returns `1 hit` or `3 hits`, or undefined for a fault whose hits are not counted. */
export function describeHits({ hits }: Pick<FaultRecord, 'hits'>): string | undefined {
  return hits === undefined ? undefined : `${hits} ${hits === 1 ? 'hit' : 'hits'}`;
}

function what(fault: Fault): string {
  switch (fault.kind) {
    case 'kill':
    case 'stop':
    case 'pause':
    case 'restart':
      return `${fault.kind} ${fault.target}${fault.wholeNode === true ? ' (whole node)' : ''}`;
    case 'partition': {
      const groups = fault.groups.map((names) => names.join(', '));
      return `partition ${groups.join(fault.oneWay === true ? ' -x-> ' : ' | ')}`;
    }
    case 'link':
      return `link ${fault.from} -> ${fault.to}: ${linkEffects(fault)}`;
    case 'disk': {
      const slow =
        fault.fsyncDelayMs === undefined ? [] : [`fsync takes ${formatDuration(fault.fsyncDelayMs)} longer`];
      return `disk of ${fault.target}: ${[...slow, ...(fault.full === true ? ['full'] : [])].join(', ')}`;
    }
    case 'clock': {
      const off = formatDuration(Math.abs(fault.skewMs));
      return `clock of ${fault.target}: ${off} ${fault.skewMs < 0 ? 'behind' : 'ahead'}`;
    }
    case 'certificate':
      return `certificate of ${fault.target}: expired`;
    case 'dns': {
      const { target, delayMs, answer, names = [] } = fault;
      const late = delayMs === undefined ? [] : [`${formatDuration(delayMs)} late`];
      const effects = [...late, ...(answer === undefined ? [] : [dnsTexts[answer]])];
      const about = names.length === 0 ? '' : ` for ${names.join(', ')}`;
      return `answers of ${target}${about}: ${effects.join(', ')}`;
    }
    case 'podKill': {
      const { namespace, name, selector, count = 1 } = fault;
      if (name !== undefined) return `kill pod ${namespace}/${name}`;
      return `kill ${count === 1 ? 'a pod' : `${count} pods`} of ${namespace}/${selector ?? ''}`;
    }
    case 'podPartition':
    case 'podDelay':
      return describePodNetworkFault(fault);
    case 'api':
      return describeApiFault(fault);
    default:
      return fault satisfies never;
  }
}

const dnsTexts: Readonly<Record<NonNullable<DnsFault['answer']>, string>> = {
  none: 'missing',
  SERVFAIL: 'SERVFAIL',
  NXDOMAIN: 'NXDOMAIN',
  wrong: 'a wrong address',
};

function linkEffects(fault: LinkFault): string {
  const { messages } = fault;
  const effects = [
    fault.blocked === true ? (messages === undefined ? 'nothing passes' : 'dropped') : undefined,
    fault.delayMs === undefined ? undefined : `${formatDuration(fault.delayMs)} late`,
    fault.jitterMs === undefined ? undefined : `up to ${formatDuration(fault.jitterMs)} of jitter`,
    fault.lossRate === undefined ? undefined : `${formatRate(fault.lossRate)} lost`,
    fault.duplicateRate === undefined ? undefined : `${formatRate(fault.duplicateRate)} doubled`,
    fault.reorderRate === undefined ? undefined : `${formatRate(fault.reorderRate)} overtaken`,
    fault.bandwidthBytesPerSecond === undefined ? undefined : formatBandwidth(fault.bandwidthBytesPerSecond),
  ].filter((effect) => effect !== undefined);
  return `${messages === undefined ? '' : `${messages.join(', ')} `}${effects.join(', ')}`;
}
