/** A configurable retention limit of the history service, with its default and its allowed range. */
export interface Limit {
  /** The default value. */
  readonly defaultValue: number;
  readonly min: number;
  readonly max: number;
}

/** The maximum size of the history service's data directory. */
export const historyMiB: Limit = { defaultValue: 1_024, min: 16, max: 1_048_576 };

/** The age at which records are removed. */
export const historyHours: Limit = { defaultValue: 168, min: 1, max: 87_600 };
