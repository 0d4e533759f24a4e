export interface CommandLock {
  /** Aborts with a UsageError if another command got the lock, which needs a restart of the supervisor. */
  readonly lost?: AbortSignal;
  /** May be called more than once. */
  release(): Promise<void>;
}

export type LockAttempt = CommandLock | { readonly heldBy: string };
