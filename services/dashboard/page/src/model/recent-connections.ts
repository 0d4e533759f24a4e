import { type Connection, hasFailed, resultOf } from '@kubelab/telemetry/connections';

/** Failed and stalled connections have a separate limit, so that successful ones do not evict them. */
const connectionsMax = { good: 1_000, troubled: 300 };

/** Whether the connection has failed or stalled. */
export function hasProblem(connection: Connection): boolean {
  return hasFailed(connection) || resultOf(connection) === 'stalled';
}

export function lastSeenMs({ startMs, durationMs }: Connection): number {
  return startMs + durationMs;
}

/**
 * Returns the unresolved failures, oldest first. A failure is resolved when its client later reaches the
 * same backend, or any backend if it had none.
 */
export function unresolvedFailures(oldestFirst: readonly Connection[]): Connection[] {
  const reachedKeys = new Set<string>();
  const failures = oldestFirst.toReversed().filter((connection) => {
    const { service, hops } = connection;
    // The empty name stands for any backend of the Service.
    const backendNames = ['', ...hops.flatMap(({ attempts }) => attempts.map(({ name }) => name))];
    const keys = backendNames.map((name) => `${hops[0].clientPod} ${service} ${name}`);
    if (hasProblem(connection)) return !keys.every((key) => reachedKeys.has(key));
    for (const key of keys) reachedKeys.add(key);
    return false;
  });
  return failures.reverse();
}

/**
 * A bounded store of recent connections to Services. A new report replaces the earlier report with the same
 * ID.
 */
export class RecentConnections {
  readonly #byCategory = { good: new Map<string, Connection>(), troubled: new Map<string, Connection>() };

  add(connection: Connection): void {
    for (const map of Object.values(this.#byCategory)) map.delete(connection.id);
    const category = hasProblem(connection) ? 'troubled' : 'good';
    const connections = this.#byCategory[category].set(connection.id, connection);
    const [oldestId = ''] = connections.keys();
    if (connections.size > connectionsMax[category]) connections.delete(oldestId);
  }

  /** Oldest first. */
  all(): Connection[] {
    const { good, troubled } = this.#byCategory;
    return [...good.values(), ...troubled.values()].sort((a, b) => lastSeenMs(a) - lastSeenMs(b));
  }
}
