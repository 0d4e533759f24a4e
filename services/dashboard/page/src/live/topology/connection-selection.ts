import type { Connection } from '@kubelab/telemetry/connections';
import { connections } from '../connections.js';

/**
 * Caches the selected connection, so that its panel stays open after it is evicted from the list of recent
 * connections.
 */
let cachedConnection: Connection | undefined;

/** Returns the connection selected in the topology view, if `selection` has the form `connection/ID`. */
export function findSelectedConnection(selection: string): Connection | undefined {
  const [kind, id] = selection.split('/');
  if (kind !== 'connection') return undefined;
  cachedConnection = connections.value.find((connection) => connection.id === id) ?? cachedConnection;
  return cachedConnection?.id === id ? cachedConnection : undefined;
}

/**
 * Returns a predicate that matches the selected connection, or the connections of the selected Service or
 * Ingress. Without a selection, all connections match.
 */
export function connectionFilterFor(selection: string): (connection: Connection) => boolean {
  const [, kind, key] = /^(\w+)\/(.*)$/.exec(selection) ?? [];
  return ({ id, service, hops }) => {
    if (kind === 'ingress') return hops.some(({ ingress }) => ingress === key);
    return kind === undefined || key === (kind === 'service' ? service : id);
  };
}
