import type { Fault, FaultRecord, VerdictReport } from '@kubelab/chaos';
import { chaosMethods, verdictMethods } from '@kubelab/chaos/methods';
import { computed, signal } from '@preact/signals';
import { ApiError, callComponent, followStream } from '../../api.js';
import { clockSpeed } from '../../cluster-clock.js';
import { reconnectLater } from '../../session.js';
import { onClusterRewind } from '../../tab/browser-cluster.js';
import { beginCommand, chaosMessage } from './chaos-message.js';

/**
 * The dashboard's client for the chaos service (chaos-0). Injects and heals faults, and streams fault records
 * and the verdict, a live correctness check.
 */
const retryMs = 2_000;
const recordsMax = 400;
const chaosComponent = 'chaos-0';

const faultsById = signal<ReadonlyMap<string, FaultRecord>>(new Map());
/** Latest first. */
export const faults = computed(() =>
  [...faultsById.value.values()].sort((a, b) => b.injectedAtMs - a.injectedAtMs),
);
export const activeFaults = computed(() =>
  faults.value.filter(({ state }) => state === 'active' || state === 'injecting'),
);
export const verdict = signal<VerdictReport | undefined>(undefined);
/** The error that closed the fault stream, or '' if there is none. */
export const chaosError = signal('');

let isSubscribed = false;

export function subscribeToChaos(): void {
  if (isSubscribed) return;
  isSubscribed = true;
  followFaults();
  followVerdict();
}

function followFaults(): void {
  followStream(chaosComponent, chaosMethods.follow, null, {
    message: (record) => {
      chaosError.value = '';
      const updatedRecords = new Map(faultsById.value);
      updatedRecords.set(record.id, record);
      const oldestId = updatedRecords.keys().next();
      if (updatedRecords.size > recordsMax && oldestId.done !== true) updatedRecords.delete(oldestId.value);
      faultsById.value = updatedRecords;
    },
    closed: (error) => {
      chaosError.value = error ?? '';
      reconnectLater(followFaults, retryMs);
    },
  });
}

function followVerdict(): void {
  followStream(chaosComponent, verdictMethods.follow, null, {
    message: (report) => {
      verdict.value = report;
    },
    closed: () => reconnectLater(followVerdict, retryMs),
  });
}

/** Injects a fault, and reports the result or the refusal in `chaosMessage`. */
export async function injectFault(fault: Fault, description: string): Promise<void> {
  await withErrorMessage(() => requestFault(fault, description));
}

/** Like injectFault(), but a refusal rejects, so that the caller can show it. */
export async function requestFault(fault: Fault, description: string): Promise<void> {
  const confirm = beginCommand();
  if (clockSpeed.value === 0) chaosMessage.value = 'The fault takes effect when you resume the cluster';
  const { id } = await callComponent(chaosComponent, chaosMethods.inject, {
    fault,
    origin: 'page',
    reason: 'from the dashboard',
  });
  confirm(`${description}: done (fault ${id})`);
}

/** Heals one fault, or all. */
export async function heal(id?: string): Promise<void> {
  await withErrorMessage(async () => {
    const confirm = beginCommand();
    const response = await callComponent(chaosComponent, chaosMethods.heal, { id });
    const unhealed = response.notHealed.map((fault) => `${fault.id}: ${fault.why}`).join('; ');
    if (unhealed !== '') chaosMessage.value = `Not healed: ${unhealed}`;
    else confirm(`Healed ${response.healed.join(', ') || 'nothing, because no fault was active'}`);
  });
}

export async function setVerdictEnabled(isEnabled: boolean): Promise<void> {
  await withErrorMessage(async () => {
    const report = await (isEnabled
      ? callComponent(chaosComponent, verdictMethods.start, {})
      : callComponent(chaosComponent, verdictMethods.stop, null));
    // Force the state to `off`: the response to verdict.stop still carries the last result, and may arrive
    // after the stream has reported `off`.
    verdict.value = isEnabled ? report : { ...report, state: 'off' };
  });
}

async function withErrorMessage(work: () => Promise<void>): Promise<void> {
  try {
    await work();
  } catch (error) {
    if (!(error instanceof ApiError) && !(error instanceof TypeError)) throw error;
    chaosMessage.value = `Refused: ${error.message}`;
  }
}

onClusterRewind(() => {
  faultsById.value = new Map();
  verdict.value = undefined;
  chaosError.value = '';
  chaosMessage.value = '';
});
