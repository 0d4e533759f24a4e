import type { KernelSocket } from '@kubelab/launcher/sockets';

/** A peer that has acknowledged something within this time is reachable, regardless of packet loss. */
const unresponsiveMsMin = 400;

/** Decides from successive samples of a TCP socket's kernel state whether its peer has stopped responding. */
export class PeerState {
  #sinceAckMs = 0;
  #wasSuspect = false;
  /**
   * Retransmissions that do not count, because the proxy itself was dropping the peer's packets (the socket
   * was muted). Infinity until the first sample after muting.
   */
  #ignoredRetries = 0;
  isUnreachable = false;

  /** `socket` is undefined if the kernel has closed the connection. */
  update(socket: Pick<KernelSocket, 'retries' | 'sinceAckMs'> | undefined): void {
    const { retries = 0, sinceAckMs = 0 } = socket ?? {};
    this.#ignoredRetries = Math.min(this.#ignoredRetries, retries);
    const hasResponded = sinceAckMs < Math.max(unresponsiveMsMin, this.#sinceAckMs);
    const isSuspect = !hasResponded && retries > this.#ignoredRetries;
    // Require two samples in a row, because a single sample may fall between a keepalive probe and its
    // response.
    if (isSuspect && this.#wasSuspect) this.isUnreachable = true;
    if (hasResponded) this.isUnreachable = false;
    this.#wasSuspect = isSuspect;
    this.#sinceAckMs = sinceAckMs;
  }

  /** Called when the proxy starts to drop the peer's packets, which must not count against the peer. */
  onMuted(): void {
    this.update(undefined);
    this.#ignoredRetries = Number.POSITIVE_INFINITY;
  }
}
