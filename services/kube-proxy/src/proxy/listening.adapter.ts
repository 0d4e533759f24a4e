import { readFile } from 'node:fs/promises';
import { endianness, networkInterfaces } from 'node:os';
import type { DesiredListener } from '../rules/rules.js';

/** The states in /proc/net of a TCP socket that listens, and of a UDP socket without a fixed peer. */
const listeningStates = { TCP: '0A', UDP: '07' } as const;

/**
 * Delays binding a hostPort until the pod has bound its own port: if `afterBackend` is set, this rejects with
 * EAGAIN until the first backend is listening. It reads /proc/net (Linux), because a test connection could
 * disturb the pod's program.
 */
export async function requireListeningBackend({
  afterBackend,
  backends,
  protocol = 'TCP',
}: DesiredListener): Promise<void> {
  const [backend] = backends;
  if (afterBackend !== true || backend === undefined || !isLocalAddress(backend.host)) return;
  const socketTable = await readFile(`/proc/net/${protocol.toLowerCase()}`, 'utf8');
  const backendAddress = procNetAddress(backend);
  const isListening = socketTable.split('\n').some((line) => {
    const [, localAddress, , state] = line.trim().split(/\s+/);
    return localAddress === backendAddress && state === listeningStates[protocol];
  });
  if (!isListening) throw Object.assign(new Error('the pod does not listen yet'), { code: 'EAGAIN' });
}

/**
 * False for a pod with a separate network namespace, whose sockets this /proc/net does not show. IPv4 only.
 */
function isLocalAddress(host: string): boolean {
  if (host.startsWith('127.')) return true;
  const interfaces = Object.values(networkInterfaces());
  return interfaces.some((addresses) =>
    addresses?.some(({ address, family }) => family === 'IPv4' && address === host),
  );
}

/** 127.64.1.2:80 is `0201407F:0050`: the address is a number in the byte order of the machine. */
function procNetAddress({ host, port }: { readonly host: string; readonly port: number }): string {
  const bytes = host.split('.').map(Number);
  if (endianness() === 'LE') bytes.reverse();
  const hex = (value: number, digits: number) => value.toString(16).toUpperCase().padStart(digits, '0');
  return `${bytes.map((byte) => hex(byte, 2)).join('')}:${hex(port, 4)}`;
}
