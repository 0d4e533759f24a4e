import { Client, type ClientDuplexStream, credentials, Metadata } from '@grpc/grpc-js';
import { ensurePki } from '@kubelab/pki';
import { loadTls } from '@kubelab/pki/load';
import type { Method } from '@kubelab/store/etcd';
import { silentTelemetry } from '@kubelab/telemetry';
import { createRealWorld, type TlsMaterial } from '@kubelab/world';
import type { EtcdServer } from '../../src/etcd-server.js';
import type { GatewayOptions } from '../../src/gateway/gateway.adapter.js';
import { serveGateway } from '../../src/gateway/listener.adapter.js';
import { serverDefaults } from '../../src/server/bootstrap/open-state.js';
import { openSoloServer } from '../../src/server/solo.js';

/**
 * A test fixture: an in-memory etcd member that serves real gRPC over TLS, with a client that has an
 * operator's certificate.
 */
export interface GrpcMember extends GrpcClient {
  readonly server: EtcdServer;
  /** Returns a client with another certificate of the same CA. */
  connectAs(commonName: string, ...organizations: readonly string[]): Promise<GrpcClient>;
  /** Stops serving gRPC, and leaves the clients open. */
  closeGateway(): Promise<void>;
  close(): Promise<void>;
}

export interface GrpcClient {
  request<Request, RequestInput, Response, ResponseInput>(
    method: Method<Request, RequestInput, Response, ResponseInput>,
    request: RequestInput,
    headers?: Readonly<Record<string, string>>,
  ): Promise<Response>;
  openStream<Request, RequestInput, Response, ResponseInput>(
    method: Method<Request, RequestInput, Response, ResponseInput>,
  ): ClientDuplexStream<RequestInput, Response>;
}

export async function startGrpcMember(
  directory: string,
  options: Partial<GatewayOptions> = {},
): Promise<GrpcMember> {
  const world = createRealWorld({ host: 'gateway-test' });
  const telemetry = silentTelemetry(world, 'etcd-raft', 'gateway-test');
  const issueCertificate = async (commonName: string, organizations: readonly string[]) => {
    const name = commonName.replaceAll(':', '-');
    await ensurePki(world, directory, [{ name, commonName, organizations, hosts: ['localhost'] }]);
    const pathOf = (fileName: string) => `${directory}/${fileName}`;
    return loadTls(world, {
      caFile: pathOf('ca.crt'),
      certFile: pathOf(`${name}.crt`),
      keyFile: pathOf(`${name}.key`),
    });
  };
  const tls = await issueCertificate('etcd', ['kubelab:operators']);
  const { server, close } = openSoloServer(world, telemetry);
  const address = { host: 'localhost', port: 0 };
  const { maxRequestBytes } = serverDefaults;
  const gateway = await serveGateway(server, { world, telemetry, address, tls, maxRequestBytes, ...options });
  const clients: Client[] = [];
  const connect = (clientTls: TlsMaterial) => {
    const [ca, key, certificate] = [clientTls.caPem, clientTls.keyPem, clientTls.certPem].map((pem) =>
      Buffer.from(pem),
    );
    const tlsCredentials = credentials.createSsl(ca, key, certificate);
    const client = new Client(`localhost:${gateway.address.port}`, tlsCredentials);
    clients.push(client);
    return wrapClient(client);
  };
  return {
    server,
    ...connect(tls),
    connectAs: async (commonName, ...organizations) =>
      connect(await issueCertificate(commonName, organizations)),
    closeGateway: () => gateway.close(),
    close: async () => {
      for (const client of clients) client.close();
      await gateway.close();
      await close();
    },
  };
}

function wrapClient(client: Client): GrpcClient {
  return {
    request: ({ path, request: { encode }, response: { decode } }, request, headers = {}) =>
      new Promise((resolve, reject) => {
        client.makeUnaryRequest(
          path,
          encode,
          decode,
          request,
          Metadata.fromHttp2Headers(headers),
          (error, response) => {
            if (error === null && response !== undefined) resolve(response);
            else reject(error ?? new Error('no answer'));
          },
        );
      }),
    openStream: ({ path, request: { encode }, response: { decode } }) =>
      client.makeBidiStreamRequest(path, encode, decode),
  };
}
