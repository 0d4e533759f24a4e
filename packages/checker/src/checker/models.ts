// The sequential models against which the linearizability checker tests histories: a register, a set, and
// multi-key transactions.

import type { Model } from './model.js';

/** The value of a key, or undefined when the key is absent. */
export type Value = string | undefined;

/** An operation on a register: one key that is read, written and swapped. */

export type RegisterOperation =
  | { readonly type: 'read'; readonly key: string; readonly found: Value }
  | { readonly type: 'write'; readonly key: string; readonly value: Value }
  /**
   * `swapped` is undefined when the response was lost. `found` is the value that a
   * refused swap read, if it read one.
   */
  | {
      readonly type: 'compareAndSwap';
      readonly key: string;
      readonly expected: Value;
      readonly value: string;
      readonly swapped: boolean | undefined;
      readonly found?: Value;
      /** Whether `found` was read. Needed because `found` is also undefined when an absent key was read. */
      readonly read?: boolean;
    };

/** The state is the value of the key, or null when the key is absent. */
export const registerModel: Model<string | null, RegisterOperation> = {
  name: 'register',
  initialState: null,
  step: stepRegister,
  stateKey: (state) => (state === null ? '-' : `+${state}`),
  partitionOf: (operation) => operation.key,
  isWrite: (operation) =>
    operation.type === 'write' || (operation.type === 'compareAndSwap' && operation.swapped !== false),
  observes: (observer, operation) => {
    if (operation.type === 'read' || observer.key !== operation.key) return false;
    switch (observer.type) {
      case 'read':
        return observer.found === operation.value;
      case 'write':
        return false;
      case 'compareAndSwap':
        if (observer.swapped === false)
          return observer.read === true ? observer.found === operation.value : true;
        return observer.expected === operation.value;
      default:
        return observer satisfies never;
    }
  },
  describe: (operation) => {
    switch (operation.type) {
      case 'read':
        return { call: `read ${operation.key}`, response: formatValue(operation.found) };
      case 'write':
        return operation.value === undefined
          ? { call: `delete ${operation.key}`, response: 'ok' }
          : { call: `write ${operation.key} = ${operation.value}`, response: 'ok' };
      case 'compareAndSwap':
        return {
          call: `swap ${operation.key}: ${formatValue(operation.expected)} for ${operation.value}`,
          response: describeSwapResult(operation),
        };
      default:
        return operation satisfies never;
    }
  },
  describeState: (state) => state ?? 'nothing',
};

function stepRegister(state: string | null, operation: RegisterOperation): string | null | undefined {
  const value = state ?? undefined;
  switch (operation.type) {
    case 'read':
      return operation.found === value ? state : undefined;
    case 'write':
      return operation.value ?? null;
    case 'compareAndSwap': {
      const { swapped, read, found } = operation;
      const matches = operation.expected === value;
      if (swapped !== undefined && swapped !== matches) return undefined;
      if (swapped === false && read === true && found !== value) return undefined;
      return matches ? operation.value : state;
    }
    default:
      return operation satisfies never;
  }
}

function describeSwapResult(operation: {
  swapped: boolean | undefined;
  found?: Value;
  read?: boolean;
}): string {
  if (operation.swapped === undefined) return '?';
  if (operation.swapped) return 'swapped';
  return operation.read === true ? `refused, found ${formatValue(operation.found)}` : 'refused';
}

function formatValue(value: Value): string {
  return value ?? 'nothing';
}

/* ------------------------------------------------------------------ set: add, remove and list elements */

export type SetOperation =
  | { readonly type: 'add' | 'remove'; readonly set: string; readonly element: string }
  | { readonly type: 'list'; readonly set: string; readonly found: readonly string[] };

