import type { Architecture } from '../executable.js';
import { AT, CLONE_NEW, errno, O, PR } from '../linux.js';
import { Plan, type Value, type Variable } from '../plan.js';
import { open } from '../syscall-helpers.js';

/**
 * The relay is a helper process that passes sock_diag requests from its stdin to the kernel, and the
 * responses to its stdout, because Node.js has no netlink sockets. It exits when stdin closes.
 *
 * - A request is its length (8 bytes), the path of a network namespace (padded with zeros), and netlink
 *   messages.
 * - A response is the kernel's messages, followed by a message of type `relayEndType` with 0 or a negated
 *   errno.
 */
export const relayName = 'kubelab-sockets';
export const relayEndType = 0xffff;

const headerBytes = 128;
const pathOffset = 8;
const endMessageBytes = 24;
/** The kernel sends no larger datagrams. */
export const bufferBytes = 32_768;
const AF_NETLINK = 16;
const SOCK_RAW = 3;
const NETLINK_SOCK_DIAG = 4;
export const diagSocketArguments = [AF_NETLINK, SOCK_RAW, NETLINK_SOCK_DIAG] as const;
const MSG = { PEEK: 2, DONTWAIT: 0x40, WAITALL: 0x100 };

/** An empty `namespacePath` selects the relay's own network namespace. */
export function relayRequest(messages: Uint8Array, namespacePath: string): Uint8Array {
  if (messages.length > bufferBytes || Buffer.byteLength(namespacePath) >= headerBytes - pathOffset)
    throw new RangeError('the sock_diag request is too long');
  const request = Buffer.allocUnsafe(headerBytes + messages.length).fill(0);
  request.writeUInt32LE(messages.length);
  request.write(namespacePath, pathOffset);
  request.set(messages, headerBytes);
  return request;
}

/** Returns the relay's program, as a plan of system calls for the launcher executable. */
export function relayPlan(architecture: Architecture): Uint8Array {
  const plan = new Plan(architecture);
  const header = plan.allocate(new Uint8Array(headerBytes));
  const buffer = plan.allocate(new Uint8Array(bufferBytes));
  // A 16-byte netlink header, with the length and the type in its first word, followed by the status.
  const endMessage = plan.allocateWords(endMessageBytes + relayEndType * 2 ** 32, 0, 0);
  // An object with an `address` stands for the value at that address when the plan runs.
  const requestBytes = { address: header };
  const status = { address: endMessage + 16 };
  const socket = plan.variable();
  plan.tryCall('prctl', PR.SET_NAME, relayName);
  const ownNamespace = open(plan, '/proc/self/ns/net', O.RDONLY);
  const outputBuffer = plan.call('create a buffer', 'memfd_create', relayName, 0);
  const appendOutput = (address: number, bytes: Value) =>
    exitOnShortTransfer(plan, plan.tryCall('write', outputBuffer, address, bytes), bytes);
  plan.loop(() => {
    receiveOrExit(plan, header, headerBytes);
    receiveOrExit(plan, buffer, requestBytes);
    openSocket(plan, { socket, path: header + pathOffset, ownNamespace });
    plan.set(status, socket);
    plan.when(socket, 'succeeded', () => {
      plan.set(status, plan.tryCall('write', socket, buffer, requestBytes));
      // The kernel produces its responses during these calls, so an empty queue means that all are read.
      plan.loop((breakLoop) => {
        plan.when(status, 'failed', breakLoop);
        plan.set(status, plan.tryCall('recvfrom', socket, buffer, bufferBytes, MSG.DONTWAIT));
        plan.when(status, 'positive', () => appendOutput(buffer, status));
      });
      plan.whenEqual(status, -errno.AGAIN, () => plan.set(status, 0));
      plan.tryCall('close', socket);
    });
    appendOutput(endMessage, endMessageBytes);
    // Buffer the output until no request is pending, because waking Node.js costs more than producing a
    // response.
    const nextRequest = plan.tryCall('recvfrom', 0, header, 1, MSG.PEEK | MSG.DONTWAIT);
    plan.when(nextRequest, 'failed', () => flush(plan, outputBuffer));
  });
  return plan.encode();
}

/** Sets `socket` to a descriptor, or to a negated errno. */
function openSocket(
  plan: Plan,
  { socket, path, ownNamespace }: { socket: Variable; path: number; ownNamespace: Variable },
): void {
  const createSocket = () => plan.set(socket, plan.tryCall('socket', ...diagSocketArguments));
  plan.when({ address: path }, 'zero', createSocket, () => {
    const namespace = plan.tryCall('openat', AT.FDCWD, path, O.RDONLY);
    plan.set(socket, namespace);
    plan.when(namespace, 'succeeded', () => {
      plan.set(socket, plan.tryCall('setns', namespace, CLONE_NEW.network));
      plan.tryCall('close', namespace);
    });
    plan.when(socket, 'succeeded', () => {
      createSocket();
      // Leave the pod's network namespace. Otherwise the relay would keep it alive after the pod is deleted.
      plan.call('leave the network namespace', 'setns', ownNamespace, CLONE_NEW.network);
    });
  });
}

function receiveOrExit(plan: Plan, address: number, bytes: number | Variable): void {
  exitOnShortTransfer(plan, plan.tryCall('recvfrom', 0, address, bytes, MSG.WAITALL), bytes);
}

function flush(plan: Plan, file: Variable): void {
  const rewind = () => plan.call('rewind the buffer', 'lseek', file, 0, 0);
  rewind();
  plan.loop((breakLoop) =>
    plan.when(plan.call('send responses', 'sendfile', 1, file, 0, 2 ** 20), 'zero', breakLoop),
  );
  plan.call('clear the buffer', 'ftruncate', file, 0);
  rewind();
}

function exitOnShortTransfer(plan: Plan, transferredBytes: Variable, expectedBytes: Value): void {
  const missingBytes = plan.compute('add', expectedBytes, plan.compute('multiply', transferredBytes, -1));
  plan.when(missingBytes, 'nonzero', () => plan.exit(0));
}
