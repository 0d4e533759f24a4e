import { X509Certificate } from 'node:crypto';
import { hasOtherIssuer } from './certificate.js';

/** A certificate that expires sooner than this is replaced. */
const renewBeforeMs = 30 * 86_400_000;

/** A period in milliseconds since the epoch. */
export interface Validity {
  readonly fromMs: number;
  readonly untilMs: number;
}

/** Returns the period in which all these certificates are valid. Throws if a text has no certificate. */
export function validityOf(...certificatePems: readonly string[]): Validity {
  const certificates = certificatePems.map((pem) => new X509Certificate(pem));
  return {
    fromMs: Math.max(...certificates.map(({ validFrom }) => Date.parse(validFrom))),
    untilMs: Math.min(...certificates.map(({ validTo }) => Date.parse(validTo))),
  };
}

export function isValidAt({ fromMs, untilMs }: Validity, nowMs: number): boolean {
  return fromMs <= nowMs && nowMs <= untilMs;
}

/** Whether a certificate is not valid yet, expires soon, or has expired. */
export function needsRenewal(validity: Validity, nowMs: number): boolean {
  return !isValidAt(validity, nowMs) || !isValidAt(validity, nowMs + renewBeforeMs);
}

/** Whether this is the certificate of an intermediate CA, which only its issuer can renew. */
export function isIntermediate(authorityPem: string): boolean {
  return hasOtherIssuer(new X509Certificate(authorityPem));
}
