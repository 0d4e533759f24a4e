import {
  type KernelSocket,
  lookupsPerRequestMax,
  type SocketTable,
  tcpLookupRequest,
  tcpSocketsRequest,
  udpListenersRequest,
} from '@kubelab/launcher/sockets';
import { codeOf } from '@kubelab/world/helpers';
import type { SocketLists } from './flow-tracker.js';

/** UDP listeners rarely change, so only one in this many readings includes them. */
const udpReadingInterval = 5;
const allTcpRequest = tcpSocketsRequest('all');
const tcpListenersRequest = tcpSocketsRequest('listening');
const udpRequests = [udpListenersRequest('INET'), udpListenersRequest('INET6')];

/**
 * Reads the sockets of one network namespace. Finding new connections takes a scan of the kernel's
 * machine-wide TCP hash table, which costs up to a millisecond. So between scans, only the known connections
 * are looked up, which costs microseconds.
 */
export class NetworkReader {
  readonly #socketTable: SocketTable;
  readonly #namespacePath: string;
  #connections: readonly KernelSocket[] = [];
  #lookupRequests: readonly Uint8Array[] | undefined;
  #udpListeners: SocketLists['udp'];
  #readingCount = 0;
  readingsSinceScan = 0;

  /** An empty `namespacePath` selects the kubelet's own namespace. */
  constructor(table: SocketTable, namespacePath: string) {
    this.#socketTable = table;
    this.#namespacePath = namespacePath;
  }

  async read({ scan }: { readonly scan: boolean }): Promise<SocketLists> {
    const isScan = scan || this.#readingCount === 0 || this.#connections.length > lookupsPerRequestMax;
    const hasSkippedScans = this.readingsSinceScan > 0;
    this.readingsSinceScan = isScan ? 0 : this.readingsSinceScan + 1;
    const [tcp, udp] = await Promise.all([
      isScan ? this.#scan() : this.#readKnownSockets(),
      this.#readingCount % udpReadingInterval === 0 ? this.#readUdp() : this.#udpListeners,
    ]);
    this.#udpListeners = udp;
    this.#readingCount += 1;
    return { tcp, udp, hasSkippedScans };
  }

  async #scan(): Promise<KernelSocket[]> {
    const sockets = await this.#socketTable.list(allTcpRequest, this.#namespacePath);
    // A socket with inode 0 is not open in any process.
    this.#connections = sockets.filter(({ state, inode }) => state !== 'listening' && inode !== 0);
    this.#lookupRequests = undefined;
    return sockets;
  }

  async #readKnownSockets(): Promise<KernelSocket[]> {
    this.#lookupRequests ??= this.#connections.map(tcpLookupRequest);
    const [listeners, connections] = await Promise.all([
      this.#socketTable.list(tcpListenersRequest, this.#namespacePath),
      this.#socketTable.lookUp(this.#lookupRequests, this.#namespacePath),
    ]);
    return listeners.concat(connections.filter((socket) => socket !== undefined));
  }

  async #readUdp(): Promise<SocketLists['udp']> {
    try {
      return (
        await Promise.all(udpRequests.map((request) => this.#socketTable.list(request, this.#namespacePath)))
      ).flat();
    } catch (error) {
      if (codeOf(error) === 'ENOENT') return undefined;
      throw error;
    }
  }
}
