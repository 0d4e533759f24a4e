/**
 * One client operation in a history that is checked for linearizability. A client has at most one operation
 * in flight.
 */
export interface HistoryEntry<Operation> {
  readonly client: string;
  readonly operation: Operation;
  readonly calledAtMs: number;
  /**
   * Infinity when the response was lost. The operation then took effect at any time after the call, or never.
   */
  readonly returnedAtMs: number;
}

/**
 * The sequential specification of an object: how it behaves when operations run one after the other.
 * Histories are checked against it.
 */
export interface Model<State, Operation> {
  readonly name: string;
  readonly initialState: State;
  /**
   * Returns the state after the operation, or undefined when the recorded response is
   * impossible in this state. Pure.
   */
  step(state: State, operation: Operation): State | undefined;
  /** Two states have the same key exactly when they are equal. */
  stateKey(state: State): string;
  /**
   * Returns the operation's partition, such as its key. Operations of different partitions do not affect each
   * other. Linearizability is local (Herlihy and Wing 1990), so each partition is checked separately.
   */
  partitionOf(operation: Operation): string;
  /** False for operations that only read. */
  isWrite(operation: Operation): boolean;
  /**
   * Whether the response of `observer`, or the value it compared with, may be an effect of `operation`. An
   * operation that nobody observes can be removed from a linearizable history and the rest stays
   * linearizable. The shrinking of counterexamples relies on this.
   */
  observes(observer: Operation, operation: Operation): boolean;
  /** Readable texts for the request and its response. */
  describe(operation: Operation): { readonly call: string; readonly response: string };
  describeState(state: State): string;
}
