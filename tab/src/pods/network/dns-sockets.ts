import type { DnsConfig } from '@kubelab/dns';
import type { PodNetwork } from './network.js';

const headerBytes = 12;
const nxdomainCode = 3;
/** The DNS header flags of a response to a recursive query, by a server that offers recursion. */
const responseFlags = 0x8180;

/** Connects the cluster DNS server to the simulated network. Every upstream query returns NXDOMAIN. */
export function createDnsSockets(network: PodNetwork): NonNullable<DnsConfig['sockets']> {
  return {
    listen: async (world, address, handleQuery) => {
      const dns = async (query: Buffer, source?: string) => {
        // Blocks while the server is paused, because its timers do not fire then.
        await world.timers.sleep(0);
        return handleQuery(query, 'tcp', source);
      };
      const closers = (['UDP', 'TCP'] as const).map((protocol) =>
        network.listen(world, { ...address, protocol }, { dns }),
      );
      return {
        address,
        close: async () => {
          for (const close of closers) close();
        },
      };
    },
    exchange: {
      query: async (_server, { questionBytes }) => {
        const message = Buffer.concat([Buffer.alloc(headerBytes), Buffer.from(questionBytes)]);
        message.writeUInt16BE(responseFlags | nxdomainCode, 2);
        // Sets the question count (QDCOUNT) to 1.
        message.writeUInt16BE(1, 4);
        return { message, rcode: nxdomainCode, isTruncated: false, ttlOffsets: [], ttlSeconds: undefined };
      },
    },
  };
}
