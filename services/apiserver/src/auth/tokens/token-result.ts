import type { UserInfo } from '../../request/scope.js';

/**
 * The result of authenticating a token. It has the token's user and audiences, or the reason for its
 * rejection (which never contains the token).
 */
export type TokenResult =
  | { readonly isValid: true; readonly user: UserInfo; readonly audiences: readonly string[] }
  | { readonly isValid: false; readonly reason: string };

/** Returns undefined if the verifier does not know the token, so that the next verifier is tried. */
export type TokenVerifier = (token: string, audiences: readonly string[]) => Promise<TokenResult | undefined>;

/** Finds the user of a token that names no audience. */
export type UserLookup = (token: string) => Promise<UserInfo | undefined>;

/** A token that names no audience is valid only for the audiences of this API. */
export function forApiAudiences(apiAudiences: readonly string[], findUser: UserLookup): TokenVerifier {
  return async (token, targetAudiences) => {
    const audiences = targetAudiences.filter((audience) => apiAudiences.includes(audience));
    const user = audiences.length === 0 ? undefined : await findUser(token);
    return user === undefined ? undefined : { isValid: true, user, audiences };
  };
}

export const invalidToken = (reason: string): TokenResult => ({ isValid: false, reason });

/** Formats audiences as Go does, `["a" "b"]`, to match Kubernetes' error messages. */
export function audiencesText(audiences: readonly string[]): string {
  return `[${audiences.map((audience) => JSON.stringify(audience)).join(' ')}]`;
}
