/** Longest tick: the resolution of all timeouts. */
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

/** Throws RangeError for timeouts that cannot work. */
export function ticksOf(timeouts: {
  readonly electionTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
}): Ticks {
  const { electionTimeoutMs, heartbeatIntervalMs } = timeouts;
  const heartbeatTicks = Math.max(ticksPerHeartbeatMin, Math.ceil(heartbeatIntervalMs / tickMsMax));
  const tickMs = heartbeatIntervalMs / heartbeatTicks;
  const electionTicks = Math.round(electionTimeoutMs / tickMs);
  if (!(tickMs > 0) || electionTicks < electionHeartbeatsMin * heartbeatTicks)
    throw new RangeError(
      `an election timeout of ${electionTimeoutMs} ms is too short for a heartbeat every ${heartbeatIntervalMs} ms: twice that at least, ten times is usual`,
    );
  return { tickMs, electionTicks, heartbeatTicks };
}
