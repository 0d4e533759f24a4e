import type { ProxiedConnection } from '../policy/policy-check.js';

export type TrafficDirection = 'toBackend' | 'toClient';

/**
 * The injected network faults between the client and the backend of one TCP connection or UDP flow. The proxy
 * consults it before forwarding data.
 */
export interface Link {
  /** The current delay: 0 without a fault, Infinity during a partition. */
  delayMs(direction: TrafficDirection): number;
  /** Whether no fault affects this direction. */
  isUnaffected(direction: TrafficDirection): boolean;
  /**
   * Call this once for each chunk of TCP data. The returned function gives the milliseconds that jitter, loss
   * and bandwidth limits add to the chunk's delay, excluding faults that have been healed since.
   */
  scheduleChunk(direction: TrafficDirection, bytes: number): () => number;
  /** Whether data in this direction resets the connection. */
  shouldReset(direction: TrafficDirection): boolean;
  /** Calls `send` immediately, later or never. Returns false if a partition drops the datagram. */
  forwardDatagram(direction: TrafficDirection, bytes: number, send: () => void): boolean;
  /**
   * Calls `callback` once, asynchronously: after `waitMs` (may be Infinity), or earlier if the delay may have
   * changed.
   */
  wait(waitMs: number, callback: () => void): { cancel(): void };
  monotonicMs(): number;
}

/**
 * Returns the `Link` of a connection, or undefined while there are no faults. It calls `connection` only if
 * there are faults, because reading the addresses costs system calls.
 */
export type OpenLink = (connection: () => ProxiedConnection) => Link | undefined;
