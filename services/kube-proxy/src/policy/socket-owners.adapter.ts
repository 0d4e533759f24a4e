import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import type { Protocol } from '@kubelab/network-policy';
import type { Clock } from '@kubelab/world';

export interface SocketAddress {
  readonly address: string;
  readonly port: number;
}

export interface SocketEnds {
  readonly client: SocketAddress;
  readonly service: SocketAddress;
  readonly protocol: Protocol;
}

/**
 * A search reads the links of many processes, which takes some milliseconds. Searches beyond this rate are
 * skipped.
 */
const searchesPerSecondMax = 50;
/** Processes that opened connections before are looked at first. */
const recentMax = 16;

/**
 * Finds out which pod opened a connection, if pods are processes of this machine. The source address does not
 * tell, because most programs connect from the machine's address. Needs Linux, and sees only processes of the
 * same user and pid namespace.
 */
export class SocketOwners {
  readonly #clock: Clock;
  #recent: string[] = [];
  #second = 0;
  #searches = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Returns the variable POD_IP of the process that has the client's socket. Undefined: not found, or no pod.
   */
  podAddress(ends: SocketEnds): string | undefined {
    const second = Math.floor(this.#clock.monotonicMs() / 1_000);
    if (second !== this.#second) this.#searches = 0;
    this.#second = second;
    this.#searches += 1;
    if (this.#searches > searchesPerSecondMax) return undefined;
    const inode = inodeOf(ends);
    const pid = inode === undefined ? undefined : this.#holderOf(`socket:[${inode}]`);
    if (pid === undefined) return undefined;
    this.#recent = [pid, ...this.#recent.filter((recentPid) => recentPid !== pid)].slice(0, recentMax);
    const variables = read(`/proc/${pid}/environ`)?.split('\0') ?? [];
    return variables.find((variable) => variable.startsWith('POD_IP='))?.slice('POD_IP='.length);
  }

  #holderOf(socket: string): string | undefined {
    const holds = (pid: string) =>
      list(`/proc/${pid}/fd`).some((fd) => target(`/proc/${pid}/fd/${fd}`) === socket);
    // The newest processes come first, because a command that was just started is the most likely client.
    return (
      this.#recent.find(holds) ??
      list('/proc')
        .filter((name) => /^\d+$/.test(name))
        .sort((a, b) => Number(b) - Number(a))
        .find(holds)
    );
  }
}

/** The prefix of IPv4-mapped addresses. IPv6 sockets with IPv4 peers appear with it in the IPv6 tables. */
const mapped = '0000000000000000FFFF0000';

/**
 * Looks the client's socket up in the kernel's tables (proc(5)). Each line has both addresses, then state,
 * queues, timer, retransmissions, user, timeout and inode. UDP sockets often have no address of their own,
 * and no peer.
 */
function inodeOf({ client, service, protocol }: SocketEnds): string | undefined {
  const [from, to] = [hexOf(client), hexOf(service)];
  const anywhere = `:${from.split(':')[1]} `;
  const beginnings =
    protocol === 'TCP'
      ? [
          ['tcp', `${from} ${to} `],
          ['tcp6', `${mapped}${from} ${mapped}${to} `],
        ]
      : [
          ['udp', `${from} `],
          ['udp', `${'0'.repeat(8)}${anywhere}`],
          ['udp6', `${mapped}${from} `],
          ['udp6', `${'0'.repeat(32)}${anywhere}`],
        ];
  for (const [table, beginning = ''] of beginnings) {
    const text = read(`/proc/net/${table}`) ?? '';
    // Each line begins with its number and a colon, followed by the address.
    const at = text.indexOf(`: ${beginning}`);
    const inode = at < 0 ? undefined : text.slice(at + 2, text.indexOf('\n', at)).split(/\s+/)[8];
    if (inode !== undefined && inode !== '0') return inode;
  }
  return undefined;
}

/** `127.0.0.1` and 80 are `0100007F:0050`: the table has the bytes in the order of this machine. */
function hexOf({ address, port }: SocketAddress): string {
  const hex = (value: number, width: number) => value.toString(16).toUpperCase().padStart(width, '0');
  const bytes = address.split('.').map((part) => hex(Number(part), 2));
  return `${bytes.reverse().join('')}:${hex(port, 4)}`;
}

/** Files of processes that have ended, or that belong to others, count as absent. */
function read(path: string): string | undefined {
  try {
    return readFileSync(path, 'latin1');
  } catch {
    return undefined;
  }
}

function list(path: string): string[] {
  try {
    return readdirSync(path);
  } catch {
    return [];
  }
}

function target(path: string): string | undefined {
  try {
    return readlinkSync(path);
  } catch {
    return undefined;
  }
}
