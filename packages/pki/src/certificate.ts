// A minimal X.509 encoder (RFC 5280) for the certificates of kubelab's components. The general X.509 library,
// which handles users' CSRs, would add half a second to the start of a new cluster.
import { createHash, type KeyObject, sign, verify, X509Certificate } from 'node:crypto';
import { decodeElements, encode, tags } from './der.js';

const fromHex = (text: string) => Buffer.from(text, 'hex');
const sequence = (...parts: Uint8Array[]) => encode(tags.sequence, ...parts);

/** Encoded object identifiers. */
const identifiers = {
  commonName: '550403',
  organization: '55040a',
  subjectKeyIdentifier: '551d0e',
  keyUsage: '551d0f',
  subjectAltName: '551d11',
  basicConstraints: '551d13',
  authorityKeyIdentifier: '551d23',
  extendedKeyUsage: '551d25',
  serverAuth: '2b06010505070301',
  clientAuth: '2b06010505070302',
  ecdsaWithSha256: '2a8648ce3d040302',
} as const;
type Identifier = keyof typeof identifiers;
const encodeIdentifier = (name: Identifier) => encode(tags.objectIdentifier, fromHex(identifiers[name]));

/** Context-specific ASN.1 tags. */
const fieldTags = { version: 0xa0, extensions: 0xa3, keyIdentifier: 0x80, dnsName: 0x82, ipAddress: 0x87 };
/** The number of unused bits, then the bits: digitalSignature, and keyCertSign and cRLSign for a CA. */
const keyUsages = { leaf: '0780', authority: '0186' };
const encodedTrue = Uint8Array.of(tags.boolean, 1, 0xff);

/** A subject or an issuer: its Name and its SubjectPublicKeyInfo, both encoded. */
export interface NameAndKey {
  readonly name: Uint8Array;
  readonly publicKey: Uint8Array;
}

export interface CertificateFields {
  readonly subject: NameAndKey;
  readonly issuer: NameAndKey;
  /** In hexadecimal digits. */
  readonly serialNumber: string;
  readonly notBefore: Date;
  readonly notAfter: Date;
  readonly extensions: readonly Uint8Array[];
}

/** Returns the certificate as PEM. Throws unless the issuer's key is an ECDSA key. */
export function signCertificate(fields: CertificateFields, issuerKey: KeyObject): string {
  if (issuerKey.asymmetricKeyType !== 'ec')
    throw new Error(`the key of the certificate authority must be ECDSA, not ${issuerKey.asymmetricKeyType}`);
  const algorithm = sequence(encodeIdentifier('ecdsaWithSha256'));
  const tbsCertificate = sequence(
    encode(fieldTags.version, encode(tags.integer, fromHex('02'))), // Version 3.
    encode(tags.integer, fromHex(fields.serialNumber)),
    algorithm,
    fields.issuer.name,
    sequence(encodeTime(fields.notBefore), encodeTime(fields.notAfter)),
    fields.subject.name,
    fields.subject.publicKey,
    encode(fieldTags.extensions, sequence(...fields.extensions)),
  );
  const signature = encode(tags.bitString, fromHex('00'), sign('sha256', tbsCertificate, issuerKey));
  return new X509Certificate(sequence(tbsCertificate, algorithm, signature)).toString();
}

/** Years before 2050 have two digits (RFC 5280, 4.1.2.5). */
function encodeTime(date: Date): Uint8Array {
  const text = Buffer.from(date.toISOString().replaceAll(/[-:T]|\.\d+/g, ''));
  return date.getUTCFullYear() < 2050
    ? encode(tags.utcTime, text.subarray(2))
    : encode(tags.generalizedTime, text);
}

