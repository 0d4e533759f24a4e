import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { readdir, readFile, readlink } from 'node:fs/promises';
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
 * A search reads the /proc/PID/fd symlinks of many processes, which takes some milliseconds. Searches beyond
 * this rate are skipped.
 */
const searchesPerSecondMax = 50;
/** The number of recent client processes that are checked first. */
const recentPidsMax = 16;
/** The maximum number of symlinks that are read at once. */
const symlinkBatchSize = 64;

/** The synchronous and asynchronous way to read each type of /proc entry. */
const readers = {
  file: {
    sync: (path: string) => readFileSync(path, 'latin1'),
    async: (path: string) => readFile(path, 'latin1'),
  },
  folder: { sync: (path: string) => readdirSync(path), async: (path: string) => readdir(path) },
  link: { sync: (path: string) => readlinkSync(path), async: (path: string) => readlink(path) },
};

/**
 * A search through /proc. It is a generator so that it can run with synchronous or asynchronous I/O: it
 * yields the paths to read, and is resumed with their contents. Files of processes that have exited, or that
 * belong to other users, count as absent.
 */
type Search = Generator<[keyof typeof readers, ...string[]], string | undefined, string[]>;

/**
 * Finds out which pod opened a connection, if pods are processes of this machine. The source address does not
 * identify the pod, because most programs connect from the machine's address. Needs Linux, and sees only
 * processes of the same user and pid namespace.
 */
export class SocketOwners {
  readonly #clock: Clock;
  #recentPids: string[] = [];
  #currentSecond = 0;
  #searchesThisSecond = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Returns the POD_IP environment variable of the process that owns the client's socket. Returns undefined
   * if the process is not found or does not belong to a pod.
   */
  findPodAddress(connection: SocketEnds): string | undefined {
    const search = this.#search(connection);
    let step = search.next();
    while (!step.done) {
      const [kind, ...paths] = step.value;
      step = search.next(paths.flatMap((path) => readSync(kind, path)));
    }
    return step.value;
  }

  /** Like `findPodAddress`, but does not block the event loop. */
  async findPodAddressAsync(connection: SocketEnds): Promise<string | undefined> {
    const search = this.#search(connection);
    let step = search.next();
    while (!step.done) {
      const [kind, ...paths] = step.value;
      const reads = await Promise.allSettled(paths.map((path) => readers[kind].async(path)));
      step = search.next(reads.flatMap((read) => (read.status === 'fulfilled' ? read.value : [])));
    }
    return step.value;
  }

  *#search(connection: SocketEnds): Search {
    const second = Math.floor(this.#clock.monotonicMs() / 1_000);
    if (second !== this.#currentSecond) this.#searchesThisSecond = 0;
    this.#currentSecond = second;
    this.#searchesThisSecond += 1;
    if (this.#searchesThisSecond > searchesPerSecondMax) return undefined;
    const inode = yield* findSocketInode(connection);
    const pid = inode === undefined ? undefined : yield* this.#ownerPidOf(`socket:[${inode}]`);
    if (pid === undefined) return undefined;
    this.#recentPids = [pid, ...this.#recentPids.filter((recentPid) => recentPid !== pid)].slice(
      0,
      recentPidsMax,
    );
    const [environment = ''] = yield ['file', `/proc/${pid}/environ`];
    const variables = environment.split('\0');
    return variables.find((variable) => variable.startsWith('POD_IP='))?.slice('POD_IP='.length);
  }

  *#ownerPidOf(socket: string): Search {
    const recentOwner = yield* findOwnerPid(this.#recentPids, socket);
    if (recentOwner !== undefined) return recentOwner;
    const procEntries = yield ['folder', '/proc'];
    // The newest processes come first, because a command that was just started is the most likely client.
    const pids = procEntries.filter((name) => /^\d+$/.test(name)).sort((a, b) => Number(b) - Number(a));
    return yield* findOwnerPid(pids, socket);
  }
}

function* findOwnerPid(pids: readonly string[], socket: string): Search {
  for (const pid of pids) {
    const descriptors = yield ['folder', `/proc/${pid}/fd`];
    for (let offset = 0; offset < descriptors.length; offset += symlinkBatchSize) {
      const targets = yield [
        'link',
        ...descriptors.slice(offset, offset + symlinkBatchSize).map((fd) => `/proc/${pid}/fd/${fd}`),
      ];
      if (targets.includes(socket)) return pid;
    }
  }
  return undefined;
}

/** The prefix of IPv4-mapped addresses. IPv6 sockets with IPv4 peers appear with it in the IPv6 tables. */
const ipv4MappedPrefix = '0000000000000000FFFF0000';

/**
 * Looks the client's socket up in the kernel's tables (proc(5)). Each line has both addresses, then state,
 * queues, timer, retransmissions, user, timeout and inode. UDP sockets are often bound to the wildcard
 * address and not connected.
 */
function* findSocketInode({ client, service, protocol }: SocketEnds): Search {
  const [from, to] = [hexOf(client), hexOf(service)];
  const portSuffix = `:${from.split(':')[1]} `;
  const linePrefixes =
    protocol === 'TCP'
      ? [
          ['tcp', `${from} ${to} `],
          ['tcp6', `${ipv4MappedPrefix}${from} ${ipv4MappedPrefix}${to} `],
        ]
      : [
          ['udp', `${from} `],
          ['udp', `${'0'.repeat(8)}${portSuffix}`],
          ['udp6', `${ipv4MappedPrefix}${from} `],
          ['udp6', `${'0'.repeat(32)}${portSuffix}`],
        ];
  for (const [table, prefix = ''] of linePrefixes) {
    const [text = ''] = yield ['file', `/proc/net/${table}`];
    // Each line begins with its number and a colon, followed by the address.
    const offset = text.indexOf(`: ${prefix}`);
    const inode = offset < 0 ? undefined : text.slice(offset + 2, text.indexOf('\n', offset)).split(/\s+/)[8];
    if (inode !== undefined && inode !== '0') return inode;
  }
  return undefined;
}

/** `127.0.0.1` and 80 are `0100007F:0050`: /proc/net shows addresses in host byte order. */
function hexOf({ address, port }: SocketAddress): string {
  const hex = (value: number, width: number) => value.toString(16).toUpperCase().padStart(width, '0');
  const bytes = address.split('.').map((part) => hex(Number(part), 2));
  return `${bytes.reverse().join('')}:${hex(port, 4)}`;
}

function readSync(kind: keyof typeof readers, path: string): string | string[] {
  try {
    return readers[kind].sync(path);
  } catch {
    return [];
  }
}
