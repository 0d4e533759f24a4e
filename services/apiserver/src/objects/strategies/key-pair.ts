import { createPrivateKey, X509Certificate } from 'node:crypto';
import type { PemBlock } from '@kubelab/api';

/**
 * Returns Go's message if the certificate is malformed, or if the key is malformed or belongs to another
 * one.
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

/** OpenSSL's errors have a code. A browser tab has no OpenSSL, so nothing is checked there. */
export const isOpenSslError = (error: unknown): boolean => error instanceof Error && 'code' in error;
