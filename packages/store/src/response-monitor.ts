/** Detects a peer that has stopped responding to requests. Times come from a monotonic clock. */
export class ResponseMonitor {
  /** Pending requests with the times when they were sent, oldest first. */
  readonly #pendingRequests = new Set<{ readonly sentAtMs: number }>();
  #respondedAtMs = 0;

  /** The number of pending requests. */
  get pendingCount(): number {
    return this.#pendingRequests.size;
  }

  /**
   * Whether a request has been pending for longer than `longerThanMs` without any response from the
   * peer, to this or another request.
   */
  isUnresponsive(nowMs: number, longerThanMs: number): boolean {
    const [oldestRequest] = this.#pendingRequests;
    return (
      oldestRequest !== undefined &&
      nowMs - Math.max(oldestRequest.sentAtMs, this.#respondedAtMs) > longerThanMs
    );
  }

  /**
   * Records a request. Call the returned function when the request finishes, with the time of the response,
   * or undefined if there was none.
   */
  trackRequest(nowMs: number): (respondedAtMs: number | undefined) => void {
    const request = { sentAtMs: nowMs };
    this.#pendingRequests.add(request);
    return (respondedAtMs) => {
      this.#pendingRequests.delete(request);
      if (respondedAtMs !== undefined) this.#respondedAtMs = respondedAtMs;
    };
  }
}
