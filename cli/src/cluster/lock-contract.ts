/**
 * A held lock that keeps other CLI commands from changing or backing up the cluster (see command-lock.ts).
 */
export interface CommandLock {
  /**
   * Aborts with a UsageError if another command takes over the lock. That can happen only when the supervisor
   * restarts.
   */
  readonly lostSignal?: AbortSignal;
  /** May be called more than once. */
  release(): Promise<void>;
}

/** The acquired lock, or a description of the command that holds it. */
export type LockAttempt = CommandLock | { readonly heldBy: string };
