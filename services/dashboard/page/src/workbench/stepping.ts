// Lets the user step through a paused in-browser cluster one network message at a time, delivering or
// dropping each message.

import { effect, signal } from '@preact/signals';
import { injectFault } from '../live/chaos/chaos.js';
import { nextMessage } from '../live/next-message.js';
import { onClusterRewind } from '../tab/browser-cluster.js';
import type { MessageFilter, PendingMessage } from '../tab/contract.js';
import { getCluster, isPaused, openPane, showErrorOnFailure, showPane } from './state.js';

const steppedMessagesMax = 30;

export const messageFilter = signal<MessageFilter>('election');
/** The messages that were stepped through since the pause began, latest first. */
export const steppedMessages = signal<
  readonly { readonly message: PendingMessage; readonly isDropped: boolean }[]
>([]);
export const isStepping = signal(false);

/** Keeps `nextMessage` up to date when the cluster is paused or resumed, or the filter changes. */
export function trackNextMessage(): () => void {
  return effect(() => {
    if (isPaused.value) showErrorOnFailure(refreshNextMessage(messageFilter.value));
    else {
      nextMessage.value = undefined;
      steppedMessages.value = [];
    }
  });
}

async function refreshNextMessage(activeFilter: MessageFilter): Promise<void> {
  const [firstPending] = await getCluster().pending(activeFilter);
  if (isPaused.value) nextMessage.value = firstPending;
  // A shared link can open in the middle of an election, so show the pending message.
  if (firstPending !== undefined && openPane.value === undefined) showPane('Messages');
}

function recordStepped(messages: readonly PendingMessage[], isDropped: boolean): void {
  const newEntries = messages.map((message) => ({ message, isDropped })).reverse();
  steppedMessages.value = [...newEntries, ...steppedMessages.value].slice(0, steppedMessagesMax);
}

/** Skips `work` while another step runs, so that a key that is held down does not pile up steps. */
function runExclusively(work: () => Promise<void>): void {
  showPane('Messages');
  if (isStepping.value) return;
  isStepping.value = true;
  showErrorOnFailure(work().finally(() => (isStepping.value = false)));
}

async function deliverNext(): Promise<void> {
  const { delivered, pending } = await getCluster().step(messageFilter.value);
  recordStepped(delivered, false);
  if (isPaused.value) nextMessage.value = pending[0];
}

export function stepToNextMessage(): void {
  runExclusively(deliverNext);
}

export function dropNext(): void {
  const message = nextMessage.value;
  if (message === undefined) return;
  runExclusively(async () => {
    await getCluster().drop(message.id);
    recordStepped([message], true);
    await refreshNextMessage(messageFilter.value);
    if (nextMessage.value === undefined) await deliverNext();
  });
}

/** Kills the leader, and stops at the first message of the election. */
export function stepIntoElection(): void {
  runExclusively(async () => {
    messageFilter.value = 'election';
    await getCluster().pause();
    // Not awaited: the response arrives only when the cluster's time advances.
    showErrorOnFailure(injectFault({ kind: 'kill', target: 'leader' }, 'Kill the leader'));
    await refreshNextMessage('election');
    await deliverNext();
  });
}

onClusterRewind(() => {
  nextMessage.value = undefined;
  steppedMessages.value = [];
});
