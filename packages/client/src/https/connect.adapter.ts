import { Agent, type RequestOptions } from 'node:https';
import { isIP } from 'node:net';
import { checkServerIdentity, createSecureContext } from 'node:tls';
import { ApiError, statusErrors } from '@kubelab/api';
import type { Logger } from '@kubelab/telemetry';
import { readPemFile, UserFileError, type World } from '@kubelab/world';
import type { ApiTransport } from '../transport.js';
import { readKubeconfig } from './kubeconfig.js';
import { httpsTransport } from './transport.adapter.js';

/** A token file is read again after this time, as in client-go. */
const tokenReloadMs = 60_000;
/** The minimum time between two warnings about connection or credential problems. */
const warningIntervalMs = 30_000;

export interface KubeconfigConnection {
  readonly transport: ApiTransport;
  /** The CA of the server's certificate, if the kubeconfig names one. */
  readonly caPem: string | undefined;
}

/**
 * Creates a transport to a kubeconfig's apiserver, without connecting yet. Rejects with UserFileError if the
 * kubeconfig or its credentials are invalid.
 */
export async function connectKubeconfig(
  { world, log }: { readonly world: World; readonly log: Logger },
  { path, userAgent }: { readonly path: string; readonly userAgent: string },
): Promise<KubeconfigConnection> {
  const context = await readKubeconfig(world.disk, path);
  const { server, caPem, token, tokenFile } = context;
  const tls = { ca: caPem, cert: context.certPem, key: context.keyPem };
  let warnedAtMs = Number.NEGATIVE_INFINITY;
  const warn = (problem: string) => {
    if (world.clock.monotonicMs() - warnedAtMs < warningIntervalMs) return;
    warnedAtMs = world.clock.monotonicMs();
    log.warn({ server, kubeconfig: path }, problem);
  };
  let readToken: (() => Promise<string>) | undefined;
  try {
    createSecureContext(tls);
    if (tokenFile !== undefined) readToken = await createTokenReader(world, tokenFile, warn);
    else if (token !== undefined) {
      const validToken = validateToken(token);
      readToken = async () => validToken;
    }
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    throw new UserFileError({ file: path }, `the credentials cannot be used: ${error.message}`);
  }
  const transport = httpsTransport({
    url: server,
    userAgent,
    tls: { ...tls, ...serverNameOptions(context.serverName), rejectUnauthorized: !context.skipsVerification },
    token: readToken,
    toConnectionError: (error, wasSent) => {
      const message = `the apiserver cannot be reached: ${error.message}`;
      if (error.name !== 'AbortError') warn(message);
      // 504 tells the caller that its write may have been executed.
      const { status } = wasSent ? statusErrors.timeout(message) : statusErrors.serviceUnavailable(message);
      return new ApiError({ ...status, details: { retryAfterSeconds: 1 } });
    },
  });
  const request: ApiTransport['request'] = async (apiRequest) => {
    const response = await transport.request(apiRequest);
    if (response.code === 401) warn('the apiserver does not accept the credentials of the kubeconfig');
    if (response.code === 403 && apiRequest.path.includes('/namespaces/kube-system/leases'))
      warn(
        "the user of the kubeconfig may not use the Lease, so this instance cannot lead; see 'kubelab roles --help'",
      );
    return response;
  };
  return { transport: { ...transport, request }, caPem };
}

function validateToken(text: string): string {
  const token = text.trim();
  if (!/^[!-~]+$/.test(token)) throw new Error('the token must be one word of ASCII characters');
  return token;
}

/**
 * Reads a token file and returns a getter. The getter rereads the file when the token is stale, and keeps the
 * previous token if that fails.
 */
async function createTokenReader({ disk, clock }: World, path: string, warn: (problem: string) => void) {
  const readTokenFile = async () => validateToken(await readPemFile(disk, path));
  let token = await readTokenFile();
  let readAtMs = clock.monotonicMs();
  return async () => {
    if (clock.monotonicMs() - readAtMs < tokenReloadMs) return token;
    readAtMs = clock.monotonicMs();
    try {
      token = await readTokenFile();
    } catch (error) {
      if (!(error instanceof Error)) throw error;
      warn(`the token file could not be reloaded: ${error.message}`);
    }
    return token;
  };
}

/** An IP address is checked against the certificate, but must not be sent as the TLS server name. */
function serverNameOptions(name: string | undefined): Pick<RequestOptions, 'servername' | 'agent'> {
  if (name === undefined || isIP(name) === 0) return { servername: name };
  // The global agent would reuse connections that were verified for another name.
  const agent = new Agent({
    keepAlive: true,
    checkServerIdentity: (_host, certificate) => checkServerIdentity(name, certificate),
  });
  return { servername: '', agent };
}
