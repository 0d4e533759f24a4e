import { spawnSync } from 'node:child_process';
import type { Architecture } from '../executable.js';
import { Plan } from '../plan.js';
import { firstFreeDescriptor, withAnonymousLauncher } from './anonymous-launcher.adapter.js';

const socketsPerProcessMax = 512;
const timeoutMs = 10_000;

/** The level and number of each option for setsockopt(2). */
const optionNumbers = {
  IP_MINTTL: [0, 21],
  IPV6_MINHOPCOUNT: [41, 73],
  TCP_USER_TIMEOUT: [6, 18],
  TCP_RTO_MAX_MS: [6, 44],
} as const;

export interface SocketOption {
  readonly name: keyof typeof optionNumbers;
  readonly value: number;
  /** If true, a failure to set the option is ignored, because older kernels lack some options. */
  readonly isOptional?: boolean;
}

interface SocketChange {
  readonly descriptor: number;
  readonly options: readonly SocketOption[];
}

/**
 * Sets socket options that Node.js does not offer, in a child process that inherits the sockets. The call
 * blocks for a few milliseconds, so no descriptor can be closed and reused meanwhile. Throws if an option
 * cannot be set.
 */
export function setSocketOptions(changes: readonly SocketChange[]): void {
  for (let start = 0; start < changes.length; start += socketsPerProcessMax) {
    const batch = changes.slice(start, start + socketsPerProcessMax);
    const sockets = batch.map(({ descriptor }) => descriptor);
    const { error, status, stderr } = withAnonymousLauncher(
      (architecture) => optionsPlan(architecture, batch),
      ({ command, args, descriptors }) =>
        spawnSync(command, args, {
          env: {},
          stdio: ['ignore', 'ignore', 'pipe', ...descriptors, ...sockets],
          timeout: timeoutMs,
          killSignal: 'SIGKILL',
        }),
    );
    if (error !== undefined) throw error;
    if (status !== 0) throw new Error(String(stderr).trim() || `setsockopt: exit code ${status}`);
  }
}

/** Returns the list of setsockopt calls that the child process, kubelab's launcher executable, performs. */
function optionsPlan(architecture: Architecture, changes: readonly SocketChange[]): Uint8Array {
  const plan = new Plan(architecture);
  for (const [index, { options }] of changes.entries()) {
    for (const { name, value, isOptional = false } of options) {
      const socket = firstFreeDescriptor + index;
      const result = plan.tryCall('setsockopt', socket, ...optionNumbers[name], plan.allocateWords(value), 4);
      if (!isOptional) plan.check(`setsockopt ${name}`, result);
    }
  }
  plan.exit(0);
  return plan.encode();
}
