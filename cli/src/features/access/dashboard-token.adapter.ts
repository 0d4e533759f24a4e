import { request } from 'node:https';
import { UsageError } from '@kubelab/terminal';
import type { TlsMaterial } from '@kubelab/world';

const tokenRequestTimeoutMs = 15_000;
const httpProbeTimeoutMs = 2_000;
const responseBytesMax = 64 * 1024;

/** Requests a one-time token for the dashboard. The token signs in as the user of the client certificate. */
export function requestDashboardToken(
  tls: Pick<TlsMaterial, 'caPem' | 'certPem' | 'keyPem'>,
  host: string,
  port: number,
): Promise<string> {
  const { caPem: ca, certPem: cert, keyPem: key } = tls;
  return new Promise((resolve, reject) => {
    const fail = (reason: string) =>
      reject(
        new UsageError(
          `dashboard-0 is not responding at https://${host}:${port}: ${reason}; 'kubelab status' shows its state`,
        ),
      );
    const tokenRequest = request({
      host,
      port,
      method: 'POST',
      path: '/dashboard/token',
      ca,
      cert,
      key,
      agent: false,
    });
    tokenRequest.setTimeout(tokenRequestTimeoutMs, () =>
      tokenRequest.destroy(new Error(`no response within ${tokenRequestTimeoutMs} ms`)),
    );
    tokenRequest.on('error', (error) => fail(error.message));
    tokenRequest.on('response', (response) => {
      let responseText = '';
      response.on('data', (chunk: Buffer) => {
        responseText = (responseText + chunk.toString()).slice(0, responseBytesMax);
      });
      response.on('end', () => {
        const token = parseToken(responseText);
        if (token === undefined) fail(`${response.statusCode} ${responseText}`);
        else resolve(token);
      });
    });
    tokenRequest.end();
  });
}

/**
 * Reports whether the dashboard is also available over HTTP. An HTTP link is preferred, because it avoids the
 * browser's certificate warning.
 */
export async function hasHttpDashboard(origin: string): Promise<boolean> {
  try {
    const response = await fetch(origin, { signal: AbortSignal.timeout(httpProbeTimeoutMs) });
    return (await response.text()).includes('<title>kubelab</title>');
  } catch {
    return false; // The port is not published, or belongs to another program.
  }
}

function parseToken(responseText: string): string | undefined {
  try {
    const { token }: { token?: unknown } = JSON.parse(responseText);
    return typeof token === 'string' ? token : undefined;
  } catch {
    return undefined; // The body is not JSON. The caller prints it as text.
  }
}
