import type { Socket as UdpSocket } from 'node:dgram';
import type { Server } from 'node:net';
import type { MessageToInside, MessageToOutside } from './contract.js';

/** A listening TCP socket or a bound UDP socket, on the host network. */
export type HostSocket = Server | UdpSocket;

/**
 * The IPC channel from the supervisor inside a rootless cluster's namespaces to its parent process on the
 * host.
 */
export interface Channel {
  send(message: MessageToOutside): void;
  /** `socket` comes with messages of the type `port`. */
  onMessage(handler: (message: MessageToInside, socket: HostSocket | undefined) => void): void;
  /** Calls the handler when the parent process has exited. */
  onClosed(handler: () => void): void;
}

/** Returns undefined if this process was not started with a channel. */
export function channelToParent(): Channel | undefined {
  if (process.send === undefined) return undefined;
  return {
    // The callback receives an error if the parent has exited. onClosed reports that.
    send: (message) => void process.send?.(message, undefined, undefined, () => undefined),
    onMessage: (handler) => void process.on('message', handler as NodeJS.MessageListener),
    onClosed: (handler) => void process.on('disconnect', handler),
  };
}
