import type { Identity } from '@kubelab/world';
import type { UserInfo } from '../request/scope.js';
import type { TokenResult } from './tokens/token-result.js';

export const anonymousUser: UserInfo = { name: 'system:anonymous', groups: ['system:unauthenticated'] };

/** Returns the user that a verified client certificate names. */
export function userOf(identity: Identity, fingerprint?: string): UserInfo {
  return {
    name: identity.commonName,
    groups: [...identity.organizations, 'system:authenticated'],
    ...(fingerprint === undefined
      ? {}
      : { extra: { 'authentication.kubernetes.io/credential-id': [`X509SHA256=${fingerprint}`] } }),
  };
}

/** The credentials of a connection and a request. */
export interface Credentials {
  /**
   * The user of a verified client certificate, or 'invalid' if this cluster did not issue the certificate.
   */
  readonly certificate: UserInfo | 'invalid' | undefined;
  /** Value of the Authorization header, or an empty string. */
  readonly authorization: string;
  /** Sec-WebSocket-Protocol. Browsers send a token in it: `base64url.bearer.authorization.k8s.io.TOKEN`. */
  readonly webSocketProtocols?: string | undefined;
}

export interface TokenAuthenticator {
  /** The token must be intended for one of the `audiences`. The default is the audiences of this API. */
  authenticate(token: string, audiences?: readonly string[]): Promise<TokenResult>;
}

const webSocketPrefix = 'base64url.bearer.authorization.k8s.io.';

/**
 * Authenticates by certificate, else by token, else as anonymous
 * (https://kubernetes.io/docs/reference/access-authn-authz/authentication/). Returns undefined (401) if the
 * client sent credentials but none is valid. Clients without credentials are anonymous, with the permissions
 * that RBAC grants to everybody.
 */
export async function authenticate(
  tokens: TokenAuthenticator,
  credentials: Credentials,
): Promise<UserInfo | undefined> {
  const { certificate } = credentials;
  if (certificate !== undefined && certificate !== 'invalid') return certificate;
  const token = bearerToken(credentials);
  if (token !== undefined) {
    const result = await tokens.authenticate(token);
    return result.isValid ? result.user : undefined;
  }
  return certificate === 'invalid' ? undefined : anonymousUser;
}

/** Returns undefined if there is no token. Schemes other than Bearer are ignored, like in Kubernetes. */
export function bearerToken({ authorization, webSocketProtocols }: Credentials): string | undefined {
  const [scheme = '', token = ''] = authorization.trim().split(' ');
  if (scheme.toLowerCase() === 'bearer' && token !== '') return token;
  const protocol = (webSocketProtocols ?? '')
    .split(',')
    .map((protocol) => protocol.trim())
    .find((protocol) => protocol.startsWith(webSocketPrefix));
  if (protocol === undefined) return undefined;
  const decoded = Buffer.from(protocol.slice(webSocketPrefix.length), 'base64url').toString();
  return decoded === '' ? undefined : decoded;
}
