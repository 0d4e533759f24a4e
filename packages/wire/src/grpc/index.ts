export { GrpcChannel, formatGrpcTimeout } from './channel.adapter.js';
export {
  type Call,
  type GrpcClient,
  GrpcError,
  type GrpcHandlers,
  grpcCode,
  grpcErrorText,
  requireFields,
} from './contract.js';
export { createGrpcClient, type Exchange, createDispatcher } from './methods.js';
export { serveGrpc } from './server.adapter.js';
