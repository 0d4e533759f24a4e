// fast-check generators of random MVCC store operations, for the property tests.

import type { Compare, KeyRange, Operation, RangeRequest, TxnRequest } from '@kubelab/store';
import fc from 'fast-check';
import { bytes } from './mvcc-stores.js';

/** A small set of keys, so that operations collide. Some contain 0xff, to test that keys sort by bytes. */
export const keyText = fc.constantFrom('a', 'b', 'ba', 'bb', 'c', 'd\xff', 'd\xff\xff', 'e');
const key = keyText.map(bytes);
const rangeEnd = fc.constantFrom('b', 'bb', 'c', 'd\xff\xff', 'f', '\0').map(bytes);
const value = fc.string({ maxLength: 3, unit: fc.constantFrom('x', 'y', '\0', '\xfe') }).map(bytes);
const revision = fc.nat(40);

const keyRange = fc.oneof(fc.record({ key }), fc.record({ key, rangeEnd }));

export const rangeArbitrary: fc.Arbitrary<RangeRequest> = fc
  .tuple(
    keyRange,
    fc.record(
      {
        limit: fc.nat(3),
        revision: fc.oneof({ weight: 3, arbitrary: fc.constant(0) }, { weight: 2, arbitrary: revision }),
        keysOnly: fc.boolean(),
        countOnly: fc.boolean(),
        sortTarget: fc.constantFrom('key', 'version', 'createRevision', 'modRevision', 'value'),
        sortOrder: fc.constantFrom('none', 'ascend', 'descend'),
        minModRevision: revision,
        maxModRevision: revision,
        minCreateRevision: revision,
        maxCreateRevision: revision,
      },
      { requiredKeys: [] },
    ),
  )
  .map(([keys, fields]): RangeRequest => ({ ...keys, ...fields }));

const plainPut = fc
  .record({ key, value, lease: fc.bigInt(0n, 10n), prevKv: fc.boolean() })
  .map((fields): Operation => ({ type: 'put', ...fields }));
const putWithIgnoreFlags = fc
  .record({ key, prevKv: fc.boolean(), ignoreValue: fc.boolean(), ignoreLease: fc.boolean() })
  .map((fields): Operation => ({ type: 'put', value: new Uint8Array(0), ...fields }));
const deletionOf = (keys: fc.Arbitrary<KeyRange>) =>
  fc
    .tuple(keys, fc.boolean())
    .map(([range, prevKv]): Operation => ({ type: 'deleteRange', ...range, prevKv }));
/**
 * Deletes for transactions with several operations. Open-ended ranges are excluded, because they let a
 * transaction change a key twice, which another test covers.
 */
const deletion = deletionOf(
  fc.oneof(
    fc.record({ key }),
    fc.record({ key, rangeEnd: fc.constantFrom('b', 'c', 'f', '\xff').map(bytes) }),
  ),
);
const rangeOperation = rangeArbitrary.map((fields): Operation => ({ type: 'range', ...fields }));

const compare: fc.Arbitrary<Compare> = fc
  .tuple(
    keyRange,
    fc.constantFrom('equal', 'notEqual', 'greater', 'less'),
    fc.constantFrom('version', 'createRevision', 'modRevision', 'lease', 'value'),
    fc.nat(12),
    value,
  )
  .map(([keys, result, target, number, valueBytes]): Compare => {
    if (target === 'value') return { ...keys, result, target, bytes: valueBytes };
    if (target === 'lease') return { ...keys, result, target, lease: BigInt(number) };
    return { ...keys, result, target, number };
  });

const { txn } = fc.letrec<{ txn: TxnRequest; operation: Operation }>((tie) => ({
  operation: fc.oneof(
    { depthSize: 'small' },
    { weight: 5, arbitrary: plainPut },
    { weight: 1, arbitrary: putWithIgnoreFlags },
    { weight: 3, arbitrary: deletion },
    { weight: 3, arbitrary: rangeOperation },
    { weight: 1, arbitrary: tie('txn').map((nestedTxn): Operation => ({ type: 'txn', ...nestedTxn })) },
  ),
  txn: fc.record({
    compare: fc.array(compare, { maxLength: 2 }),
    success: fc.array(tie('operation'), { maxLength: 3 }),
    failure: fc.array(tie('operation'), { maxLength: 2 }),
  }),
}));

/**
 * One action of a property test. `batchEnds` commits the store. `settles` commits and then waits until
 * compaction has freed its space.
 */
export type Step =
  | { readonly txn: TxnRequest }
  | { readonly deleteKeys: readonly string[] }
  | { readonly range: RangeRequest }
  /** Compacts this many revisions before the newest revision. A negative number selects a future revision. */
  | { readonly compactBack: number }
  | { readonly batchEnds: true }
  | { readonly settles: true };

export const stepArbitrary: fc.Arbitrary<Step> = fc.oneof(
  { weight: 12, arbitrary: fc.record({ txn }) },
  {
    weight: 1,
    arbitrary: deletionOf(keyRange).map((deletion) => ({
      txn: { compare: [], success: [deletion], failure: [] },
    })),
  },
  {
    weight: 6,
    arbitrary: plainPut.map((operation) => ({ txn: { compare: [], success: [operation], failure: [] } })),
  },
  { weight: 1, arbitrary: fc.record({ deleteKeys: fc.array(keyText, { maxLength: 4 }) }) },
  { weight: 6, arbitrary: fc.record({ range: rangeArbitrary }) },
  { weight: 1, arbitrary: fc.record({ compactBack: fc.integer({ min: -1, max: 6 }) }) },
  { weight: 4, arbitrary: fc.constant({ batchEnds: true } as const) },
  { weight: 1, arbitrary: fc.constant({ settles: true } as const) },
);
