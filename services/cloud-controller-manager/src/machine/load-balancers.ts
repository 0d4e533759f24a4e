import { ipFamilyOf, type LoadBalancerIngress, type Service, type ServicePort } from '@kubelab/api';
import { keyOf } from '@kubelab/client';
import { lowPortsCommand } from '@kubelab/world/helpers';
import { CloudError, type LoadBalancers } from '../provider.js';
import { AddressPool } from './address-pool.js';

/** The reason why a program on this machine cannot listen at an address and port. */
export type PortProblem = 'inUse' | 'notAllowed' | 'noSuchAddress';

/** Binds the port and releases it. Returns undefined on success. */
export type TryPort = (
  address: string,
  port: number,
  protocol: 'TCP' | 'UDP',
) => Promise<PortProblem | undefined>;

export interface MachineNetwork {
  /** The addresses for load balancers: a CIDR, or one of each IP family, separated by a comma. */
  readonly range: string;
  /**
   * Checks that the kube-proxies on this machine can serve a port. Not set if each node has a separate
   * network, where no other program can occupy the ports.
   */
  readonly tryPort?: TryPort;
}

const loopbackPattern = /^127\./;

/**
 * Load balancers on a single machine: each Service gets a dedicated IP. The kube-proxies listen on that IP
 * once it appears in the Service's status.
 */
export class MachineLoadBalancers implements LoadBalancers {
  /** By IP family. */
  readonly #poolsByFamily: ReadonlyMap<string, AddressPool>;
  readonly #tryPort: TryPort | undefined;
  /**
   * The IPv4 address whose ports were checked, by Service. The check is not repeated, because a kube-proxy
   * may have bound the ports since.
   */
  readonly #checkedAddresses = new Map<string, string>();

  constructor({ range, tryPort }: MachineNetwork) {
    const pools = range.split(',').map((cidr) => new AddressPool(cidr));
    this.#poolsByFamily = new Map(pools.map((pool) => [ipFamilyOf(pool.range.split('/')[0] ?? ''), pool]));
    this.#tryPort = tryPort;
  }

  /**
   * Returns whether this provider assigned the Service's published addresses, and also reserves them in the
   * pools.
   */
  ownsAddresses(service: Service): boolean {
    const serviceId = serviceIdOf(service);
    const addresses = publishedAddresses(service);
    const poolAddresses = addresses.filter(
      (address) => this.#poolForAddress(address)?.contains(address) === true,
    );
    for (const address of poolAddresses) {
      const pool = this.#poolForAddress(address);
      if (pool?.addressOf(serviceId) === undefined) pool?.reserve(serviceId, address);
    }
    // A loopback address outside the range also belongs to this provider: the range changes with the
    // cluster's port, and no other provider publishes loopback addresses.
    return poolAddresses.length > 0 || addresses.some((address) => loopbackPattern.test(address));
  }

  async ensure(service: Service): Promise<readonly LoadBalancerIngress[]> {
    const serviceId = serviceIdOf(service);
    const pools = this.#poolsForService(service);
    for (const pool of this.#poolsByFamily.values()) if (!pools.includes(pool)) pool.release(serviceId);
    const addresses = pools.map((pool) => allocateAddress(pool, service));
    // Only IPv4 can be checked: the machine lacks an IPv6 address until a kube-proxy serves it.
    const ipv4Address = addresses.find((address) => ipFamilyOf(address) === 'IPv4');
    if (ipv4Address !== undefined) {
      if (
        !publishedAddresses(service).includes(ipv4Address) &&
        this.#checkedAddresses.get(serviceId) !== ipv4Address
      )
        await this.#checkPorts(ipv4Address, service.spec?.ports ?? []);
      this.#checkedAddresses.set(serviceId, ipv4Address);
    }
    return addresses.map((ip) => ({ ip, ipMode: 'VIP' }));
  }

  async portUnavailableReason(port: number): Promise<string | undefined> {
    // Probe the range's first address. It is never assigned, so the probe takes no port away from a
    // kube-proxy.
    const [address] = this.#poolsByFamily.get('IPv4')?.range.split('/') ?? [];
    if (address === undefined) return undefined;
    const problem = await this.#tryPort?.(address, port, 'TCP');
    return problem && describePortProblem(problem, { address, port, lowestPort: port });
  }

  ensureDeleted(service: Service): Promise<void> {
    for (const pool of this.#poolsByFamily.values()) pool.release(serviceIdOf(service));
    this.#checkedAddresses.delete(serviceIdOf(service));
    return Promise.resolve();
  }

  #poolForAddress(address: string): AddressPool | undefined {
    return this.#poolsByFamily.get(ipFamilyOf(address));
  }

  /** A load balancer has the IP families of its Service. */
  #poolsForService({ spec }: Service): readonly AddressPool[] {
    const familyPools = (spec?.ipFamilies ?? []).flatMap((family) => this.#poolsByFamily.get(family) ?? []);
    return familyPools.length > 0 ? familyPools : [...this.#poolsByFamily.values()].slice(0, 1);
  }

  /**
   * Rejects with CloudError if none of the ports can be bound. One usable port is enough, because the
   * kube-proxies retry and report the remaining ports.
   */
  async #checkPorts(address: string, ports: readonly ServicePort[]): Promise<void> {
    const tryPort = this.#tryPort;
    if (tryPort === undefined) return;
    const problems: string[] = [];
    const lowestPort = Math.min(...ports.map(({ port }) => port));
    for (const { port, protocol = 'TCP' } of ports) {
      if (protocol !== 'TCP' && protocol !== 'UDP') continue;
      const problem = await tryPort(address, port, protocol);
      if (problem === undefined) return;
      problems.push(describePortProblem(problem, { address, port, lowestPort }));
    }
    if (problems.length > 0) throw new CloudError([...new Set(problems)].join('; '));
  }
}

/**
 * `lowestPort` is the Service's lowest port. The suggested sysctl has a single value, which must cover all
 * ports.
 */
function describePortProblem(
  problem: PortProblem,
  {
    address,
    port,
    lowestPort,
  }: { readonly address: string; readonly port: number; readonly lowestPort: number },
): string {
  if (problem === 'noSuchAddress') return `this machine does not have the address ${address}`;
  if (problem === 'inUse') return `another program of this machine uses port ${port} on all addresses`;
  const command = lowPortsCommand(lowestPort);
  return `only root may listen on port ${port}; '${command}' allows it to all users`;
}

/** Reserves the Service's loadBalancerIP, or else any free address. Throws CloudError. */
function allocateAddress(pool: AddressPool, service: Service): string {
  const { range } = pool;
  const requestedIp = service.spec?.loadBalancerIP ?? '';
  if (requestedIp !== '' && ipFamilyOf(requestedIp) === ipFamilyOf(range.split('/')[0] ?? '')) {
    if (!pool.contains(requestedIp))
      throw new CloudError(`loadBalancerIP ${requestedIp} is not one of the addresses in ${range}`);
    if (!pool.reserve(serviceIdOf(service), requestedIp))
      throw new CloudError(`loadBalancerIP ${requestedIp} belongs to another Service`);
    return requestedIp;
  }
  const address = pool.allocate(serviceIdOf(service));
  if (address === undefined)
    throw new CloudError(`all addresses in ${range} are taken; delete a Service of type LoadBalancer`);
  return address;
}

function publishedAddresses(service: Service): readonly string[] {
  return (service.status?.loadBalancer?.ingress ?? []).flatMap(({ ip }) => ip ?? []);
}

function serviceIdOf(service: Service): string {
  return service.metadata.uid ?? keyOf(service);
}
