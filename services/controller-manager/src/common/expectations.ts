/**
 * If the expected events do not arrive within this time, the owner is reconciled again. client-go waits five
 * minutes; here the watch is local and fast.
 */
const expectationTimeoutMs = 30_000;

/**
 * Creations and deletions that the watch has not confirmed yet (client-go's ControllerExpectations). Until
 * they are confirmed or expire, the controller neither creates nor deletes objects of this owner, so a slow
 * informer never causes duplicates. Deletions are identified by uid.
 */
export class Expectations {
  readonly #expectationsByOwner = new Map<
    string,
    { creations: number; readonly deletions: Set<string>; readonly recordedAtMs: number }
  >();

  expect(ownerKey: string, creations: number, deletions: readonly string[], nowMs: number): void {
    this.#expectationsByOwner.set(ownerKey, {
      creations,
      deletions: new Set(deletions),
      recordedAtMs: nowMs,
    });
  }

  creationObserved(ownerKey: string): void {
    const expectation = this.#expectationsByOwner.get(ownerKey);
    if (expectation !== undefined) expectation.creations -= 1;
  }

  deletionObserved(ownerKey: string, uid: string): void {
    this.#expectationsByOwner.get(ownerKey)?.deletions.delete(uid);
  }

  /**
   * Returns the milliseconds until the expectations expire, or 0 if there are none. The expected events might
   * never arrive, so callers must reconcile again after this time.
   */
  remainingMs(ownerKey: string, nowMs: number): number {
    const expectation = this.#expectationsByOwner.get(ownerKey);
    if (expectation === undefined || (expectation.creations <= 0 && expectation.deletions.size === 0))
      return 0;
    return Math.max(0, expectation.recordedAtMs + expectationTimeoutMs - nowMs);
  }

  forget(ownerKey: string): void {
    this.#expectationsByOwner.delete(ownerKey);
  }
}
