// Builds certificate signing requests byte by byte, so that tests can use unusual subjects and string
// encodings.

import { generateKeyPairSync, sign } from 'node:crypto';

/** Encodes a DER tag-length-value. Lengths above 127 use the long form (X.690, 8.1.3). */
export function encodeTlv(tag: number, ...parts: readonly Uint8Array[]): Buffer {
  const body = Buffer.concat(parts);
  const lengthBytes = body.length < 128 ? [body.length] : [0x82, body.length >> 8, body.length & 0xff];
  return Buffer.concat([Buffer.from([tag, ...lengthBytes]), body]);
}

/** Encodes the same text in every string type that certificates may use. */
export function encodeInAllStringTypes(text: string): Readonly<Record<string, Buffer>> {
  const bytes = Buffer.from(text);
  const utf32 = Buffer.concat([...bytes].map((byte) => Buffer.from([0, 0, 0, byte])));
  return {
    UTF8String: encodeTlv(0x0c, bytes),
    PrintableString: encodeTlv(0x13, bytes),
    TeletexString: encodeTlv(0x14, bytes),
    IA5String: encodeTlv(0x16, bytes),
    UniversalString: encodeTlv(0x1c, utf32),
    BMPString: encodeTlv(0x1e, Buffer.from(text, 'utf16le').swap16()),
    'a length of two bytes': Buffer.concat([Buffer.from([0x0c, 0x81, bytes.length]), bytes]),
  };
}

/**
 * Encodes a subject attribute as a SEQUENCE (0x30) of an OID (0x06) and a value. The OID is 2.5.4.10 for the
 * organization, and 2.5.4.3 for the common name.
 */
export const organizationAttribute = (value: Uint8Array) =>
  encodeTlv(0x30, Buffer.from([0x06, 0x03, 0x55, 0x04, 0x0a]), value);

export const commonNameAttribute = (name: string) =>
  encodeTlv(0x30, Buffer.from([0x06, 0x03, 0x55, 0x04, 0x03]), encodeTlv(0x0c, Buffer.from(name)));

/** Creates a signed request (RFC 2986) with these sets of attributes as its subject. */
export function createCsr(subject: readonly (readonly Uint8Array[])[]): {
  readonly pem: string;
  readonly keyPem: string;
} {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  // The DER tags are 0x30 SEQUENCE, 0x31 SET, 0x02 INTEGER (the version), 0xa0 (the empty attribute list) and
  // 0x03 BIT STRING.
  const name = encodeTlv(0x30, ...subject.map((set) => encodeTlv(0x31, ...set)));
  const spki = publicKey.export({ type: 'spki', format: 'der' });
  const requestInfo = encodeTlv(0x30, Buffer.from([0x02, 0x01, 0x00]), name, spki, encodeTlv(0xa0));
  const ecdsaWithSha256 = encodeTlv(0x30, Buffer.from('06082a8648ce3d040302', 'hex'));
  const signature = encodeTlv(0x03, Buffer.from([0]), sign('sha256', requestInfo, privateKey));
  const body = encodeTlv(0x30, requestInfo, ecdsaWithSha256, signature).toString('base64');
  const pem = `-----BEGIN CERTIFICATE REQUEST-----\n${body}\n-----END CERTIFICATE REQUEST-----\n`;
  return { pem, keyPem: String(privateKey.export({ type: 'pkcs8', format: 'pem' })) };
}
