import type { Address, Clock } from '@kubelab/world';
import type { Query } from '../wire/query.js';
import type { UpstreamResponse } from '../wire/upstream-response.js';
import { ResponseCache } from './cache.js';
import type { Transport, UpstreamClient } from './contract.js';

/** Limit of concurrent upstream queries. Further ones fail at once. */
const inFlightMax = 1_000;
/** Limit of servers that are tried for one query. glibc also uses only three. */
const serversMax = 3;

export interface ForwarderOptions {
  readonly clock: Clock;
  readonly upstreamClient: UpstreamClient;
  /** The servers in the order in which they are queried, read again for each query. */
  readonly getServers: () => Promise<readonly Address[]>;
}

export interface ForwardResult {
  readonly answer: UpstreamResponse;
  readonly ageSeconds: number;
}

/**
 * Tries the upstream servers in order until one responds. Identical concurrent queries are sent only once.
 */
export class Forwarder {
  readonly #options: ForwarderOptions;
  readonly #cache = new ResponseCache();
  readonly #inFlight = new Map<string, Promise<UpstreamResponse>>();

  constructor(options: ForwarderOptions) {
    this.#options = options;
  }

  /** Rejects if no server responds. */
  async query(query: Query, transport: Transport): Promise<ForwardResult> {
    const key = cacheKeyOf(query);
    const cached = this.#cache.get(key, this.#options.clock.monotonicMs());
    if (cached !== undefined) return cached;
    // The key includes the transport, because a truncated UDP response is useless to a TCP client.
    const inFlightKey = `${transport} ${key}`;
    const inFlightQuery = this.#inFlight.get(inFlightKey);
    if (inFlightQuery !== undefined) return { answer: await inFlightQuery, ageSeconds: 0 };
    if (this.#inFlight.size >= inFlightMax)
      throw new Error(`${inFlightMax} queries are already waiting for upstream servers`);
    const upstreamQuery = this.#queryInOrder(query, transport).finally(() =>
      this.#inFlight.delete(inFlightKey),
    );
    this.#inFlight.set(inFlightKey, upstreamQuery);
    const answer = await upstreamQuery;
    this.#cache.add(key, answer, this.#options.clock.monotonicMs());
    return { answer, ageSeconds: 0 };
  }

  async #queryInOrder(query: Query, transport: Transport): Promise<UpstreamResponse> {
    const { upstreamClient, getServers } = this.#options;
    let lastError = new Error('no upstream DNS server is available');
    for (const server of (await getServers()).slice(0, serversMax)) {
      try {
        const answer = await upstreamClient.query(server, query, transport);
        // NOERROR (0) and NXDOMAIN (3) are final. After any other code, such as SERVFAIL or REFUSED, try the
        // next server.
        if (answer.rcode === 0 || answer.rcode === 3) return answer;
        lastError = new Error(`${server.host} responded with the status ${answer.rcode}`);
      } catch (error) {
        lastError = error instanceof Error ? error : new Error(String(error));
      }
    }
    throw lastError;
  }
}

/**
 * Queries with the same key have the same response. The key includes the flags, because responses echo them.
 */
function cacheKeyOf({ flags, questionBytes, edns }: Query): string {
  const text = Buffer.from(questionBytes).toString('latin1');
  // Lowercase only the name. The last four bytes are the numeric type and class.
  const question = text.slice(0, -4).toLowerCase() + text.slice(-4);
  return `${flags} ${edns === undefined ? '' : edns.dnssecOk} ${question}`;
}
