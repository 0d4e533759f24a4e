// Creates a cluster's certificate authority (CA), and issues and checks the certificates that it signs.

import {
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  type KeyObject,
  sign,
  verify,
  X509Certificate,
} from 'node:crypto';
import { identityOf } from '@kubelab/world';
import {
  authorityExtensions,
  encodeHost,
  encodeName,
  hasOtherIssuer,
  leafExtensions,
  type NameAndKey,
  signCertificate,
  subjectOf,
} from './certificate.js';
import { needsRenewal, validityOf } from './validity.js';

const dayMs = 86_400_000;
/**
 * Certificates are valid from one hour in the past, so that a peer whose clock is slow does not
 * reject a new one as "not yet valid".
 */
const backdateMs = 3_600_000;

/** A certificate and its private key as PEM text, as stored on disk. */
export interface CertificateKeyPair {
  readonly certPem: string;
  readonly keyPem: string;
}

export interface CertificateSubject {
  /** Common name (CN) of the subject: the Kubernetes user. */
  readonly commonName: string;
  /** Organizations (O) of the subject: the Kubernetes groups. */
  readonly organizations: readonly string[];
  /** DNS names and IP addresses under which clients may reach a server with this certificate. */
  readonly hosts: readonly string[];
}

export interface IssueOptions {
  readonly nowMs: number;
  readonly days: number;
  readonly serialNumber: Uint8Array;
}

/**
 * Creates a CA. It takes over the key of `previous` if that is intact, and also the name, so that all
 * certificates of the previous CA stay valid. Further certificates in the text of an intact CA are kept.
 */
export async function createAuthority(
  commonName: string,
  options: IssueOptions,
  previous: CertificateKeyPair = { certPem: '', keyPem: '' },
): Promise<CertificateKeyPair> {
  const keyPem = isPrivateKey(previous.keyPem) ? previous.keyPem : generateKeys().privateKey;
  const previousCertificate = parseAuthority(previous);
  const subject = {
    name: previousCertificate ? subjectOf(previousCertificate).name : encodeName(commonName, []),
    publicKey: createPublicKey(keyPem).export({ type: 'spki', format: 'der' }),
  };
  const fields = {
    subject,
    issuer: subject,
    extensions: authorityExtensions(subject),
    ...validityFields(options),
  };
  const bundle = previousCertificate ? previous.certPem.split(/(?<=-----END CERTIFICATE-----\r?\n)/) : [];
  return { certPem: signCertificate(fields, createPrivateKey(keyPem)) + bundle.slice(1).join(''), keyPem };
}

/**
 * Caches each CA's parsed certificate and key, because parsing them takes longer than issuing a certificate.
 */
const signers = new WeakMap<CertificateKeyPair, { readonly issuer: NameAndKey; readonly key: KeyObject }>();

function signerOf(authority: CertificateKeyPair) {
  const signer = signers.get(authority) ?? {
    issuer: subjectOf(new X509Certificate(authority.certPem)),
    key: createPrivateKey(authority.keyPem),
  };
  signers.set(authority, signer);
  return signer;
}

/** Issues a certificate that is valid for both client and server authentication. */
export async function issueCertificate(
  authority: CertificateKeyPair,
  subject: CertificateSubject,
  options: IssueOptions,
): Promise<CertificateKeyPair> {
  const { issuer, key } = signerOf(authority);
  const { publicKey, privateKey: keyPem } = generateKeys();
  const fields = {
    subject: { name: encodeName(subject.commonName, subject.organizations), publicKey },
    issuer,
    extensions: leafExtensions(issuer, subject.hosts),
    ...validityFields(options),
  };
  return { certPem: signCertificate(fields, key), keyPem };
}

/**
 * Whether the certificate and key belong together, were issued by this authority for exactly this subject,
 * and need no renewal at `nowMs`. False for text that is not a certificate or key.
 */
export function isCertificateUsable(
  authority: CertificateKeyPair,
  pair: CertificateKeyPair,
  expectedSubject: CertificateSubject & { readonly nowMs: number },
): boolean {
  const certificate = parsePair(pair);
  if (certificate === undefined || needsRenewal(validityOf(pair.certPem), expectedSubject.nowMs))
    return false;
  const issuer = new X509Certificate(authority.certPem);
  const altNames = certificate.subjectAltName?.split(', ') ?? [];
  const hosts = altNames.flatMap((name) => /^(?:DNS|IP Address):(.*)/.exec(name)?.[1] ?? []);
  const encodeHostHex = (host: string) => encodeHost(host).toString('hex');
  const { commonName, organizations } = identityOf(pair.certPem);
  return (
    commonName === expectedSubject.commonName &&
    sameSet(organizations, expectedSubject.organizations) &&
    hosts.length === altNames.length &&
    sameSet(hosts.map(encodeHostHex), expectedSubject.hosts.map(encodeHostHex)) &&
    certificate.checkIssued(issuer) &&
    certificate.verify(issuer.publicKey)
  );
}

/** Whether the texts are an undamaged CA certificate and its key, regardless of the certificate's dates. */
export function isAuthorityIntact(authority: CertificateKeyPair): boolean {
  return parseAuthority(authority) !== undefined;
}

function parseAuthority(authority: CertificateKeyPair): X509Certificate | undefined {
  const certificate = parsePair(authority);
  if (!certificate?.ca) return undefined;
  return certificate.verify(certificate.publicKey) || hasOtherIssuer(certificate) ? certificate : undefined;
}

/** Signs a test message, because a key with a changed digit may still parse. */
export function isPrivateKey(keyPem: string): boolean {
  try {
    const key = createPrivateKey(keyPem);
    const message = Buffer.of(0);
    return verify(null, message, createPublicKey(key), sign(null, message, key));
  } catch {
    return false; // Not a key. The caller replaces it.
  }
}

function parsePair({ certPem, keyPem }: CertificateKeyPair): X509Certificate | undefined {
  try {
    const certificate = new X509Certificate(certPem);
    return certificate.checkPrivateKey(createPrivateKey(keyPem)) && isPrivateKey(keyPem)
      ? certificate
      : undefined;
  } catch {
    return undefined; // Not a certificate or not a key. The caller replaces it.
  }
}

function sameSet(a: readonly string[], b: readonly string[]): boolean {
  return new Set([...a, ...b]).size === new Set(a).size && new Set(a).size === new Set(b).size;
}

/**
 * Converts random bytes to a hexadecimal serial number. A serial number must be positive and at most 20 bytes
 * long (RFC 5280, 4.1.2.2), so the top bit is cleared. The next bit is set to avoid a leading zero byte.
 */
export function serialText(bytes: Uint8Array): string {
  const serial = Buffer.from(bytes);
  serial[0] = ((serial[0] ?? 0) & 0x7f) | 0x40;
  return serial.toString('hex');
}

function validityFields(options: IssueOptions) {
  return {
    serialNumber: serialText(options.serialNumber),
    notBefore: new Date(options.nowMs - backdateMs),
    notAfter: new Date(options.nowMs + options.days * dayMs),
  };
}

function generateKeys() {
  return generateKeyPairSync('ec', {
    namedCurve: 'P-256',
    publicKeyEncoding: { type: 'spki', format: 'der' },
    privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
  });
}
