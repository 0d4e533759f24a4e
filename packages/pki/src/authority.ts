// Creates a cluster's certificate authority (CA), and issues and checks the certificates that it signs.

import { createPrivateKey, generateKeyPairSync, type KeyObject, X509Certificate } from 'node:crypto';
import { identityOf } from '@kubelab/world';
import {
  authorityExtensions,
  encodeHost,
  encodeName,
  leafExtensions,
  type NameAndKey,
  signCertificate,
  subjectOf,
} from './certificate.js';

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

export async function createAuthority(
  commonName: string,
  options: IssueOptions,
): Promise<CertificateKeyPair> {
  const { publicKey, privateKey: keyPem } = generateKeys();
  const subject = { name: encodeName(commonName, []), publicKey };
  const fields = {
    subject,
    issuer: subject,
    extensions: authorityExtensions(subject),
    ...validityFields(options),
  };
  return { certPem: signCertificate(fields, createPrivateKey(keyPem)), keyPem };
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
 * and stay valid until `untilMs`. False for text that is not a certificate or key.
 */
export function isCertificateUsable(
  authority: CertificateKeyPair,
  pair: CertificateKeyPair,
  expectedSubject: CertificateSubject & { readonly untilMs: number },
): boolean {
  const parsedPair = parsePair(pair);
  const issuer = parsePair(authority);
  if (parsedPair === undefined || issuer === undefined) return false;
  const { certificate } = parsedPair;
  if (Date.parse(certificate.validTo) < expectedSubject.untilMs) return false;
  const altNames = certificate.subjectAltName?.split(', ') ?? [];
  const hosts = altNames.flatMap((name) => /^(?:DNS|IP Address):(.*)/.exec(name)?.[1] ?? []);
  const encodeHostHex = (host: string) => encodeHost(host).toString('hex');
  const { commonName, organizations } = identityOf(pair.certPem);
  return (
    commonName === expectedSubject.commonName &&
    sameSet(organizations, expectedSubject.organizations) &&
    hosts.length === altNames.length &&
    sameSet(hosts.map(encodeHostHex), expectedSubject.hosts.map(encodeHostHex)) &&
    certificate.checkIssued(issuer.certificate) &&
    certificate.verify(issuer.certificate.publicKey)
  );
}

/**
 * Returns what is wrong with an authority's files, or undefined when it can
 * issue certificates until `untilMs`.
 */
export function authorityProblem(authority: CertificateKeyPair, untilMs: number): string | undefined {
  const parsedPair = parsePair(authority);
  if (parsedPair === undefined) return 'its certificate and key cannot be read or do not belong together';
  if (!parsedPair.certificate.ca) return 'its certificate is not a CA certificate';
  const { validTo } = parsedPair.certificate;
  return Date.parse(validTo) < untilMs ? `it expires on ${validTo}` : undefined;
}

function parsePair({
  certPem,
  keyPem,
}: CertificateKeyPair): { readonly certificate: X509Certificate } | undefined {
  try {
    const certificate = new X509Certificate(certPem);
    return certificate.checkPrivateKey(createPrivateKey(keyPem)) ? { certificate } : undefined;
  } catch {
    return undefined; // Not a certificate or not a key. The caller reports it.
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
