import { generateKeyPairSync } from 'node:crypto';
import {
  publicKeyPem,
  readSigningKey,
  readVerifyingKeys,
  type SigningKey,
  type VerifyingKey,
} from './jwt.js';

/**
 * The keys for the service-account tokens of a cluster. One key signs new tokens, and several are accepted.
 */
export interface ServiceAccountKeys {
  readonly signingKey: SigningKey;
  /** The public half of the signing key, then former keys, whose tokens stay valid until they expire. */
  readonly publicKeys: readonly VerifyingKey[];
}

/** Generates a P-256 key as PEM (PKCS#8). */
export function generateSigningKeyPem(): string {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  return String(privateKey.export({ type: 'pkcs8', format: 'pem' }));
}

/**
 * Reads the contents of `sa.key` and `sa.pub`. The signing key is accepted even
 * if `sa.pub` does not contain it.
 */
export function parseServiceAccountKeys(signingKeyPem: string, publicKeysPem: string): ServiceAccountKeys {
  const signingKey = readSigningKey(signingKeyPem);
  const previousKeys = readVerifyingKeys(publicKeysPem).filter(({ kid }) => kid !== signingKey.kid);
  return { signingKey, publicKeys: [signingKey, ...previousKeys] };
}

/** The text for `sa.pub`: the public half of the signing key, then all other accepted keys. */
export function acceptedKeysPem(keys: ServiceAccountKeys): string {
  return keys.publicKeys.map(publicKeyPem).join('');
}
