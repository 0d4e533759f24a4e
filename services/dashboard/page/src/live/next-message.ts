import { signal } from '@preact/signals';
import type { PendingMessage } from '../tab/contract.js';

/**
 * While the in-browser cluster is paused, the message that will be delivered next. The topology and the Raft
 * view show it.
 */
export const nextMessage = signal<PendingMessage | undefined>(undefined);
