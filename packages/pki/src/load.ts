import { createPrivateKey, X509Certificate } from 'node:crypto';
import { identityOf, readPemFile, type TlsMaterial, type World } from '@kubelab/world';

export { isIntermediate, isValidAt, needsRenewal, type Validity, validityOf } from './validity.js';

/** Reads the certificate files named by a component's flags. */
export async function loadTls(
  world: Pick<World, 'disk'>,
  files: { readonly caFile: string; readonly certFile: string; readonly keyFile: string },
): Promise<TlsMaterial> {
  const readPem = (path: string) => readPemFile(world.disk, path);
  const [caPem, certPem, keyPem] = await Promise.all([
    readPem(files.caFile),
    readPem(files.certFile),
    readPem(files.keyFile),
  ]);
  return { caPem, certPem, keyPem, identity: identityOf(certPem) };
}

/**
 * Returns when the certificate expires, in milliseconds since the epoch. Throws if the PEM text contains no
 * certificate.
 */
export function expiryOf(certificatePem: string): number {
  return Date.parse(new X509Certificate(certificatePem).validTo);
}

/**
 * Returns the first file that is damaged or does not belong to the others, or undefined if the three work
 * together. Dates are not checked.
 */
export function findDamagedFile({
  caPem,
  certPem,
  keyPem,
}: Omit<TlsMaterial, 'identity'>): 'ca' | 'cert' | 'key' | undefined {
  const fails = (check: () => unknown) => {
    try {
      return !check();
    } catch {
      return true; // The text does not parse.
    }
  };
  if (fails(() => new X509Certificate(caPem))) return 'ca';
  if (fails(() => new X509Certificate(certPem).verify(new X509Certificate(caPem).publicKey))) return 'cert';
  return fails(() => new X509Certificate(certPem).checkPrivateKey(createPrivateKey(keyPem)))
    ? 'key'
    : undefined;
}
