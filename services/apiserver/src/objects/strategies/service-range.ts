import {
  addressInCidr,
  type Cidr,
  containsIp,
  formatIp,
  type IpFamily,
  networkOf,
  parseCidr,
  parseIp,
  sizeOfCidr,
} from '@kubelab/api';

/** Dynamic allocation uses at most this many addresses from the start of a range (like in Kubernetes). */
const dynamicAddressesMax = 65_536;
/** The lowest addresses are reserved for Services that request a specific one (KEP-3070). */
const staticBandSize = 16;

/** A CIDR from which Services get their ClusterIPs. A cluster has one range for each IP family. */
export class ServiceRange {
  readonly cidrText: string;
  readonly family: IpFamily;
  readonly #cidr: Cidr;
  /** Number of addresses that dynamic allocation considers, counting the network address. */
  readonly #size: number;

  constructor(text: string) {
    const cidr = parseCidr(text);
    if (cidr === undefined) throw new Error(`the range of service addresses is not a CIDR: ${text}`);
    this.cidrText = `${formatIp(networkOf(cidr))}/${cidr.prefix}`;
    this.family = cidr.address.version === 4 ? 'IPv4' : 'IPv6';
    this.#cidr = cidr;
    // IPv4 has a broadcast address at the end of each network.
    this.#size = Math.min(sizeOfCidr(cidr) - (cidr.address.version === 4 ? 1 : 0), dynamicAddressesMax);
  }

  /** Returns the address at an offset. Offset 0 is the network address. */
  addressAt(index: number): string {
    return addressInCidr(this.#cidr, index) ?? '';
  }

  /** Whether a Service may have the address. */
  isAssignable(address: string): boolean {
    const ip = parseIp(address);
    if (ip === undefined || !containsIp(this.#cidr, ip)) return false;
    const isNetworkAddress = ip.bits === networkOf(this.#cidr).bits;
    return (
      !isNetworkAddress &&
      (this.family === 'IPv6' || formatIp(ip) !== this.addressAt(sizeOfCidr(this.#cidr) - 1))
    );
  }

  /** The offsets in the range from which Services get an address automatically. */
  get dynamicBand(): { readonly first: number; readonly count: number } {
    const first = this.#size > staticBandSize ? staticBandSize : 1;
    return { first, count: this.#size - first };
  }
}

/**
 * Reads `--service-cluster-ip-range`: one range, or one of each family, separated by a comma. The
 * first one has the cluster's default family.
 */
export function parseServiceRanges(text: string): readonly ServiceRange[] {
  const ranges = text.split(',').map((part) => new ServiceRange(part.trim()));
  if (ranges.length > 2 || new Set(ranges.map(({ family }) => family)).size < ranges.length)
    throw new Error(`the service ranges must be one, or one for each IP family: ${text}`);
  return ranges;
}
