// For the simulated `openssl` command: encodes keys (RFC 5208) and self-signed certificates (RFC 5280). All
// DER values are hexadecimal text.

import { createHash } from 'node:crypto';
import { ProgramError } from '../../system/errors.js';
import { publicExponent, type RsaKey, sign } from './rsa.js';

const tags = {
  integer: '02',
  bits: '03',
  octets: '04',
  oid: '06',
  utf8: '0c',
  printable: '13',
  shortTime: '17',
  longTime: '18',
  sequence: '30',
  set: '31',
  dnsName: '82',
  version: 'a0',
  extensions: 'a3',
};
const oids = {
  rsa: '2a864886f70d010101',
  rsaWithSha256: '2a864886f70d01010b',
  sha256: '608648016503040201',
  alternativeNames: '551d11',
  basicConstraints: '551d13',
};
const attributeOids = new Map(
  Object.entries({ CN: '550403', C: '550406', L: '550407', ST: '550408', O: '55040a', OU: '55040b' }),
);
const [nullValue, trueValue] = ['0500', '0101ff'];

interface CertificateFields {
  /** Such as `/CN=shop/O=team`. */
  readonly subject: string;
  readonly hosts: readonly string[];
  readonly validity: readonly [Date, Date];
}

export function encodeKeyPem({ fields }: RsaKey): string {
  const privateKey = encodeDer('octets', derSequence(...fields.map(derInteger)));
  return encodePem('PRIVATE KEY', derSequence(derInteger(0n), encodeAlgorithm(oids.rsa), privateKey));
}

export function createCertificatePem(key: RsaKey, { subject, hosts, validity }: CertificateFields): string {
  const name = derSequence(...subject.split('/').filter(Boolean).map(encodeAttribute));
  const hostNames = hosts.map((host) => encodeDer('dnsName', hexOf(host))).join('');
  const altNamesExtension = hostNames && encodeExtension(oids.alternativeNames, hostNames);
  // The TBSCertificate has the version (2 means v3), serial number, signature algorithm, issuer, validity,
  // subject, public key and extensions.
  const content = derSequence(
    encodeDer('version', derInteger(2n)),
    derInteger(BigInt.asUintN(64, key.modulus)),
    encodeAlgorithm(oids.rsaWithSha256),
    name,
    derSequence(...validity.map(encodeTime)),
    name,
    derSequence(
      encodeAlgorithm(oids.rsa),
      derBitString(derSequence(derInteger(key.modulus), derInteger(publicExponent))),
    ),
    encodeDer(
      'extensions',
      derSequence(encodeExtension(oids.basicConstraints, trueValue), altNamesExtension),
    ),
  );
  const digest = createHash('sha256').update(Buffer.from(content, 'hex')).digest('hex');
  const signature = sign(key, derSequence(encodeAlgorithm(oids.sha256), encodeDer('octets', digest)));
  return encodePem(
    'CERTIFICATE',
    derSequence(content, encodeAlgorithm(oids.rsaWithSha256), derBitString(signature)),
  );
}

function encodeAttribute(text: string): string {
  const [name = '', value] = text.split(/=(.*)/);
  const oid = attributeOids.get(name);
  if (oid === undefined || !value)
    throw new ProgramError(`-subj takes /NAME=VALUE, with the names ${[...attributeOids.keys()].join(' ')}`);
  return encodeDer(
    'set',
    derSequence(encodeDer('oid', oid), encodeDer(name === 'C' ? 'printable' : 'utf8', hexOf(value))),
  );
}

function encodeTime(date: Date): string {
  const text = date.toISOString().replace(/[-:T]|\.\d+/g, '');
  return date.getUTCFullYear() < 2050
    ? encodeDer('shortTime', hexOf(text.slice(2)))
    : encodeDer('longTime', hexOf(text));
}

function encodeDer(tag: keyof typeof tags, content: string): string {
  const length = hexBytesOf(content.length / 2);
  return `${tags[tag]}${content.length / 2 < 128 ? '' : hexBytesOf(128 + length.length / 2)}${length}${content}`;
}

function hexBytesOf(value: number | bigint): string {
  const digits = value.toString(16);
  return digits.length % 2 === 0 ? digits : `0${digits}`;
}

function encodePem(type: string, value: string): string {
  const lines = Buffer.from(value, 'hex')
    .toString('base64')
    .replace(/.{1,64}/g, '$&\n');
  return `-----BEGIN ${type}-----\n${lines}-----END ${type}-----\n`;
}

const hexOf = (text: string) => Buffer.from(text).toString('hex');
const derSequence = (...values: string[]) => encodeDer('sequence', values.join(''));
const derInteger = (value: bigint) => encodeDer('integer', hexBytesOf(value).replace(/^[89a-f]/, '00$&'));
const derBitString = (value: string) => encodeDer('bits', `00${value}`);
const encodeAlgorithm = (oid: string) => derSequence(encodeDer('oid', oid), nullValue);
const encodeExtension = (oid: string, items: string) =>
  derSequence(encodeDer('oid', oid), encodeDer('octets', derSequence(items)));
