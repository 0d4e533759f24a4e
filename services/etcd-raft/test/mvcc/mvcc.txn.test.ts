import { decodeTxn, encodeTxn, type Operation, StoreError, type TxnRequest } from '@kubelab/store';
import t from 'tap';
import { validateTxn } from '../../src/mvcc/txn.js';
import { allKeys, backendKinds, bytes, deleteOperation, put, text, txnRequest } from './mvcc-stores.js';

const [memoryBackend] = backendKinds;
if (memoryBackend === undefined) throw new Error('there is no backend in memory');

const nestedTxn = (...success: readonly Operation[]): Operation => ({
  type: 'txn',
  ...txnRequest(...success),
});
const withFailureBranch = (...failure: readonly Operation[]): TxnRequest => ({
  compare: [],
  success: [],
  failure,
});

t.test('a transaction that changes a key twice is refused, in each branch and at any depth', async (t) => {
  const invalidTxns: readonly TxnRequest[] = [
    txnRequest(put('a', '1'), put('a', '2')),
    withFailureBranch(put('a', '1'), put('a', '2')),
    txnRequest(put('b', '1'), deleteOperation('a', 'c')),
    txnRequest(deleteOperation('a'), put('a', '1')),
    txnRequest(put('a', '1'), nestedTxn(put('a', '2'))),
    txnRequest(nestedTxn(put('a', '1')), nestedTxn(put('a', '2'))),
    txnRequest(put('a', '1'), nestedTxn(nestedTxn(deleteOperation('a')))),
    txnRequest(nestedTxn(deleteOperation('a')), nestedTxn(put('a', '1'))),
  ];
  for (const txn of invalidTxns) t.match(validateTxn(txn), { code: 'duplicateKey' });
  const validTxns: readonly TxnRequest[] = [
    { compare: [], success: [put('a', '1')], failure: [put('a', '2')] },
    txnRequest({ type: 'txn', compare: [], success: [put('a', '1')], failure: [put('a', '2')] }),
    txnRequest(deleteOperation('a', 'c'), deleteOperation('b')),
    txnRequest(nestedTxn(put('a', '1')), nestedTxn(deleteOperation('a'))),
    txnRequest(put('a', '1'), deleteOperation('b', 'a')),
  ];
  for (const txn of validTxns) t.equal(validateTxn(txn), undefined);
});

t.test('a transaction has at most 128 operations, including the longer nested branch', async (t) => {
  const makePuts = (count: number) => Array.from({ length: count }, (_, index) => put(`k${index}`, ''));
  const message = 'etcdserver: too many operations in txn request';
  t.equal(validateTxn(txnRequest(...makePuts(128))), undefined);
  t.match(validateTxn(txnRequest(...makePuts(129))), { message });
  t.match(validateTxn(withFailureBranch(...makePuts(129))), { message });
  t.equal(validateTxn(txnRequest(put('x', ''), nestedTxn(...makePuts(126)))), undefined);
  t.match(validateTxn(txnRequest(put('x', ''), nestedTxn(...makePuts(127)))), { message });
});

t.test("invalid arguments get etcd's error messages", async (t) => {
  const invalidOperations: readonly (readonly [Operation, string])[] = [
    [put('', 'x'), 'key is not provided'],
    [deleteOperation(''), 'key is not provided'],
    [{ type: 'range', key: bytes('') }, 'key is not provided'],
    [{ type: 'put', key: bytes('a'), value: bytes('x'), ignoreValue: true }, 'value is provided'],
    [{ type: 'put', key: bytes('a'), value: bytes(''), lease: 1n, ignoreLease: true }, 'lease is provided'],
  ];
  for (const [operation, message] of invalidOperations)
    t.match(validateTxn(txnRequest(operation)), {
      code: 'invalidArgument',
      message: `etcdserver: ${message}`,
    });
});

t.test('refused requests change nothing, not even the revision', async (t) => {
  const { store, leases, dispose } = memoryBackend.open();
  // The third argument is a lease id. Only leases 1 to 9 exist in the test store.
  store.txn(txnRequest(put('a', '1', 3n)), undefined);
  const invalidTxns: readonly (readonly [TxnRequest, string])[] = [
    [txnRequest(put('b', '1'), put('c', '1', 77n)), 'leaseNotFound'],
    [
      txnRequest(put('b', '1'), { type: 'put', key: bytes('c'), value: bytes(''), ignoreValue: true }),
      'keyNotFound',
    ],
    [txnRequest(put('b', '1'), { type: 'range', key: bytes('a'), revision: 9 }), 'futureRevision'],
    [txnRequest(put('b', '1'), nestedTxn(put('c', '1', 77n))), 'leaseNotFound'],
  ];
  for (const [txn, code] of invalidTxns) t.match(store.txn(txn, undefined), { code });
  t.equal(store.revision, 2);
  t.match(store.range(allKeys), { count: 1 });
  t.strictSame([...leases.leaseByKey], [['a', 3n]]);
  t.match(
    store.txn(withFailureBranch(put('c', '1', 77n)), undefined),
    { succeeded: true, revision: 2 },
    'the branch that is not taken is not checked',
  );
  await dispose();
});

