/** The size limits and timeouts of kubelab's RPC connections between components. */
export const limits = {
  /**
   * A larger message is refused by its sender (`resourceExhausted`), or closes the receiver's connection with
   * code 1009. An API body of 3 MiB with its head fits.
   */
  messageBytesMax: 8 * 2 ** 20,
  /** Approximate size of a message that combines the frames of one event loop turn. */
  batchBytesMax: 256 * 1024,
  /** Requests in progress per connection; further ones are refused with `resourceExhausted` (retryable). */
  requestsMax: 4_096,
  streamsMax: 4_096,
  /**
   * A client's requests and streams, running or waiting for a connection; further ones are refused in the
   * same way.
   */
  pendingCallsMax: 4_096,
  /** Unread bytes that the receiver of a stream accepts. */
  streamWindowBytes: 2 ** 20,
  /**
   * Bytes that a stream's sender queues while the receiver's window is full. A send() above the limit ends
   * the stream with `resourceExhausted`.
   */
  streamQueueBytesMax: 8 * 2 ** 20,
  /** Datagrams are dropped while more data than this waits to be sent. */
  datagramBufferBytesMax: 4 * 2 ** 20,
  /** A peer that does not read its responses is disconnected beyond this. */
  connectionBufferBytesMax: 64 * 2 ** 20,
  /**
   * Idle times after which a client sends a ping. The three values apply while it awaits a response, after it
   * has sent datagrams, and while the connection is unused. An unused connection is rarely tested, because
   * the next request notices that the server does not respond.
   */
  pingAfterMs: 1_500,
  datagramPingAfterMs: 5_000,
  idlePingAfterMs: 30_000,
  /** Idle times after which a server sends a ping. They are longer, because clients send pings, too. */
  serverPingAfterMs: 8_000,
  serverIdlePingAfterMs: 40_000,
  /**
   * Time without a response after which a ping is sent. Further silence is measured in steps of this
   * interval.
   */
  pingIntervalMs: 500,
  /** Silence after a ping that breaks the connection. */
  silenceMaxMs: 4_000,
  connectTimeoutMs: 3_000,
  redialDelayMinMs: 50,
  redialDelayMaxMs: 2_000,
  /**
   * The maximum backoff during the first rounds in which all addresses refuse. It is short, because the
   * servers are probably starting together with their clients. A refused attempt costs a tenth of a
   * millisecond.
   */
  refusedDelayMaxMs: 150,
  refusedRoundsMax: 64,
  /**
   * A connection that closes sooner than this counts as a failed attempt, so that the client backs off from a
   * server that accepts and then drops connections.
   */
  stableAfterMs: 2_000,
  /** How long a server's own requests hang before it announces that it is not serving. */
  notServingAfterMs: 1_600,
  /**
   * The time between the two health checks that a server must pass before it takes over another server's
   * clients. It grows with the length of an outage that both servers shared, because the other server may be
   * waiting for up to `redialDelayMaxMs` before it recovers too.
   */
  steadyMinMs: 1_000,
  steadyMaxMs: 3_000,
  /** The range of a health check's deadline, and the pause after a failed check. */
  healthCheckMinMs: 1_000,
  healthCheckMaxMs: 5_000,
  healthRetryMs: 250,
  /**
   * How long a client keeps its connections to other servers after its own has recovered. On an overloaded
   * machine, new TLS handshakes at each stall would add to the load.
   */
  healthProbeLingerMs: 30_000,
  requestDeadlineMs: 10_000,
  /** The shortest interval between two checks for expired deadlines. */
  sweepIntervalMs: 50,
} as const;

/** WebSocket close codes. */
export const closeCodes = { goingAway: 1001, protocolError: 1002, broken: 1006, overloaded: 1013 } as const;
