import { faultNames } from '@kubelab/network-policy';
import type { World } from '@kubelab/world';
import { runNetworkCommand } from '../nftables/command.js';
import { delayMark, type RelayPorts } from './fault-tables.js';
import { relayAddress } from './packet-relay.adapter.js';

/** The routing rule must come before those of VPN programs, and before the main table. */
const rulePriority = 100;
/** Larger than the MTU of any pod. */
const mtu = 9_000;

/**
 * Manages the VXLAN device and routes for injected network delays. They divert the packets that nftables has
 * marked to a relay in kube-proxy, which delays them.
 */
export class DelayDevice {
  readonly name: string;
  readonly #world: World;
  readonly #routeTable: string;
  readonly #podCidrs: readonly string[];

  constructor(world: World, podCidrs: readonly string[]) {
    const { name, routeTable } = faultNames(podCidrs.find((cidr) => !cidr.includes(':')) ?? '');
    this.name = name;
    this.#routeTable = routeTable;
    this.#world = world;
    this.#podCidrs = podCidrs;
  }

  /**
   * Creates the device and its routes. `device` and `relay` are UDP ports. Rejects with the error output of
   * `ip` or `bridge`; call remove() then to clean up.
   */
  async create({ device, relay }: RelayPorts): Promise<void> {
    const { name } = this;
    const vxlanId = 1 + this.#world.random.int(2 ** 24 - 1);
    await this.#run(
      `ip link add ${name} mtu ${mtu} type vxlan id ${vxlanId} dstport ${device} local 127.0.0.1 nolearning gbp`,
    );
    await this.#run(`ip link set ${name} arp off up`);
    await this.#run(`bridge fdb append 00:00:00:00:00:00 dev ${name} dst ${relayAddress} port ${relay}`);
    for (const cidr of this.#podCidrs) {
      const table = `table ${this.#routeTable}`;
      await this.#run(`${ipCommandFor(cidr)} route replace ${cidr} dev ${name} ${table}`);
      await this.#run(
        `${ipCommandFor(cidr)} rule add pref ${rulePriority} to ${cidr} fwmark ${delayMark}/${delayMark} ${table}`,
      );
    }
  }

  async exists(): Promise<boolean> {
    return (await this.#readInterfaceIndexes()).has(this.name);
  }

  /** Removes the device, and its routes with it. */
  async remove(): Promise<void> {
    for (const ip of this.#podCidrs.map(ipCommandFor)) {
      const rules = await this.#run(`${ip} rule show table ${this.#routeTable}`);
      if (rules !== '') await this.#run(`${ip} rule del table ${this.#routeTable}`);
    }
    await this.#run(`ip link del ${this.name}`);
  }

  /** Maps each local pod address to the index of its network interface. */
  async readPodInterfaces(): Promise<ReadonlyMap<string, number>> {
    const indexes = await this.#readInterfaceIndexes();
    const indexByAddress = new Map<string, number>();
    for (const cidr of this.#podCidrs) {
      // `10.64.1.2 dev kl-1234abcd0102 scope link src 10.64.1.1`
      const routes = await this.#run(`${ipCommandFor(cidr)} -o route show root ${cidr}`);
      for (const [, address = '', device = ''] of routes.matchAll(/^([\da-f.:]+) dev (\S+)/gm)) {
        const index = indexes.get(device);
        // Use the first route, which has the lowest metric. After a simulated power-off, an address has a
        // second route that only resets old connections.
        if (index !== undefined && !indexByAddress.has(address)) indexByAddress.set(address, index);
      }
    }
    return indexByAddress;
  }

  async #readInterfaceIndexes(): Promise<ReadonlyMap<string, number>> {
    // `7: kl-1234abcd0102@if2: <BROADCAST,...`
    const links = (await this.#run('ip -o link show')).matchAll(/^(\d+): ([^:@]+)/gm);
    return new Map([...links].map(([, index, name = '']) => [name, Number(index)]));
  }

  #run(commandLine: string): Promise<string> {
    const [command = '', ...args] = commandLine.split(' ');
    return runNetworkCommand(this.#world, command, args);
  }
}

function ipCommandFor(cidr: string): string {
  return cidr.includes(':') ? 'ip -6' : 'ip -4';
}
