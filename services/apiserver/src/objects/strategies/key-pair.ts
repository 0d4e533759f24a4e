import { createPrivateKey, X509Certificate } from 'node:crypto';
import type { PemBlock } from '@kubelab/api';

/**
 * Checks that a certificate parses and, if `key` is given, that the key parses and matches the certificate.
 * Returns the same error message as Go's crypto packages, or undefined.
 */
export function keyPairError(certificate: PemBlock, key?: PemBlock): string | undefined {
  let leaf: X509Certificate | undefined;
  try {
    leaf = new X509Certificate(certificate.text);
    if (key === undefined) return undefined;
    const privateKey = createPrivateKey(key.text);
    if (privateKey.asymmetricKeyType !== leaf.publicKey.asymmetricKeyType)
      return 'tls: private key type does not match public key type';
    return leaf.checkPrivateKey(privateKey) ? undefined : 'tls: private key does not match public key';
  } catch (error) {
    if (!isOpenSslError(error)) return undefined;
    return leaf === undefined ? 'x509: malformed certificate' : 'tls: failed to parse private key';
  }
}

/**
 * OpenSSL's errors have a code. When the cluster runs in a browser, OpenSSL is unavailable and the errors
 * have no code, so callers skip the check.
 */
export const isOpenSslError = (error: unknown): boolean => error instanceof Error && 'code' in error;
