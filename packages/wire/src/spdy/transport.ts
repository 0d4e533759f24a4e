/** The transport below SPDY: a socket, or the messages of a WebSocket. */
export interface ByteTransport {
  /**
   * The incoming bytes. Iteration ends when the connection closes, and throws if it fails. Pausing the
   * iteration applies backpressure to the peer.
   */
  readonly source: AsyncIterable<Uint8Array>;
  /** Resolves when the data has been sent or the connection is closed. */
  write(data: Uint8Array): Promise<void>;
  close(): void;
}