/** The state is the sorted list of elements. */
export const setModel: Model<readonly string[], SetOperation> = {
  name: 'set',
  initialState: [],
  step: (state, operation) => {
    if (operation.type === 'list')
      return operation.found.length === state.length &&
        [...operation.found].sort().every((element, index) => element === state[index])
        ? state
        : undefined;
    const hasElement = state.includes(operation.element);
    if (operation.type === 'add') return hasElement ? state : [...state, operation.element].sort();
    return hasElement ? state.filter((element) => element !== operation.element) : state;
  },
  stateKey: (state) => state.join('\u0000'),
  partitionOf: (operation) => operation.set,
  isWrite: (operation) => operation.type !== 'list',
  observes: (observer, operation) => {
    if (observer.type !== 'list' || operation.type === 'list' || observer.set !== operation.set) return false;
    return observer.found.includes(operation.element) === (operation.type === 'add');
  },
  describe: (operation) =>
    operation.type === 'list'
      ? { call: `list ${operation.set}`, response: `{${operation.found.join(', ')}}` }
      : {
          call: `${operation.type} ${operation.element} ${operation.type === 'add' ? 'to' : 'from'} ${operation.set}`,
          response: 'ok',
        },
  describeState: (state) => `{${state.join(', ')}}`,
};

/** The keys and values that a transaction compares, writes or reads. */

type KeyValuePairs = readonly (readonly [key: string, value: Value])[];

export interface TxnOperation {
  readonly type: 'txn';
  /** A transaction only uses keys of one group. */
  readonly group: string;
  /**
   * The `puts` are executed only if all pairs in `compare` match. If `compare` and `puts` are both empty, the
   * transaction only reads `found`.
   */
  readonly compare: KeyValuePairs;
  readonly puts: KeyValuePairs;
  /** undefined when the response was lost. */
  readonly succeeded: boolean | undefined;
  /** Values read in the same transaction, before its puts. */
  readonly found: KeyValuePairs;
}

/**
 * The state maps each existing key to its value. A transaction may use any keys of its group together, so a
 * group cannot be partitioned further.
 */
export const txnModel: Model<ReadonlyMap<string, string>, TxnOperation> = {
  name: 'txn',
  initialState: new Map(),
  step: (state, operation) => {
    const matches = operation.compare.every(([key, value]) => state.get(key) === value);
    if (operation.succeeded !== undefined && operation.succeeded !== matches) return undefined;
    if (operation.found.some(([key, value]) => state.get(key) !== value)) return undefined;
    if (!matches || operation.puts.length === 0) return state;
    const nextState = new Map(state);
    for (const [key, value] of operation.puts) {
      if (value === undefined) nextState.delete(key);
      else nextState.set(key, value);
    }
    return nextState;
  },
  stateKey: (state) =>
    [...state]
      .map(([key, value]) => `${key}=${value}`)
      .sort()
      .join('\u0000'),
  partitionOf: (operation) => operation.group,
  isWrite: (operation) => operation.puts.length > 0 && operation.succeeded !== false,
  observes: (observer, operation) => {
    if (observer.group !== operation.group) return false;
    const wasObserved = (key: string, value: Value) =>
      [...observer.found, ...(observer.succeeded === false ? [] : observer.compare)].some(
        ([otherKey, found]) => otherKey === key && found === value,
      );
    const failedWithoutReading =
      observer.succeeded === false && observer.found.length < observer.compare.length;
    return operation.puts.some(
      ([key, value]) =>
        wasObserved(key, value) ||
        (failedWithoutReading && observer.compare.some(([otherKey]) => otherKey === key)),
    );
  },
  describe: (operation) => {
    const formatPairs = (pairs: KeyValuePairs) =>
      pairs.map(([key, value]) => `${key}=${formatValue(value)}`).join(' ');
    if (operation.puts.length === 0) return { call: 'read together', response: formatPairs(operation.found) };
    const textByOutcome = {
      true: 'done',
      false: `refused, found ${formatPairs(operation.found)}`,
      undefined: '?',
    };
    return {
      call: `if ${formatPairs(operation.compare)} then ${formatPairs(operation.puts)}`,
      response: textByOutcome[`${operation.succeeded}`],
    };
  },
  describeState: (state) =>
    [...state]
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([key, value]) => `${key}=${value}`)
      .join(' ') || 'nothing',
};
