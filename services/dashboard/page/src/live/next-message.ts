import { signal } from '@preact/signals';
import type { PendingMessage } from '../tab/contract.js';

/** The message that arrives next in a paused cluster. The topology and the Raft view show it. */
export const nextMessage = signal<PendingMessage | undefined>(undefined);
