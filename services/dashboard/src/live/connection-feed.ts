import type { MessageRecord } from '@kubelab/telemetry';
import {
  type Connection,
  ConnectionJoiner,
  isApplicationTraffic,
  serviceOf,
  systemServices,
} from '@kubelab/telemetry/connections';
import type { Clock } from '@kubelab/world';
import { RecentConnections } from '../../page/src/model/recent-connections.js';

/**
 * Each proxy reports only its hop of a connection. This class joins the hops into end-to-end connections for
 * the dashboard.
 */
export class ConnectionFeed {
  readonly recentConnections = new RecentConnections();
  readonly #joiner = new ConnectionJoiner();
  readonly #clock: Pick<Clock, 'monotonicMs'>;

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock;
  }

  /**
   * Adds a record, and returns the messages to draw for it on the topology's links. A record that is not part
   * of a connection is returned unchanged.
   */
  add(record: MessageRecord): MessageRecord[] {
    if (!this.#joiner.add(record, this.#clock.monotonicMs())) return [record];
    const { hop, ...message } = record;
    if (hop !== undefined && serviceOf(hop) === systemServices.dns) return [message];
    // A hop through the API endpoint or the load balancer is drawn as two messages: from the client to that
    // proxy, and from the proxy to its backend.
    if (hop?.role !== 'endpoint' && hop?.role !== 'load-balancer') return [];
    return [
      { ...message, direction: 'receive', from: 'client', to: hop.by },
      { ...message, to: message.to.replace(/^node-/, 'kube-proxy-') },
    ];
  }

  /** Returns the connections assembled since the last call, up to the limits of `RecentConnections`. */
  takeAssembled(): Connection[] {
    const batch = new RecentConnections();
    for (const { connection } of this.#joiner.take(this.#clock.monotonicMs()))
      if (isApplicationTraffic(connection))
        for (const list of [batch, this.recentConnections]) list.add(connection);
    return batch.all();
  }
}
