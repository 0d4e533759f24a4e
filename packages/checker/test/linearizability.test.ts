import t from 'tap';
import { findCounterexample } from '../src/checker/counterexample.js';
import { checkLinearizable } from '../src/checker/linearizability.js';
import type { HistoryEntry } from '../src/checker/model.js';
import {
  type RegisterOperation,
  registerModel,
  type SetOperation,
  setModel,
  type TxnOperation,
  txnModel,
} from '../src/checker/models.js';

/** The return time of an operation whose response was lost. Test titles call this a lost operation. */
const noResponse = Number.POSITIVE_INFINITY;
function historyEntry<O>(
  calledAtMs: number,
  returnedAtMs: number,
  operation: O,
  client = 'c',
): HistoryEntry<O> {
  return { client, operation, calledAtMs, returnedAtMs };
}
const write = (value: string | undefined, key = 'k'): RegisterOperation => ({ type: 'write', key, value });
const read = (found: string | undefined, key = 'k'): RegisterOperation => ({ type: 'read', key, found });
const swap = (
  expected: string | undefined,
  value: string,
  swapped: boolean | undefined,
): RegisterOperation => ({
  type: 'compareAndSwap',
  key: 'k',
  expected,
  value,
  swapped,
});
const refusedSwap = (expected: string | undefined, found: string | undefined): RegisterOperation => ({
  type: 'compareAndSwap',
  key: 'k',
  expected,
  value: 'never',
  swapped: false,
  found,
  read: true,
});

/** A test title, the expected verdict, and the history to check. */
type Case<O> = readonly [string, 'linearizable' | 'violation', readonly HistoryEntry<O>[]];

const registerCases: readonly Case<RegisterOperation>[] = [
  ['an empty history', 'linearizable', []],
  [
    'a read sees the write before it',
    'linearizable',
    [historyEntry(0, 1, write('a')), historyEntry(2, 3, read('a'))],
  ],
  [
    'a read misses the write before it',
    'violation',
    [historyEntry(0, 1, write('a')), historyEntry(2, 3, read(undefined))],
  ],
  [
    'a read during a write sees the old or the new value',
    'linearizable',
    [historyEntry(0, 9, write('a')), historyEntry(1, 2, read(undefined)), historyEntry(3, 4, read('a'))],
  ],
  [
    'a read returns an older value than an earlier read',
    'violation',
    [historyEntry(0, 9, write('a')), historyEntry(1, 2, read('a')), historyEntry(3, 4, read(undefined))],
  ],
  [
    'a lost write took effect late',
    'linearizable',
    [
      historyEntry(0, noResponse, write('a')),
      historyEntry(1, 2, read(undefined)),
      historyEntry(3, 4, read('a')),
    ],
  ],
  [
    'a delete is ordered after a concurrent swap that finds no value',
    'linearizable',
    [
      historyEntry(0, 9, write(undefined)),
      historyEntry(1, 8, swap(undefined, 'a', true)),
      historyEntry(10, 11, read(undefined)),
    ],
  ],
  [
    'a lost write never took effect',
    'linearizable',
    [historyEntry(0, noResponse, write('a')), historyEntry(5, 6, read(undefined))],
  ],
  [
    'a lost write takes effect twice',
    'violation',
    [
      historyEntry(0, noResponse, write('a')),
      historyEntry(1, 2, read('a')),
      historyEntry(3, 4, write('b')),
      historyEntry(5, 6, read('b')),
      historyEntry(7, 8, read('a')),
    ],
  ],
  [
    'a read sees a lost write that is only called later',
    'violation',
    [historyEntry(0, 1, read('a')), historyEntry(2, noResponse, write('a'))],
  ],
  [
    'two swaps from the same value both succeed',
    'violation',
    [
      historyEntry(0, 1, write('a')),
      historyEntry(2, 5, swap('a', 'b', true)),
      historyEntry(3, 6, swap('a', 'c', true)),
    ],
  ],
  [
    'one of two swaps wins',
    'linearizable',
    [
      historyEntry(0, 1, write('a')),
      historyEntry(2, 5, swap('a', 'b', false)),
      historyEntry(3, 6, swap('a', 'c', true)),
      historyEntry(7, 8, read('c')),
    ],
  ],
  [
    'a lost swap may have won',
    'linearizable',
    [
      historyEntry(0, 1, write('a')),
      historyEntry(2, noResponse, swap('a', 'b', undefined)),
      historyEntry(3, 4, read('b')),
    ],
  ],
  [
    'a refused swap reports a value that was never written',
    'violation',
    [historyEntry(0, 1, write('a')), historyEntry(2, 3, refusedSwap('x', 'y'))],
  ],
  [
    'a lost write explains a refused swap',
    'linearizable',
    [
      historyEntry(0, noResponse, write('b')),
      historyEntry(1, 2, write('a')),
      historyEntry(2, 3, refusedSwap('a', 'b')),
    ],
  ],
  [
    'a read after a delete finds no value',
    'linearizable',
    [
      historyEntry(0, 1, write('a')),
      historyEntry(2, 3, write(undefined)),
      historyEntry(4, 5, read(undefined)),
    ],
  ],
  [
    'keys are independent',
    'linearizable',
    [historyEntry(0, 1, write('a', 'x')), historyEntry(2, 3, read(undefined, 'y'))],
  ],
];
for (const [name, verdict, history] of registerCases)
  t.test(`register: ${name}: ${verdict}`, async (t) => {
    t.equal(checkLinearizable(registerModel, history).verdict, verdict);
  });

