// The output of `kubectl describe` for CertificateSigningRequests, with a minimal DER parser for the
// request's subject and alternative names.

import { type CertificateSigningRequest, formatAge } from '@kubelab/api';
import { type Lines, nameLines, optionalLine, pairsText, timeText } from './layout.js';

/** The last number of each attribute's OID, 2.5.4.N. */
const subjectOidSuffixes = {
  Organization: 10,
  'Organizational Unit': 11,
  Country: 6,
  Locality: 7,
  Province: 8,
  StreetAddress: 9,
  PostalCode: 17,
};
/** The DER tag of each type of subject alternative name (GeneralName in RFC 5280). */
const alternativeNameTags = { 'DNS Names': 0x82, 'Email Addresses': 0x81, URIs: 0x86, 'IP Addresses': 0x87 };
const alternativeNamesOid = '551d11';

interface DerElement {
  readonly tag: number;
  readonly bytes: Buffer;
}

/** Splits DER, which the apiserver has validated, into its elements. */
function childrenOf(parent: Pick<DerElement, 'bytes'> | undefined): DerElement[] {
  const parts: DerElement[] = [];
  for (let rest = parent?.bytes ?? Buffer.alloc(0); rest.length > 1; ) {
    const [tag = 0, lengthByte = 0] = rest;
    // In DER's long form, the low seven bits of `lengthByte` count the length bytes that follow the two
    // header bytes.
    const start = lengthByte > 0x80 ? lengthByte - 0x7e : 2;
    const end = start + (start > 2 ? rest.readUIntBE(2, start - 2) : lengthByte);
    parts.push({ tag, bytes: rest.subarray(start, end) });
    rest = rest.subarray(end);
  }
  return parts;
}

function nameText({ tag, bytes }: DerElement): string {
  if (tag !== alternativeNameTags['IP Addresses']) return bytes.toString();
  if (bytes.length === 4) return bytes.join('.');
  return new URL(`http://[${bytes.toString('hex').replace(/.{4}(?=.)/g, '$&:')}]`).hostname.slice(1, -1);
}

function subjectLines(request: string): Lines {
  const bytes = Buffer.from(atob(request).split('-----')[2] ?? '', 'base64');
  // CertificationRequestInfo (RFC 2986) holds the version, subject, public key and attributes.
  const [, subject, , requestAttributes] = childrenOf(childrenOf(childrenOf({ bytes })[0])[0]);
  const findValuesByOid = (entries: readonly DerElement[], oid: string) =>
    entries
      .map(childrenOf)
      .flatMap((parts) => (parts[0]?.bytes.toString('hex') === oid ? parts.slice(-1) : []));
  const subjectValues = (oidSuffix: number) =>
    findValuesByOid(
      childrenOf(subject).flatMap(childrenOf),
      `5504${oidSuffix.toString(16).padStart(2, '0')}`,
    ).map(nameText);
  // The hex string is the OID of the PKCS #9 extensionRequest attribute.
  const extensions = findValuesByOid(childrenOf(requestAttributes), '2a864886f70d01090e')
    .flatMap(childrenOf)
    .flatMap(childrenOf);
  const alternativeNames = findValuesByOid(extensions, alternativeNamesOid)
    .flatMap(childrenOf)
    .flatMap(childrenOf);
  const fieldLine = (title: string, texts: readonly string[]) =>
    optionalLine(`\t${title}`, texts.join('\n\t\t'));
  return [
    `Subject:\n\tCommon Name:\t${subjectValues(3)}\n\tSerial Number:\t${subjectValues(5)}`,
    Object.entries(subjectOidSuffixes).map(([title, oidSuffix]) =>
      fieldLine(title, subjectValues(oidSuffix)),
    ),
    alternativeNames.length > 0 && 'Subject Alternative Names:',
    Object.entries(alternativeNameTags).map(([title, nameTag]) =>
      fieldLine(title, alternativeNames.filter(({ tag }) => tag === nameTag).map(nameText)),
    ),
  ];
}

export function describeSigningRequest({ metadata, spec, status }: CertificateSigningRequest): Lines {
  const hasCondition = (conditionType: string) =>
    status?.conditions?.some(({ type }) => type === conditionType);
  const states = [
    ['Denied', 'Approved'].find(hasCondition) ?? 'Pending',
    hasCondition('Failed') && 'Failed',
    status?.certificate && 'Issued',
  ];
  return [
    nameLines(metadata),
    `Labels:\t${pairsText(metadata.labels)}`,
    `Annotations:\t${pairsText(metadata.annotations)}`,
    `CreationTimestamp:\t${timeText(metadata.creationTimestamp)}`,
    `Requesting User:\t${spec.username}`,
    `Signer:\t${spec.signerName}`,
    optionalLine('Requested Duration', spec.expirationSeconds && formatAge(spec.expirationSeconds * 1000)),
    `Status:\t${states.filter(Boolean)}`,
    subjectLines(spec.request),
  ];
}
