import type { Address } from '@kubelab/world';
import type { Query } from '../wire/query.js';
import type { UpstreamResponse } from '../wire/upstream-response.js';

export type Transport = 'udp' | 'tcp';

/** Sends DNS queries for names outside the cluster to an upstream DNS server. */
export interface UpstreamClient {
  /**
   * Resolves with the server's response, whatever its status. Packets that do not match this query are
   * ignored. Rejects if the server cannot be reached or does not respond in time.
   */
  query(server: Address, query: Query, transport: Transport): Promise<UpstreamResponse>;
}
