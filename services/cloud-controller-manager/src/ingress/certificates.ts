import type { Ingress, Secret } from '@kubelab/api';
import { wildcardOf } from './routes.js';

export interface Certificate {
  readonly cert: string;
  readonly key: string;
}

/**
 * Returns the certificate for each host that an Ingress names in `tls`. An entry without hosts applies to the
 * hosts of the Ingress's rules. The key '' stands for any host.
 */
export function collectCertificates(
  ingresses: readonly Ingress[],
  getSecret: (key: string) => Secret | undefined,
): Map<string, Certificate> {
  const certificates = new Map<string, Certificate>();
  for (const { metadata, spec } of ingresses)
    for (const { hosts = [], secretName = '' } of spec?.tls ?? []) {
      const certificate = decodeCertificate(getSecret(`${metadata.namespace}/${secretName}`));
      if (certificate === undefined) continue;
      const hostNames = hosts.length > 0 ? hosts : (spec?.rules ?? []).map(({ host = '' }) => host);
      for (const name of hostNames.length > 0 ? hostNames : [''])
        if (!certificates.has(name.toLowerCase())) certificates.set(name.toLowerCase(), certificate);
    }
  return certificates;
}

/**
 * Selects the certificate for a TLS handshake. `host` is the client's SNI name, or empty if the client sent
 * none.
 */
export function selectCertificate(
  certificates: ReadonlyMap<string, Certificate>,
  host: string,
): Certificate | undefined {
  return certificates.get(host) ?? certificates.get(wildcardOf(host)) ?? certificates.get('');
}

function decodeCertificate(secret: Secret | undefined): Certificate | undefined {
  const { 'tls.crt': cert = '', 'tls.key': key = '' } = secret?.data ?? {};
  if (cert === '' || key === '') return undefined;
  const decode = (base64: string) => Buffer.from(base64, 'base64').toString();
  return { cert: decode(cert), key: decode(key) };
}
