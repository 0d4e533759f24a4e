/** A limit that users choose: its default, and the range of its values. */
export interface Limit {
  /** The default value. */
  readonly usual: number;
  readonly min: number;
  readonly max: number;
}

/** The size of history-0's folder. */
export const historyMiB: Limit = { usual: 1_024, min: 16, max: 1_048_576 };

/** The age at which records are removed. */
export const historyHours: Limit = { usual: 168, min: 1, max: 87_600 };
