import type { SocketAddress } from '../policy/socket-owners.adapter.js';

/** This process's end of a TCP connection. Calls after close() or reset() do nothing. */
export interface TcpStream {
  /** Begins to read. To be called once. */
  start(reader: StreamReader): void;
  /** Returns an empty address if the connection is already broken. */
  remoteAddress(): SocketAddress;
  localAddress(): SocketAddress;
  /** Returns the socket's file descriptor, or undefined once it is closed. */
  descriptor(): number | undefined;
  /** Probes an idle peer every second. After ten probes without a response, the stream breaks. */
  setKeepAlive(isOn: boolean): void;
  pause(): void;
  resume(): void;
  /**
   * Returns true if the system has taken all bytes. Otherwise the caller must not write again until `written`
   * is called. An error is reported to the reader, as `broken`, after the bytes that have arrived.
   */
  write(bytes: Uint8Array, written: () => void): boolean;
  /** Half-closes the connection. The peer can still send. */
  end(): void;
  close(): void;
  /** Closes the connection in a way that the other side sees as an error. */
  reset(): void;
}

/** After `ended` or `broken`, the reader gets no more calls. */
export interface StreamReader {
  /** `bytes` are valid until this returns, or if it pauses the stream, until the stream is resumed. */
  data(bytes: Uint8Array): void;
  /** The other side sends nothing more, but can still receive. */
  ended(): void;
  /** The connection was reset or has failed. The stream has to be closed. */
  broken(): void;
}

/** Connects to an IP address or a host name. Calls `done` once, later, unless the stream is closed before. */
export type ConnectStream = (
  to: { readonly host: string; readonly port: number },
  done: (isConnected: boolean) => void,
) => TcpStream;
