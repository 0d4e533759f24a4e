import { createPrivateKey, X509Certificate } from 'node:crypto';
import type { CertificateSpec } from '@kubelab/pki/files';
import { identityOf } from '@kubelab/world';

/** The contents of the files in the cluster's `pki` directory, keyed by file name. */
export type PkiFiles = ReadonlyMap<string, string>;

/**
 * Validates a component's certificate and key for `kubelab by-hand check`. Returns a description of the first
 * problem, or undefined if they are valid.
 */
export function findCertificateDefect(
  files: PkiFiles,
  request: CertificateSpec & { readonly sharedKeys?: readonly string[] | undefined },
  nowMs: number,
): string | undefined {
  const { name, commonName, sharedKeys = [] } = request;
  const missingFile = ['ca.crt', `${name}.crt`, `${name}.key`, ...sharedKeys].find(
    (file) => !files.has(file),
  );
  if (missingFile !== undefined) return `pki/${missingFile} is missing`;
  const caCertificate = tryParse(() => new X509Certificate(files.get('ca.crt') ?? ''));
  if (caCertificate === undefined) return 'pki/ca.crt is not a certificate';
  const certificate = tryParse(() => new X509Certificate(files.get(`${name}.crt`) ?? ''));
  if (certificate === undefined) return `pki/${name}.crt is not a certificate`;
  if (!certificate.verify(caCertificate.publicKey))
    return `pki/${name}.crt is not signed by the cluster's CA`;
  const expiry = new Date(certificate.validTo);
  if (expiry.getTime() < nowMs) return `pki/${name}.crt expired at ${expiry.toISOString()}`;
  const identity = identityOf(certificate.toString());
  if (identity.commonName !== commonName)
    return `pki/${name}.crt is for the user ${identity.commonName} instead of ${commonName}`;
  const missingGroup = request.organizations.find(
    (requiredGroup) => !identity.organizations.includes(requiredGroup),
  );
  if (missingGroup !== undefined) return `pki/${name}.crt lacks the group ${missingGroup}`;
  if (certificate.checkHost(name) === undefined) return `pki/${name}.crt is not valid for the host ${name}`;
  const key = tryParse(() => createPrivateKey(files.get(`${name}.key`) ?? ''));
  if (key === undefined || !certificate.checkPrivateKey(key))
    return `pki/${name}.key is not the key of pki/${name}.crt`;
  return undefined;
}

function tryParse<T>(parse: () => T): T | undefined {
  try {
    return parse();
  } catch {
    return undefined; // OpenSSL's reason does not help: the file has to be replaced.
  }
}
