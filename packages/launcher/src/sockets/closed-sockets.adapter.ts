import { spawn } from 'node:child_process';
import type { Architecture } from '../executable.js';
import { CLONE_NEW, O } from '../linux.js';
import { Plan } from '../plan.js';
import { killOnParentExit, open } from '../syscall-helpers.js';
import { withAnonymousLauncher } from './anonymous-launcher.adapter.js';
import { bufferBytes, diagSocketArguments, relayName } from './netlink-relay.js';
import { decodeSocket, type KernelSocket, netlinkHeaderBytes } from './sock-diag.js';

/** The bits of the multicast groups SKNLGRP_INET_TCP_DESTROY and SKNLGRP_INET6_TCP_DESTROY. */
const tcpDestroyGroups = 0b101;
const sockaddrNlBytes = 12;

export interface ClosedSocketWatch {
  /** Ends the watch. Returns false if it had failed, so that sockets may have been missed. */
  stop(): boolean;
}

/**
 * Reports each TCP socket of a network namespace with its final counters when the kernel destroys it, like
 * `ss --events`. A scan of the socket table would miss connections that last only milliseconds.
 */
export function watchClosedSockets(
  namespacePath: string,
  onSocket: (socket: KernelSocket) => void,
): ClosedSocketWatch {
  const relay = withAnonymousLauncher(
    (architecture) => watchPlan(architecture, namespacePath),
    ({ command, args, descriptors }) =>
      spawn(command, args, {
        argv0: relayName,
        cwd: '/',
        env: {},
        stdio: ['ignore', 'pipe', 'ignore', ...descriptors],
      }),
  );
  let hasFailed = false;
  let unparsed: Buffer = Buffer.alloc(0);
  const onFailure = (): void => {
    hasFailed = true;
  };
  relay.on('error', onFailure).on('exit', onFailure);
  relay.stdout?.on('error', onFailure).on('data', (chunk: Buffer) => {
    unparsed = Buffer.concat([unparsed, chunk]);
    while (unparsed.length >= netlinkHeaderBytes && unparsed.length >= unparsed.readUInt32LE(0)) {
      const length = unparsed.readUInt32LE(0);
      onSocket(decodeSocket(unparsed.subarray(netlinkHeaderBytes, length)));
      unparsed = unparsed.subarray(length);
    }
  });
  return {
    stop: () => {
      relay.kill('SIGKILL');
      relay.stdout?.destroy();
      return !hasFailed;
    },
  };
}

function watchPlan(architecture: Architecture, namespacePath: string): Uint8Array {
  const plan = new Plan(architecture);
  const buffer = plan.allocate(new Uint8Array(bufferBytes));
  const [family] = diagSocketArguments;
  killOnParentExit(plan);
  plan.call('enter the network namespace', 'setns', open(plan, namespacePath, O.RDONLY), CLONE_NEW.network);
  const socket = plan.call('create a netlink socket', 'socket', ...diagSocketArguments);
  plan.call('subscribe', 'bind', socket, plan.allocateWords(family, tcpDestroyGroups), sockaddrNlBytes);
  // If the kernel has dropped messages, the read fails with ENOBUFS, and the process exits.
  plan.loop(() => {
    plan.call(
      'forward a socket',
      'write',
      1,
      buffer,
      plan.call('read a socket', 'read', socket, buffer, bufferBytes),
    );
  });
  return plan.encode();
}
