import { X509Certificate } from 'node:crypto';
import type { Identity } from '../world.js';

/** Reads the subject (CN and O) of a certificate. Throws if the PEM holds none. */
export function identityOf(certificatePem: string): Identity {
  return subjectOf(new X509Certificate(certificatePem));
}

function identityFromSubject(subject: NodeJS.Dict<string | string[]>): Identity {
  const valuesOf = (name: string): string[] => {
    const value = subject[name];
    return value === undefined ? [] : Array.isArray(value) ? value : [value];
  };
  return { commonName: valuesOf('CN')[0] ?? '', organizations: valuesOf('O') };
}

/**
 * The subject of a peer's verified certificate. Converting the whole certificate to an object would take a
 * millisecond.
 */
export function subjectOf(certificate: X509Certificate | undefined): Identity {
  const subject = certificate?.subject ?? '';
  // Escaped characters and multi-valued parts (`CN=a + O=b`) are rare; Node.js parses those.
  if (certificate !== undefined && (subject.includes('\\') || subject.includes(' + ')))
    return identityFromSubject(certificate.toLegacyObject().subject);
  const lines = subject.split('\n');
  const valuesOf = (name: string) =>
    lines.filter((line) => line.startsWith(`${name}=`)).map((line) => line.slice(name.length + 1));
  return { commonName: valuesOf('CN')[0] ?? '', organizations: valuesOf('O') };
}
