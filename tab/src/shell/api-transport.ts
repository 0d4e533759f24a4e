import { type ApiRequest, type ApiTransport, connectApiserver } from '@kubelab/client';
import { ConnectionError } from '@kubelab/kubectl';
import type { WireContext } from '@kubelab/wire';
import { type Address, NetworkError, type TlsMaterial } from '@kubelab/world';

const connectTimeoutMs = 2_000;
const normalCloseCode = 1000;

/**
 * Returns kubectl's transport, which fails immediately if no apiserver accepts a connection. The transport of
 * connectApiserver() alone would wait until an apiserver recovers.
 */
export function createApiTransport(
  wire: WireContext,
  addresses: readonly Address[],
  tls: TlsMaterial,
  onRequest?: (request: ApiRequest) => void,
): ApiTransport {
  const openTransport = async () => {
    const failureMessages: string[] = [];
    for (const address of addresses) {
      try {
        const connection = await wire.world.network.connect({
          address,
          tls,
          timeoutMs: connectTimeoutMs,
          messageBytesMax: 1_024,
        });
        connection.close(normalCloseCode, 'the apiserver listens');
        return connectApiserver(wire, { addresses, tls });
      } catch (error) {
        if (!(error instanceof NetworkError)) throw error;
        failureMessages.push(error.message);
      }
    }
    throw new ConnectionError(`Unable to connect to the server: ${failureMessages.join('; ')}`);
  };
  let cachedTransport: Promise<ApiTransport> | undefined;
  const transportFor = (request: ApiRequest) => {
    onRequest?.(request);
    cachedTransport ??= openTransport();
    return cachedTransport;
  };
  return {
    request: async (request) => (await transportFor(request)).request(request),
    stream: async (request) => (await transportFor(request)).stream(request),
    close: async () => (await cachedTransport)?.close(),
  };
}
