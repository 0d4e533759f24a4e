import { propertiesOf, valueAt } from '@kubelab/world/helpers';

/**
 * The internal Node.js bindings under `net.Socket`, as used by lib/net.js and
 * lib/internal/stream_base_commons.js. Using them directly halves the CPU time per connection.
 */
export interface NodeTcp {
  readonly Tcp: new (type: number) => TcpHandle;
  /** The type of a handle for a connection. */
  readonly socketType: number;
  readonly ConnectRequest: new () => ConnectRequest;
  readonly WriteRequest: new () => WriteRequest;
  readonly ShutdownRequest: new () => ShutdownRequest;
  /**
   * The array in which Node.js stores the result of the latest read or write. `readBytesOrError` and
   * `lastWriteWasAsync` are indexes into it.
   */
  readonly state: Int32Array;
  readonly readBytesOrError: number;
  readonly lastWriteWasAsync: number;
}

/**
 * An internal libuv TCP handle. Methods that return a number return 0 on success, or a negative error code.
 */
export interface TcpHandle {
  readonly fd: number;
  /** Called after each read. Returns the buffer for the next read, or undefined to reuse the current one. */
  onread: () => Uint8Array | undefined;
  /** To be called once. The caller keeps a reference to `buffer` until the handle is closed. */
  useUserBuffer(buffer: Uint8Array): void;
  readStart(): number;
  readStop(): number;
  writeBuffer(request: WriteRequest, bytes: Uint8Array): number;
  shutdown(request: ShutdownRequest): number;
  connect(request: ConnectRequest, host: string, port: number): number;
  connect6(request: ConnectRequest, host: string, port: number): number;
  setNoDelay(on: boolean): number;
  setKeepAlive(on: boolean, idleSeconds: number): number;
  getpeername(address: HandleAddress): number;
  getsockname(address: HandleAddress): number;
  close(): void;
  reset(): number;
}

export interface HandleAddress {
  address?: string;
  port?: number;
}

export interface ConnectRequest {
  oncomplete: (status: number) => void;
}

export interface WriteRequest {
  oncomplete: (status: number) => void;
  /** Keeps the buffer from being garbage-collected until the write is complete. */
  buffer?: Uint8Array;
}

export interface ShutdownRequest {
  oncomplete: () => void;
}

const handleMethods = [
  'useUserBuffer',
  'readStart',
  'readStop',
  'writeBuffer',
  'shutdown',
  'connect',
  'connect6',
  'setNoDelay',
  'setKeepAlive',
  'getpeername',
  'getsockname',
  'close',
  'reset',
];

/** Undefined if this version of Node.js has different internals, or does not permit the access. */
export const nodeTcp: NodeTcp | undefined = loadNodeTcp();

function loadNodeTcp(): NodeTcp | undefined {
  const tcp = loadBinding('tcp_wrap');
  const stream = loadBinding('stream_wrap');
  const candidate = {
    Tcp: tcp.TCP,
    socketType: propertiesOf(tcp.constants).SOCKET,
    ConnectRequest: tcp.TCPConnectWrap,
    WriteRequest: stream.WriteWrap,
    ShutdownRequest: stream.ShutdownWrap,
    state: stream.streamBaseState,
    readBytesOrError: stream.kReadBytesOrError,
    lastWriteWasAsync: stream.kLastWriteWasAsync,
  };
  return isNodeTcp(candidate) ? candidate : undefined;
}

function loadBinding(name: string): Record<string, unknown> {
  try {
    const getBinding = propertiesOf(process).binding;
    return typeof getBinding === 'function' ? getBinding(name) : {};
  } catch {
    // Node.js throws for an unknown name, and if it was started with --permission.
    return {};
  }
}

function isNodeTcp(candidate: { readonly [name in keyof NodeTcp]: unknown }): candidate is NodeTcp {
  const { Tcp, ConnectRequest, WriteRequest, ShutdownRequest, state, ...indexes } = candidate;
  return (
    [ConnectRequest, WriteRequest, ShutdownRequest].every((exported) => typeof exported === 'function') &&
    state instanceof Int32Array &&
    Object.values(indexes).every((index) => typeof index === 'number') &&
    typeof Tcp === 'function' &&
    handleMethods.every((name) => typeof valueAt(Tcp.prototype, name) === 'function')
  );
}
