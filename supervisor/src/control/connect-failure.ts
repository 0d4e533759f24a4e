import {
  type Address,
  NetworkError,
  type NetworkErrorCode,
  type TlsMaterial,
  type World,
} from '@kubelab/world';

/** Enough for a handshake on a busy machine. */
const defaultTimeoutMs = 2_500;

/**
 * Probes a component's RPC port with one TLS connection. Returns the error code, or undefined if the
 * handshake succeeds.
 */
export async function probeForFailure(
  { network }: Pick<World, 'network'>,
  address: Address,
  tls: TlsMaterial,
  {
    signal,
    timeoutMs = defaultTimeoutMs,
  }: { readonly signal?: AbortSignal; readonly timeoutMs?: number } = {},
): Promise<NetworkErrorCode | undefined> {
  try {
    const connection = await network.connect({ address, tls, timeoutMs, signal, messageBytesMax: 1 << 16 });
    connection.start({ message: () => {}, drain: () => {}, close: () => {} });
    connection.close(1000, 'done');
    return undefined;
  } catch (error) {
    if (error instanceof NetworkError) return error.code;
    throw error;
  }
}
