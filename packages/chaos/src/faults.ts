/*
 * Lists all fault types, and parses and describes faults. The command line, the dashboard, scenarios and the
 * spec of API objects all use the same JSON fields. A target names an instance (`etcd-raft-1`, `node-2`), a
 * kind (`apiserver` means all instances), `leader` (the Raft leader) or `active KIND` (`active scheduler`),
 * which is resolved at the moment of the injection.
 */

import { isRecord } from '@kubelab/world/helpers';
import type { FaultType } from './fault-type.js';
import { FaultError, FieldReader, formatForError } from './fields.js';
import { apiFaultType } from './kinds/api.js';
import { certificateFaultType } from './kinds/certificate.js';
import { clockFaultType } from './kinds/clock.js';
import { diskFaultType } from './kinds/disk.js';
import { dnsFaultType } from './kinds/dns.js';
import { isolateFaultType } from './kinds/isolate.js';
import { linkFaultType } from './kinds/link.js';
import { partitionFaultType } from './kinds/partition.js';
import { podKillFaultType } from './kinds/pod-kill.js';
import { podDelay, podLinkFaultType, podPartition } from './kinds/pod-network.js';
import { powerOffFaultType } from './kinds/power-off.js';
import { processFaultType } from './kinds/process.js';
import { parsePlacementTarget } from './placement-target.js';
import { formatDuration } from './quantities.js';

/** All types of faults, in the order in which users see them. */
const allTypes = [
  processFaultType('kill'),
  processFaultType('stop'),
  processFaultType('pause'),
  processFaultType('restart'),
  powerOffFaultType,
  isolateFaultType,
  partitionFaultType,
  linkFaultType,
  diskFaultType,
  clockFaultType,
  certificateFaultType,
  dnsFaultType,
  podKillFaultType,
  podPartition,
  podDelay,
  podLinkFaultType,
  apiFaultType,
] as const;

export type Fault = ReturnType<(typeof allTypes)[number]['parse']>;
export type FaultKind = Fault['kind'];

export const faultTypes: readonly FaultType<Fault>[] = allTypes;
export const faultKinds = faultTypes.map(({ kind }) => kind);

/** Throws FaultError for an unknown kind. */
export function faultTypeOf(kind: unknown, fieldPath = 'fault'): FaultType<Fault> {
  const type = faultTypes.find((candidate) => candidate.kind === kind);
  if (type !== undefined) return type;
  throw new FaultError(
    `${fieldPath}.kind`,
    `must be one of ${faultKinds.join(', ')}, not ${formatForError(kind)}`,
  );
}

/**
 * Parses a fault from the wire, YAML or the spec of an API object. Times are either numbers of milliseconds
 * with the unit in the field's name (`delayMs: 100`) or text without it (`delay: 100ms`). `bandwidth` works
 * in the same way (`64KB/s`), and rates are numbers or percentages (`5%`). Throws FaultError, also for fields
 * that the fault's kind does not have.
 */
export function parseFault(value: unknown, fieldPath = 'fault'): Fault {
  if (!isRecord(value)) throw new FaultError(fieldPath, 'must be an object with the field kind');
  const type = faultTypeOf(value.kind, fieldPath);
  const fields = new FieldReader(value, fieldPath, type.kind);
  const fault: Fault = { ...type.parse(fields), ...fields.readDuration('duration', { min: 1 }) };
  fields.rejectUnknownFields();
  return fault;
}

/** Formats a fault as one line: `partition etcd-raft-0 | etcd-raft-1, etcd-raft-2`. */
export function describeFault(fault: Fault): string {
  const durationSuffix = fault.durationMs === undefined ? '' : ` for ${formatDuration(fault.durationMs)}`;
  return `${faultTypeOf(fault.kind).describe(fault)}${durationSuffix}`;
}

/**
 * Formats how many requests, packets or connections a fault has affected, such as `3 hits`. Returns undefined
 * for a fault whose hits are not counted.
 */
export function describeHits({ hits }: { readonly hits?: number }): string | undefined {
  return hits === undefined ? undefined : `${hits} ${hits === 1 ? 'hit' : 'hits'}`;
}

/** Returns the instances, kinds and roles that a cluster must have for this fault. */
export function neededTargets(fault: Fault): readonly string[] {
  return namedTargets(fault).filter((target) => parsePlacementTarget(target) === undefined);
}

/** Whether the fault acts on pods or whole nodes, rather than on components that it names. */
export function isPlacementFault(fault: Fault): boolean {
  const hasPlacementTarget = namedTargets(fault).some((target) => parsePlacementTarget(target) !== undefined);
  return hasPlacementTarget || ['powerOff', 'isolate', 'podLink'].includes(fault.kind);
}

function namedTargets(fault: Fault): readonly string[] {
  return 'target' in fault ? [fault.target] : (faultTypeOf(fault.kind).scope?.requiredTargets(fault) ?? []);
}

/** Describes a fault's target in a few words. */
export function describeTarget(fault: Fault): string {
  return 'target' in fault ? fault.target : (faultTypeOf(fault.kind).scope?.text(fault) ?? '');
}