export function encodeName(commonName: string, organizations: readonly string[]): Uint8Array {
  const encodeAttribute = (type: Identifier, text: string) => {
    const tag = /^[A-Za-z0-9 '()+,./:=?-]*$/.test(text) ? tags.printableString : tags.utf8String;
    return encode(tags.set, sequence(encodeIdentifier(type), encode(tag, Buffer.from(text))));
  };
  const groups = organizations.map((organization) => encodeAttribute('organization', organization));
  return sequence(encodeAttribute('commonName', commonName), ...groups);
}

/** Returns the subject with its original bytes, because Go matches issuer and subject names byte for byte. */
export function subjectOf({ raw }: X509Certificate): NameAndKey {
  const fields = decodeElements(bodyAt(bodyAt(raw, 0), 0)).filter(({ tag }) => tag !== fieldTags.version);
  const [_serialNumber, _algorithm, _issuer, _validity, name, publicKey] = fields;
  if (name === undefined || publicKey === undefined) throw new Error('the certificate has no subject');
  return { name: sequence(name.body), publicKey: sequence(publicKey.body) };
}

/**
 * Whether another CA has issued the certificate. A self-signed certificate with a damaged name also has two
 * different names, but its signature matches again if both are the same.
 */
export function hasOtherIssuer({ raw, issuer, subject, publicKey }: X509Certificate): boolean {
  if (issuer === subject) return false;
  const fields = decodeElements(bodyAt(bodyAt(raw, 0), 0));
  const [, , issuerName, , subjectName] = fields.filter(({ tag }) => tag !== fieldTags.version);
  const signature = bodyAt(bodyAt(raw, 0), 2).subarray(1);
  return ![issuerName, subjectName].some((name) => {
    const sameNames = fields.map(
      (field) => (field === issuerName || field === subjectName ? name : field) ?? field,
    );
    const signedBytes = sequence(...sameNames.map(({ tag, body }) => encode(tag, body)));
    return publicKey.asymmetricKeyType === 'ec' && verify('sha256', signedBytes, publicKey, signature);
  });
}

/** Returns the content of the DER element with this index, without its tag and length. */
function bodyAt(der: Uint8Array, index: number): Uint8Array {
  const element = decodeElements(der)[index];
  if (element === undefined) throw new Error('the certificate lacks a field');
  return element.body;
}

/** The hash of the key's bits (RFC 5280, 4.2.1.2). */
function keyIdentifier({ publicKey }: NameAndKey): Uint8Array {
  const bits = bodyAt(bodyAt(publicKey, 0), 1).subarray(1);
  return createHash('sha1').update(bits).digest();
}

const extension = (name: Identifier, value: Uint8Array) =>
  sequence(encodeIdentifier(name), encode(tags.octetString, value));
const criticalExtension = (name: Identifier, value: Uint8Array) =>
  sequence(encodeIdentifier(name), encodedTrue, encode(tags.octetString, value));

export function authorityExtensions(authority: NameAndKey): Uint8Array[] {
  return [
    criticalExtension('basicConstraints', sequence(encodedTrue)),
    criticalExtension('keyUsage', encode(tags.bitString, fromHex(keyUsages.authority))),
    extension('subjectKeyIdentifier', encode(tags.octetString, keyIdentifier(authority))),
  ];
}

export function leafExtensions(issuer: NameAndKey, hosts: readonly string[]): Uint8Array[] {
  return [
    criticalExtension('basicConstraints', sequence()),
    criticalExtension('keyUsage', encode(tags.bitString, fromHex(keyUsages.leaf))),
    extension('extendedKeyUsage', sequence(encodeIdentifier('serverAuth'), encodeIdentifier('clientAuth'))),
    extension('authorityKeyIdentifier', sequence(encode(fieldTags.keyIdentifier, keyIdentifier(issuer)))),
    ...(hosts.length === 0 ? [] : [extension('subjectAltName', sequence(...hosts.map(encodeHost)))]),
  ];
}

/**
 * Encodes a DNS name or an IP address as a subjectAltName entry. All spellings of an IP address have the same
 * encoding.
 */
export function encodeHost(host: string): Buffer {
  if (/^\d+(\.\d+){3}$/.test(host)) {
    const bytes = host.split('.').map(Number);
    if (bytes.some((byte) => byte > 0xff)) throw new Error(`${host} is not an IPv4 address`);
    return encode(fieldTags.ipAddress, Uint8Array.from(bytes));
  }
  if (!host.includes(':')) return encode(fieldTags.dnsName, Buffer.from(host));
  // The URL parser converts an embedded IPv4 suffix such as `:1.2.3.4` to hexadecimal groups.
  const halves = new URL(`https://[${host}]`).hostname.slice(1, -1).split('::');
  const [leadingHex = '', trailingHex = ''] = halves.map((half) =>
    half.replaceAll(/(\w+):?/g, (_, group: string) => group.padStart(4, '0')),
  );
  return encode(fieldTags.ipAddress, fromHex(leadingHex.padEnd(32 - trailingHex.length, '0') + trailingHex));
}
