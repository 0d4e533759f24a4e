import { createHmac, timingSafeEqual } from 'node:crypto';
import type { AuthStore } from './auth.js';

/** Lifetime of a token after its last use on a member, as for etcd's simple tokens (--auth-token-ttl). */
export const tokenTtlMs = 300_000;
/**
 * The size of the LRU cache of verified tokens. Only this cache records that use has extended a token's
 * lifetime, so an evicted token expires at its original `expiresAtMs`.
 */
const cachedTokensMax = 1_000;

interface TokenClaims {
  readonly user: string;
  readonly passwordRevision: number;
  /** Wall time. Members' clocks may differ by seconds, but tokens last minutes. */
  readonly expiresAtMs: number;
}

/**
 * Issues and verifies etcd auth tokens, which have the form `user.passwordRevision.expiresAtMs.HMAC-SHA256`,
 * with the user in base64url. The signing key is replicated, and replaced by the Raft log entry that enables
 * authentication. So every member accepts tokens that other members issued, even after a restart, and logins
 * need no log entries. As in etcd, each use extends the token on the member that handled the request. Tokens
 * become invalid when the user gets a new password or is deleted, or when authentication is enabled again.
 */
export class Tokens {
  readonly #auth: AuthStore;
  /** The claims of each verified token, least recently used first. */
  readonly #verifiedTokens = new Map<string, TokenClaims>();
  #cachedSigningKey: Uint8Array | undefined;

  constructor(auth: AuthStore) {
    this.#auth = auth;
  }

  issue(user: string, nowMs: number): string {
    const passwordRevision = this.#auth.getUser(user)?.passwordRevision ?? 0;
    const expiresAtMs = Math.floor(nowMs) + tokenTtlMs;
    const payload = `${Buffer.from(user).toString('base64url')}.${passwordRevision}.${expiresAtMs}`;
    return `${payload}.${this.#sign(payload).toString('base64url')}`;
  }

  /** Returns the token's user, and extends the token. Undefined for a forged, expired or revoked token. */
  verify(token: string, nowMs: number): string | undefined {
    if (this.#cachedSigningKey !== this.#auth.tokenKey) {
      this.#verifiedTokens.clear();
      this.#cachedSigningKey = this.#auth.tokenKey;
    }
    const claims = this.#verifiedTokens.get(token) ?? this.#parseAndVerify(token);
    if (claims === undefined || claims.expiresAtMs <= nowMs) return undefined;
    const user = this.#auth.getUser(claims.user);
    if (user === undefined || user.passwordRevision !== claims.passwordRevision) return undefined;
    this.#verifiedTokens.delete(token);
    this.#verifiedTokens.set(token, {
      ...claims,
      expiresAtMs: Math.max(claims.expiresAtMs, nowMs + tokenTtlMs),
    });
    const [oldestToken] = this.#verifiedTokens.keys();
    if (oldestToken !== undefined && this.#verifiedTokens.size > cachedTokensMax)
      this.#verifiedTokens.delete(oldestToken);
    return claims.user;
  }

  #parseAndVerify(token: string): TokenClaims | undefined {
    const [user, passwordRevision, expiresAtMs, signature, ...extraParts] = token.split('.');
    if (user === undefined || signature === undefined || extraParts.length > 0) return undefined;
    const payload = `${user}.${passwordRevision}.${expiresAtMs}`;
    const actualSignature = Buffer.from(signature, 'base64url');
    const expectedSignature = this.#sign(payload);
    if (
      actualSignature.byteLength !== expectedSignature.byteLength ||
      !timingSafeEqual(actualSignature, expectedSignature)
    )
      return undefined;
    return {
      user: Buffer.from(user, 'base64url').toString(),
      passwordRevision: Number(passwordRevision),
      expiresAtMs: Number(expiresAtMs),
    };
  }

  #sign(text: string): Buffer {
    return createHmac('sha256', this.#auth.tokenKey).update(text).digest();
  }
}
