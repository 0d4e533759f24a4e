// Decides whether a container's private memory exceeded its limit between two checks. Pure.
//
// The kernel records only the peak of all resident memory of a process. That includes pages of files, which
// it would reclaim instead of killing the container. So a peak counts only if two estimates exceed the limit:
//
// - the recorded peak, without an allowance for pages of files
// - the private memory at the previous check, plus one page for each page fault since then. Reading a mapped
//   file causes about one fault for 16 pages.
//
// For example, Node.js with a buffer of 200 MiB peaks at 250 MiB, with 54,000 faults (211 MiB). A process
// that reads a mapped file of 200 MiB has a similar peak, but only 3,200 faults (13 MiB).

import type { ChildrenUsage } from '@kubelab/launcher';

const pageBytes = 4_096;
/** A process may have loaded more pages of files since a check than the check has seen. */
const sharedGrowthFactor = 1.5;
/** The allowance for the code of a process that no check has seen. Node.js has about 45 MiB. */
const unseenSharedBytes = 64 * 2 ** 20;

/** The memory of a container's processes at one check. */
export interface MemorySample {
  /** The sum of their private (anonymous) memory. */
  readonly privateBytes: number;
  /** The largest amount of file pages and shared memory that one of them has. */
  readonly sharedBytes: number;
  /** The highest peak of resident memory among them. */
  readonly peakResidentBytes: number;
  /** Their page faults, including those of the children that they have reaped. */
  readonly pageFaults: number;
}

/** What the checks of a container have seen. */
export interface MemoryHistory {
  readonly latest: MemorySample;
  readonly sharedBytesMax: number;
  /** Peaks up to this one have been judged. */
  readonly peakResidentBytes: number;
  /** The most private memory that the page faults between two checks allow. */
  readonly privateBytesBound: number;
  /** The highest limit. A peak may be older than a resize that lowered the limit. */
  readonly limitBytes: number;
}

const emptySample: MemorySample = { privateBytes: 0, sharedBytes: 0, peakResidentBytes: 0, pageFaults: 0 };

/** Begins a history at the container's start, or else at its first sample, whose peak is not judged. */
export function beginHistory(limitBytes: number, latest: MemorySample = emptySample): MemoryHistory {
  const { sharedBytes, peakResidentBytes } = latest;
  return { latest, sharedBytesMax: sharedBytes, peakResidentBytes, privateBytesBound: 0, limitBytes };
}

const boundAfterFaults = (previous: MemorySample, pageFaults: number): number =>
  previous.privateBytes + (pageFaults - previous.pageFaults) * pageBytes;

/** Adds a sample, and returns whether it shows a new peak above the limit. */
export function addSample(
  before: MemoryHistory,
  sample: MemorySample,
  limitBytes: number,
): { readonly history: MemoryHistory; readonly hasExceededLimit: boolean } {
  const boundBytes = boundAfterFaults(before.latest, sample.pageFaults);
  const history: MemoryHistory = {
    latest: sample,
    sharedBytesMax: Math.max(before.sharedBytesMax, sample.sharedBytes),
    peakResidentBytes: Math.max(before.peakResidentBytes, sample.peakResidentBytes),
    privateBytesBound: Math.max(before.privateBytesBound, boundBytes),
    limitBytes: Math.max(before.limitBytes, limitBytes),
  };
  const peakBytes = sample.peakResidentBytes - history.sharedBytesMax * sharedGrowthFactor;
  const isNewPeak = sample.peakResidentBytes > before.peakResidentBytes;
  return { history, hasExceededLimit: isNewPeak && Math.min(peakBytes, boundBytes) > history.limitBytes };
}

/** Whether the usage of an exited container shows a peak above the limit that no check has seen. */
export function hadPeakAboveLimit(history: MemoryHistory, usage: ChildrenUsage): boolean {
  if (usage.peakResidentBytes <= history.peakResidentBytes) return false;
  const sharedBytes = Math.max(history.sharedBytesMax * sharedGrowthFactor, unseenSharedBytes);
  const boundBytes = Math.max(history.privateBytesBound, boundAfterFaults(history.latest, usage.pageFaults));
  return Math.min(usage.peakResidentBytes - sharedBytes, boundBytes) > history.limitBytes;
}
