import t from 'tap';
import { encodeWatch, encodeWatchResponse } from '../src/codec.js';
import type { StoreEvent } from '../src/contract.js';
import { describeStoreMessage } from '../src/describe.js';

const toBytes = (text: string) => new TextEncoder().encode(text);
const putEvent = (key: string): StoreEvent => ({
  type: 'put',
  kv: { key: toBytes(key), value: toBytes('{}'), createRevision: 3, modRevision: 7, version: 2, lease: 0n },
});

t.test('messages of a watch are described with their keys', async (t) => {
  const describedKey = (payload: Uint8Array) =>
    describeStoreMessage('store.watch', { head: null, payload }).key;
  const header = { clusterId: 'a87ed295cb011e0c', memberId: '00000000000000ff', revision: 300, raftTerm: 4 };
  t.equal(
    describedKey(encodeWatch({ key: toBytes('/registry/'), rangeEnd: toBytes('/registry0') })),
    '/registry/',
  );
  t.equal(describedKey(encodeWatchResponse({ header, events: [] })), '');
  t.equal(describedKey(encodeWatchResponse({ header, events: [putEvent('/a')] })), '/a');
  t.equal(
    describedKey(encodeWatchResponse({ header, events: [putEvent('/a'), putEvent('/b'), putEvent('/c')] })),
    '/a and 2 more',
  );
});
