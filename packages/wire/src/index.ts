export { ByteReader, BytesError, ByteWriter } from './bytes.js';
export { Changing, currentOf, derived, type MayChange, onChange, PerEntry } from './changing.js';
export { dialWire } from './client.js';
export * from './contract.js';
export { FailoverSteps } from './failover-steps.js';
export { limits } from './limits.js';
export { createLinks } from './links.js';
export { serveWire } from './server.js';
export { bigVarintBytes, varintBytes, writeBigVarint, writeVarint } from './varint.js';
