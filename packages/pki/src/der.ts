// A minimal reader and writer for DER, the ASN.1 encoding of certificates (X.690).

export const tags = {
  boolean: 0x01,
  integer: 0x02,
  bitString: 0x03,
  octetString: 0x04,
  objectIdentifier: 0x06,
  utf8String: 0x0c,
  printableString: 0x13,
  utcTime: 0x17,
  generalizedTime: 0x18,
  sequence: 0x30,
  set: 0x31,
} as const;

interface Element {
  readonly tag: number;
  readonly body: Uint8Array;
}

/**
 * Reads consecutive elements of tag, length and body. For lengths from 128 on, the first byte says how many
 * bytes the length takes (X.690, 8.1.3).
 */
export function decodeElements(der: Uint8Array): Element[] {
  const parsedElements: Element[] = [];
  for (let offset = 0; offset < der.length; ) {
    const [tag = 0, firstLengthByte = 0] = der.subarray(offset, offset + 2);
    const lengthByteCount = firstLengthByte < 0x80 ? 0 : firstLengthByte & 0x7f;
    const lengthOctets = der.subarray(offset + 2, offset + 2 + lengthByteCount);
    const length =
      firstLengthByte < 0x80 ? firstLengthByte : lengthOctets.reduce((sum, digit) => sum * 256 + digit, 0);
    const bodyStart = offset + 2 + lengthByteCount;
    if (firstLengthByte === 0x80 || bodyStart + length > der.length)
      throw new Error('a DER element is truncated');
    parsedElements.push({ tag, body: der.subarray(bodyStart, bodyStart + length) });
    offset = bodyStart + length;
  }
  return parsedElements;
}

/** Returns an element whose body consists of the parts. */
export function encode(tag: number, ...parts: readonly Uint8Array[]): Buffer {
  const length = parts.reduce((sum, part) => sum + part.length, 0);
  const lengthOctets: number[] = [];
  for (let rest = length; rest > 0; rest >>>= 8) lengthOctets.unshift(rest & 0xff);
  const header = length < 0x80 ? [tag, length] : [tag, 0x80 | lengthOctets.length, ...lengthOctets];
  return Buffer.concat([Uint8Array.from(header), ...parts]);
}
