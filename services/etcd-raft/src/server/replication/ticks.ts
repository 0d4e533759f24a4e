/** The maximum length of a tick, the unit in which Raft measures its timeouts. */
const tickMsMax = 25;
const ticksPerHeartbeatMin = 2;
/**
 * etcd recommends ten heartbeats per election timeout. With fewer than two, a single lost heartbeat causes an
 * election.
 */
const electionHeartbeatsMin = 2;

interface Ticks {
  readonly tickMs: number;
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
}

/**
 * Converts the timeouts from milliseconds to ticks. Throws RangeError if the election timeout is shorter than
 * two heartbeat intervals.
 */
export function toTicks(timeouts: {
  readonly electionTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
}): Ticks {
  const { electionTimeoutMs, heartbeatIntervalMs } = timeouts;
  const heartbeatTicks = Math.max(ticksPerHeartbeatMin, Math.ceil(heartbeatIntervalMs / tickMsMax));
  const tickMs = heartbeatIntervalMs / heartbeatTicks;
  const electionTicks = Math.round(electionTimeoutMs / tickMs);
  if (!(tickMs > 0) || electionTicks < electionHeartbeatsMin * heartbeatTicks)
    throw new RangeError(
      `an election timeout of ${electionTimeoutMs} ms is too short for a heartbeat every ${heartbeatIntervalMs} ms; use at least twice the heartbeat interval, and preferably ten times`,
    );
  return { tickMs, electionTicks, heartbeatTicks };
}
