export { watchClosedSockets } from './closed-sockets.adapter.js';
export * from './sock-diag.js';
export { type SocketOption, setSocketOptions } from './socket-options.adapter.js';
export { SocketTable } from './socket-table.adapter.js';
