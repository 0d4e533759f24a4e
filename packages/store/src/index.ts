export { ByteReader, BytesError, ByteWriter } from '@kubelab/wire';
export { connectStore, type StoreClientOptions } from './client.js';
export * from './codec.js';
export * from './contract.js';
export { describeStoreMessage } from './describe.js';
export { storeMessageForDisplay, txnForDisplay } from './display.js';
export { fromWireError, invalidArgument, storeError, toWireError } from './errors.js';
export { compareKeys, inRange, isUnbounded, prefixEnd } from './keys.js';
export * from './lease-codec.js';
