/**
 * A parsed IPv4 or IPv6 address. This file avoids node:net, because the dashboard also runs it in browsers.
 */
export interface IpAddress {
  readonly version: 4 | 6;
  /** The address as a number of 32 or 128 bits. */
  readonly bits: bigint;
}

/** A range such as `10.96.0.0/16`. `address` may have host bits set. */
export interface Cidr {
  readonly address: IpAddress;
  readonly prefix: number;
}

const addressBits = { 4: 32, 6: 128 } as const;
const octetPattern = '(25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)';
const ipv4Pattern = new RegExp(`^${octetPattern}(\\.${octetPattern}){3}$`);

/** Returns 4 or 6, or 0 if the text is not an IP address. */
export function isIP(text: string): 0 | 4 | 6 {
  if (ipv4Pattern.test(text)) return 4;
  return isIpv6(text) ? 6 : 0;
}

function isIpv6(text: string): boolean {
  const halves = text.split('::');
  if (halves.length > 2 || text === '') return false;
  const groups = halves.map((half) => (half === '' ? [] : half.split(':')));
  const trailingGroups = groups.at(-1) ?? [];
  const lastGroup = trailingGroups.at(-1) ?? '';
  const hasIpv4Tail = lastGroup.includes('.');
  if (hasIpv4Tail && !ipv4Pattern.test(lastGroup)) return false;
  const hexGroups = groups.flat().slice(0, hasIpv4Tail ? -1 : undefined);
  const groupCount = hexGroups.length + (hasIpv4Tail ? 2 : 0);
  const hasValidGroupCount = halves.length === 1 ? groupCount === 8 : groupCount <= 7;
  return hasValidGroupCount && hexGroups.every((group) => /^[0-9a-fA-F]{1,4}$/.test(group));
}

export function parseIp(text: string): IpAddress | undefined {
  const version = isIP(text);
  if (version === 0) return undefined;
  return { version, bits: version === 4 ? ipv4Bits(text) : ipv6Bits(text) };
}

function ipv4Bits(text: string): bigint {
  return BigInt(text.split('.').reduce((bits, part) => bits * 256 + Number(part), 0));
}

function ipv6Bits(text: string): bigint {
  const lastGroupStart = text.lastIndexOf(':') + 1;
  const lastGroup = text.slice(lastGroupStart);
  if (lastGroup.includes('.')) return ipv6Bits(`${text.slice(0, lastGroupStart)}0:0`) + ipv4Bits(lastGroup);
  const [leadingGroups = [], trailingGroups = []] = text
    .split('::')
    .map((half) => (half === '' ? [] : half.split(':')));
  const zeros = Array.from({ length: 8 - leadingGroups.length - trailingGroups.length }, () => '0');
  return [...leadingGroups, ...zeros, ...trailingGroups].reduce(
    (bits, group) => bits * 65_536n + BigInt(`0x${group}`),
    0n,
  );
}

/** Returns the canonical text of an address (RFC 5952). */
export function formatIp({ version, bits }: IpAddress): string {
  if (version === 4) {
    const value = Number(bits);
    return [24, 16, 8, 0].map((shift) => (value >>> shift) & 255).join('.');
  }
  const groups = Array.from({ length: 8 }, (_, at) => (bits >> BigInt(112 - 16 * at)) & 0xffffn);
  const text = groups.map((group) => group.toString(16)).join(':');
  // The longest run of zero groups becomes `::`. In a tie, the first run wins.
  const [zeroRun] = [...text.matchAll(/\b0(:0)+\b/g)].sort(([a], [b]) => b.length - a.length);
  if (zeroRun === undefined) return text;
  const [before, after] = [text.slice(0, zeroRun.index), text.slice(zeroRun.index + zeroRun[0].length)];
  return `${before.replace(/:$/, '')}::${after.replace(/^:/, '')}`;
}

export function parseCidr(text: string): Cidr | undefined {
  const [host = '', prefix = '', ...extraParts] = text.split('/');
  const address = parseIp(host);
  const isValid = extraParts.length === 0 && /^\d{1,3}$/.test(prefix);
  if (address === undefined || !isValid || Number(prefix) > addressBits[address.version]) return undefined;
  return { address, prefix: Number(prefix) };
}

/** The network address of the range: all host bits are 0. */
export function networkOf({ address: { version, bits }, prefix }: Cidr): IpAddress {
  const hostBits = BigInt(addressBits[version] - prefix);
  return { version, bits: (bits >> hostBits) << hostBits };
}

/** Number of addresses in the range. */
export function sizeOfCidr({ address, prefix }: Cidr): number {
  return 2 ** (addressBits[address.version] - prefix);
}

export function containsIp(cidr: Cidr, address: IpAddress): boolean {
  return indexInCidr(cidr, address) !== undefined;
}

/** Also true if both ranges are equal. */
export function containsCidr(outer: Cidr, inner: Cidr): boolean {
  return inner.prefix >= outer.prefix && containsIp(outer, inner.address);
}

/** Returns the position of an address in the range, from 0, or undefined if it lies outside. */
export function indexInCidr(cidr: Cidr, address: IpAddress): number | undefined {
  const network = networkOf(cidr);
  if (address.version !== network.version) return undefined;
  const index = Number(address.bits - network.bits);
  return index >= 0 && index < sizeOfCidr(cidr) ? index : undefined;
}

/** Returns the address at a position in the range, from 0, or undefined if it lies outside. */
export function addressInCidr(cidr: Cidr, index: number): string | undefined {
  if (index < 0 || index >= sizeOfCidr(cidr)) return undefined;
  const { version, bits } = networkOf(cidr);
  return formatIp({ version, bits: bits + BigInt(index) });
}

/**
 * Returns the canonical form of an address that the API accepts: `010.1.1.1` and `::ffff:10.1.1.1` both mean
 * `10.1.1.1`. Without this conversion, the operating system would read `010` as octal. A string that is not
 * an IP address is returned unchanged.
 */
export function standardIp(text: string): string {
  if (ipv4Pattern.test(text)) return text;
  const address = parseIp(text.replace(/\b0+(?=[\da-f])/gi, ''));
  if (address === undefined) return text;
  const isIpv4Mapped = address.bits >> 32n === 0xffffn;
  return formatIp(isIpv4Mapped ? { version: 4, bits: address.bits & 0xffff_ffffn } : address);
}

/** Like `standardIp`, for a CIDR. */
export function canonicalCidr(text: string): string {
  const [, host, prefix] = /^([^/]+)\/(\d+)$/.exec(text) ?? [];
  if (host === undefined) return text;
  const address = standardIp(host);
  const wasIpv4Mapped = host.includes(':') && isIP(address) === 4;
  return `${address}/${Number(prefix) - (wasIpv4Mapped ? addressBits[6] - addressBits[4] : 0)}`;
}