const add = (element: string): SetOperation => ({ type: 'add', set: 's', element });
const remove = (element: string): SetOperation => ({ type: 'remove', set: 's', element });
const list = (...found: string[]): SetOperation => ({ type: 'list', set: 's', found });
const setCases: readonly Case<SetOperation>[] = [
  [
    'a list has all added elements',
    'linearizable',
    [historyEntry(0, 1, add('b')), historyEntry(2, 3, add('a')), historyEntry(4, 5, list('a', 'b'))],
  ],
  [
    'a list misses an element',
    'violation',
    [historyEntry(0, 1, add('a')), historyEntry(2, 3, add('b')), historyEntry(4, 5, list('b'))],
  ],
  [
    'a removed element reappears',
    'violation',
    [historyEntry(0, 1, add('a')), historyEntry(2, 3, remove('a')), historyEntry(4, 5, list('a'))],
  ],
  [
    'a lost removal takes effect between two lists',
    'linearizable',
    [
      historyEntry(0, 1, add('a')),
      historyEntry(2, noResponse, remove('a')),
      historyEntry(4, 5, list('a')),
      historyEntry(6, 7, list()),
    ],
  ],
  [
    'two lists disagree about the order of two additions',
    'violation',
    [
      historyEntry(0, 9, add('a')),
      historyEntry(0, 9, add('b')),
      historyEntry(1, 2, list('a')),
      historyEntry(3, 4, list('b')),
    ],
  ],
];
for (const [name, verdict, history] of setCases)
  t.test(`set: ${name}: ${verdict}`, async (t) => {
    t.equal(checkLinearizable(setModel, history).verdict, verdict);
  });

const txn = (operation: Partial<TxnOperation>): TxnOperation => ({
  type: 'txn',
  group: 'g',
  compare: [],
  puts: [],
  succeeded: true,
  found: [],
  ...operation,
});
const putBoth = (value: string) =>
  txn({
    puts: [
      ['x', value],
      ['y', value],
    ],
  });
const txnCases: readonly Case<TxnOperation>[] = [
  [
    'both keys change at once',
    'linearizable',
    [
      historyEntry(0, 9, putBoth('1')),
      historyEntry(1, 2, txn({ found: [['x', undefined]] })),
      historyEntry(
        3,
        4,
        txn({
          found: [
            ['x', '1'],
            ['y', '1'],
          ],
        }),
      ),
    ],
  ],
  [
    'a read sees half of a transaction',
    'violation',
    [
      historyEntry(0, 9, putBoth('1')),
      historyEntry(
        1,
        2,
        txn({
          found: [
            ['x', '1'],
            ['y', undefined],
          ],
        }),
      ),
    ],
  ],
  [
    'a read misses one write of a transaction after another was seen',
    'violation',
    [
      historyEntry(0, 9, putBoth('1')),
      historyEntry(1, 2, txn({ found: [['x', '1']] })),
      historyEntry(3, 4, txn({ found: [['y', undefined]] })),
    ],
  ],
  [
    'two transactions that exclude each other both succeed',
    'violation',
    [
      historyEntry(0, 3, txn({ compare: [['x', undefined]], puts: [['y', '1']] })),
      historyEntry(1, 4, txn({ compare: [['y', undefined]], puts: [['x', '1']] })),
    ],
  ],
];
for (const [name, verdict, history] of txnCases)
  t.test(`txn: ${name}: ${verdict}`, async (t) => {
    t.equal(checkLinearizable(txnModel, history).verdict, verdict);
  });

/**
 * Simulates a real register with several concurrent clients. Each operation takes effect
 * between its call and its return.
 */
