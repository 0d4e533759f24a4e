import type { UserInfo } from '../../request/scope.js';

/**
 * The result of authenticating a token. It has the token's user and audiences, or the reason for its
 * rejection (which never contains the token).
 */
export type TokenResult =
  | { readonly isValid: true; readonly user: UserInfo; readonly audiences: readonly string[] }
  | { readonly isValid: false; readonly reason: string };

/** Returns undefined if the token is of another kind, so that the next verifier is tried. */
export type TokenVerifier = (token: string, audiences: readonly string[]) => Promise<TokenResult | undefined>;

export const invalidToken = (reason: string): TokenResult => ({ isValid: false, reason });

/** Formats audiences as Go does, `["a" "b"]`, to match Kubernetes' error messages. */
export function audiencesText(audiences: readonly string[]): string {
  return `[${audiences.map((audience) => JSON.stringify(audience)).join(' ')}]`;
}
