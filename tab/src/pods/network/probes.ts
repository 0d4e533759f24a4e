import type { ProbeClient } from '@kubelab/kubelet/machine';
import type { NetworkClient } from './client.js';
import { ConnectError, returnConnectError } from './contract.js';

/** Sends a kubelet's probes into the simulated network. No simulated server speaks TLS or gRPC. */
export function createProbeClient(client: NetworkClient): ProbeClient {
  return {
    http: async ({ isSecure, host, port, path, headers: probeHeaders }, timeoutMs) => {
      const headers = Object.fromEntries(
        Object.entries(probeHeaders).map(([name, value]) => [name.toLowerCase(), value]),
      );
      const response = await client
        .request({ host, port }, { method: 'GET', path, headers }, { timeoutMs })
        .catch(returnConnectError);
      const errorPrefix = `Get "${isSecure ? 'https' : 'http'}://${host}:${port}${path}": `;
      if (response instanceof ConnectError) return toProbeFailure(response, errorPrefix);
      if (isSecure)
        return { ok: false, output: `${errorPrefix}http: server gave HTTP response to HTTPS client` };
      const ok = response.status < 400;
      return {
        ok,
        hasResponse: true,
        output: ok ? '' : `HTTP probe failed with statuscode: ${response.status}`,
      };
    },
    tcp: async (target, timeoutMs) => {
      const server = await client.connect(target, { timeoutMs }).catch(returnConnectError);
      return server instanceof ConnectError ? toProbeFailure(server, '') : { ok: true, output: '' };
    },
    grpc: async ({ host, port }) => ({
      ok: false,
      output: `failed to connect service "${host}:${port}": no simulated image serves gRPC`,
    }),
  };
}

function toProbeFailure({ failure, target: { host, port } }: ConnectError, errorPrefix: string) {
  const text = {
    refused: `dial tcp ${host}:${port}: connect: connection refused`,
    unreachable: `dial tcp ${host}:${port}: connect: no route to host`,
    reset: 'EOF',
    timeout: 'context deadline exceeded',
    noName: `dial tcp: lookup ${host}: no such host`,
    noDns: `dial tcp: lookup ${host}: no such host`,
  }[failure];
  return { ok: false, output: `${errorPrefix}${text}`, refused: failure === 'refused' };
}