function simulateHistory(
  operationCount: number,
  clientCount: number,
  lostResponseInterval: number,
): HistoryEntry<RegisterOperation>[] {
  let seed = 7;
  const random = () => {
    seed = (Math.imul(seed, 1_103_515_245) + 12_345) >>> 0;
    return seed / 2 ** 32;
  };
  const idleAtMs = Array.from({ length: clientCount }, () => 0);
  const plannedOperations = Array.from({ length: operationCount }, (_, index) => {
    const client = index % clientCount;
    const calledAtMs = (idleAtMs[client] ?? 0) + random();
    const effectAtMs = calledAtMs + random() * 5;
    const returnedAtMs = effectAtMs + random() * 5;
    idleAtMs[client] = returnedAtMs;
    return { number: index, client, calledAtMs, effectMs: effectAtMs, returnedAtMs, draw: random() };
  }).sort((a, b) => a.effectMs - b.effectMs);
  const values = new Map<string, string>();
  return plannedOperations.map(({ number: index, client, calledAtMs, returnedAtMs, draw: roll }) => {
    const key = `k${index % 3}`;
    const value = values.get(key);
    const isLost = roll >= 0.5 && index % lostResponseInterval === 0;
    if (roll < 0.5) return historyEntry(calledAtMs, returnedAtMs, read(value, key), `c${client}`);
    // Half of the lost operations took effect.
    if (!isLost || roll < 0.75) values.set(key, `v${index}`);
    return historyEntry(
      calledAtMs,
      isLost ? noResponse : returnedAtMs,
      write(`v${index}`, key),
      `c${client}`,
    );
  });
}

t.test('30,000 operations of ten clients, some without a response, are checked quickly', async (t) => {
  const history = simulateHistory(30_000, 10, 50);
  const startedAtMs = performance.now();
  const result = checkLinearizable(registerModel, history);
  t.comment(`${result.configurations} configurations, ${(performance.now() - startedAtMs).toFixed(0)} ms`);
  t.equal(result.verdict, 'linearizable');
  t.equal(result.partitions, 3);
});

t.test(
  'one stale read among thirty thousand operations is found and shrunk to a minimal counterexample',
  async (t) => {
    const history = simulateHistory(30_000, 10, 50);
    const operationOf = (entry: HistoryEntry<RegisterOperation>) => entry.operation;
    const writeIndex = history.findIndex(
      (entry, position) =>
        position > 15_000 && operationOf(entry).type === 'write' && entry.returnedAtMs !== noResponse,
    );
    const staleWrite = operationOf(history[writeIndex] ?? historyEntry(0, 0, read('')));
    const staleReadIndex = history.findIndex(
      (entry) =>
        operationOf(entry).type === 'read' &&
        operationOf(entry).key === staleWrite.key &&
        entry.calledAtMs > (history[writeIndex]?.returnedAtMs ?? 0) + 200,
    );
    const corruptedHistory = history.map((entry, index) =>
      index === staleReadIndex && staleWrite.type === 'write'
        ? { ...entry, operation: read(staleWrite.value, staleWrite.key) }
        : entry,
    );
    const startedAtMs = performance.now();
    const counterexample = findCounterexample(registerModel, corruptedHistory);
    t.comment(`${(performance.now() - startedAtMs).toFixed(0)} ms`);
    t.ok(
      counterexample !== undefined && counterexample.history.length <= 3,
      `${counterexample?.history.length} operations are left`,
    );
    t.equal(counterexample?.order.unplaceable?.operation.type, 'read');
    t.ok(
      counterexample?.history.some(
        (entry) =>
          entry.operation.type === 'write' &&
          staleWrite.type === 'write' &&
          entry.operation.value === staleWrite.value,
      ),
    );
  },
);

t.test('a search that reaches its limit is undecided', async (t) => {
  const writes = Array.from({ length: 14 }, (_, index) => historyEntry(0, 100, write(`v${index}`)));
  const reads = [historyEntry(200, 201, read('v1')), historyEntry(202, 203, read('v2'))];
  const result = checkLinearizable(registerModel, [...writes, ...reads], { configurationsMax: 1_000 });
  t.equal(result.verdict, 'undecided');
  t.strictSame(result.undecided, ['k']);
});

t.test('a shrunk history is still a real violation: each read keeps the write that it saw', async (t) => {
  const history = [
    historyEntry(0, 1, write('a')),
    historyEntry(2, 3, read('a')),
    historyEntry(4, 5, write('b')),
    historyEntry(6, 7, read('b')),
    historyEntry(8, 9, read('a')),
  ];
  const counterexample = findCounterexample(registerModel, history);
  t.strictSame(
    counterexample?.history.map((entry) => entry.operation),
    [write('a'), write('b'), read('a')],
  );
});