t.test('a compare with a negative number works as in etcd, after encoding and decoding', async (t) => {
  const { store, dispose } = memoryBackend.open();
  store.txn(txnRequest(put('a', '1')), undefined);
  // etcd compares signed integers, and the version of a missing key is 0.
  for (const key of ['a', 'missing']) {
    for (const result of ['greater', 'notEqual', 'less', 'equal'] as const) {
      const compare = [{ key: bytes(key), target: 'version', result, number: -1 }] as const;
      const request = decodeTxn(encodeTxn({ compare, success: [], failure: [] }));
      const succeeded = result === 'greater' || result === 'notEqual';
      t.match(store.txn(request, undefined), { succeeded }, `${key}: ${result}`);
    }
  }
  await dispose();
});

t.test('nested comparisons see the state before the transaction; reads see its writes', async (t) => {
  const { store, dispose } = memoryBackend.open();
  const keyExists = { key: bytes('a'), target: 'version', result: 'greater', number: 0 } as const;
  const result = store.txn(
    txnRequest(
      put('a', '1'),
      { type: 'range', key: bytes('a') },
      { type: 'txn', compare: [keyExists], success: [put('b', 'seen')], failure: [put('b', 'unseen')] },
    ),
    undefined,
  );
  t.match(result, { revision: 2, responses: [{ type: 'put' }, { count: 1 }, { succeeded: false }] });
  const rangeResult = store.range(allKeys);
  if (rangeResult instanceof StoreError) throw rangeResult;
  t.strictSame(
    rangeResult.kvs.map((kv) => `${text(kv.value)} ${kv.modRevision}`),
    ['1 2', 'unseen 2'],
  );
  await dispose();
});

t.test('one transaction can delete all keys and put them again, in one revision', async (t) => {
  // In etcd, the range from a zero byte to a zero byte means all keys.
  const { store, dispose } = memoryBackend.open();
  store.txn(txnRequest(put('a', '1'), put('b', '1')), undefined);
  const result = store.txn(txnRequest(deleteOperation('\0', '\0'), put('b', '2')), undefined);
  t.match(result, { revision: 3, responses: [{ deleted: 2 }, { type: 'put' }] });
  const changes = store.readChanges(allKeys, { from: 3, eventsMax: 10, prevKv: true });
  if (changes instanceof StoreError) throw changes;
  t.strictSame(
    changes.events.map(({ type, kv, prevKv }) => [type, text(kv.key), text(prevKv?.value ?? bytes(''))]),
    [
      ['delete', 'a', '1'],
      ['delete', 'b', '1'],
      ['put', 'b', '1'],
    ],
  );
  t.match(store.range(allKeys), { count: 1, kvs: [{ version: 1, createRevision: 3, modRevision: 3 }] });
  t.match(store.range({ ...allKeys, revision: 2 }), { count: 2 });
  store.compact(3);
  store.commit(1);
  await store.waitForCompaction();
  t.match(store.range(allKeys), { count: 1, kvs: [{ version: 1, createRevision: 3, modRevision: 3 }] });
  await dispose();
});

t.test('each revision keeps the trace context of its write', async (t) => {
  for (const kind of backendKinds) {
    let fixture = kind.open();
    const trace = '00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01';
    fixture.store.txn(txnRequest(put('a', '1')), trace);
    fixture.store.txn(txnRequest(put('a', '2')), undefined);
    fixture.store.deleteKeys([bytes('a')], trace);
    fixture.store.commit(1);
    if (kind.isDurable) fixture = await fixture.reopen();
    const changes = fixture.store.readChanges(allKeys, { from: 1, eventsMax: 10, prevKv: false });
    if (changes instanceof StoreError) throw changes;
    t.strictSame(
      changes.events.map(({ type, kv }) => [type, kv.trace]),
      [
        ['put', trace],
        ['put', undefined],
        ['delete', trace],
      ],
    );
    await fixture.dispose();
  }
});
