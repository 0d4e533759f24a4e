import { readFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { codeOf } from '@kubelab/world/helpers';

/** The counters of a network interface for one direction, since the interface was created. */
export interface Traffic {
  readonly bytes: number;
  readonly errors: number;
  readonly packets?: number;
  readonly dropped?: number;
}

export interface InterfaceStats {
  readonly name: string;
  readonly received: Traffic;
  readonly sent: Traffic;
}

/**
 * Returns the interfaces of a process's network namespace that have had traffic, without `lo`. Returns
 * undefined if the process has exited, or the system is not Linux.
 */
export function readInterfaces(pid: number | 'self'): InterfaceStats[] | undefined {
  try {
    return parseInterfaces(readFileSync(`/proc/${pid}/net/dev`, 'utf8'));
  } catch (error) {
    if (['ENOENT', 'ESRCH', 'EINVAL'].includes(codeOf(error))) return undefined;
    throw error;
  }
}

/**
 * Each line of proc_pid_net(5) has eight columns for each direction. The kernel adds unused tunnel devices to
 * each namespace, so interfaces without traffic are skipped, except for `eth0`.
 */
export function parseInterfaces(text: string): InterfaceStats[] {
  const interfaces = [...text.matchAll(/^ *([^\s:]+): *([\d ]+)$/gm)].map(([, name = '', columns = '']) => {
    const counters = columns.split(/ +/).map(Number);
    const parseTraffic = (firstColumn: number): Traffic => {
      const [bytes = 0, packets = 0, errors = 0, dropped = 0] = counters.slice(firstColumn);
      return { bytes, packets, errors, dropped };
    };
    return { name, received: parseTraffic(0), sent: parseTraffic(8) };
  });
  return interfaces.filter(
    ({ name, received, sent }) => name === 'eth0' || (name !== 'lo' && received.bytes + sent.bytes > 0),
  );
}

/** Returns a function that reads the traffic counters of the interface that has this IP address. */
export function createInterfaceStatsReader(address: string): () => InterfaceStats | undefined {
  const hasAddress = ([, addresses]: [string, { address: string }[] | undefined]) =>
    addresses?.some((entry) => entry.address === address);
  const [interfaceName] = Object.entries(networkInterfaces()).find(hasAddress) ?? [];
  return () => readInterfaces('self')?.find(({ name }) => name === interfaceName);
}
