import { X509Certificate } from 'node:crypto';
import { identityOf, readPemFile, type TlsMaterial, type World } from '@kubelab/world';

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
