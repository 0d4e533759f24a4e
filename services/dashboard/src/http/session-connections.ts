import type { Timers } from '@kubelab/world';
import type { Sessions } from '../sessions.js';
import type { CheckToken } from '../token-checks.js';

const expiryCheckMs = 1_000;

/** A WebSocket or a streamed response. */
interface Connection {
  destroy(): void;
  once(event: 'close', listener: () => void): void;
}

/** Closes the connections of sessions that have ended: watches, followed logs, terminals and live data. */
export interface SessionConnections {
  /** The connection is closed within a second after the session ends. */
  add(session: string, connection: Connection): void;
  /** Closes the connections of ended sessions at once. Call it after a sign-out. */
  closeEnded(): void;
  stop(): void;
}

export function trackSessionConnections(
  timers: Pick<Timers, 'setInterval'>,
  sessions: Pick<Sessions, 'verifySession'>,
  checkToken: CheckToken,
): SessionConnections {
  const sessionsByConnection = new Map<Connection, string>();
  const closeEnded = () => {
    const distinctSessions = [...new Set(sessionsByConnection.values())];
    const ended = new Set(
      distinctSessions.filter((session) => sessions.verifySession(session) === undefined),
    );
    for (const [connection, session] of sessionsByConnection) if (ended.has(session)) connection.destroy();
  };
  const timer = timers.setInterval(() => {
    closeEnded();
    for (const session of new Set(sessionsByConnection.values())) void checkToken(session);
  }, expiryCheckMs);
  return {
    add: (session, connection) => {
      sessionsByConnection.set(connection, session);
      connection.once('close', () => sessionsByConnection.delete(connection));
    },
    closeEnded,
    stop: () => timer.cancel(),
  };
}
