import type { Logger } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';

const commandTimeoutMs = 5_000;
const outputBytesMax = 4 * 2 ** 20;
/** Marks the IPv4 addresses on `lo` that belong to kube-proxy, so that its next process can remove them. */
const label = 'lo:service';
/** Marks the IPv6 addresses, which cannot have a label. The value is arbitrary. */
const ipv6Metric = '6443';

export interface LocalAddressesOptions {
  readonly world: World;
  readonly log: Logger;
  /** The interface that gets the addresses: its name, or one of its addresses. */
  readonly device: { readonly name: string } | { readonly address: string };
}

/**
 * Assigns Service IPs to a network interface of this node, so that kube-proxy can listen on them.
 * Level-triggered: sync() receives the complete set of addresses.
 */
export class LocalAddresses {
  readonly #options: LocalAddressesOptions;
  readonly #assignedAddresses = new Set<string>();
  readonly #usesLabel: boolean;
  #hasListedAddresses = false;
  #deviceName: string | undefined;
  #syncQueue: Promise<void> = Promise.resolve();

  constructor(options: LocalAddressesOptions) {
    this.#options = options;
    this.#usesLabel = 'name' in options.device && options.device.name === 'lo';
  }

  /**
   * Updates the interface's addresses. Returns those that could not be assigned, because the interface was
   * not found or `ip` failed. `addressesInUse` are not removed, so that open connections survive the deletion
   * of their Service.
   */
  async sync(
    desiredAddresses: ReadonlySet<string>,
    addressesInUse: readonly string[] = [],
  ): Promise<ReadonlySet<string>> {
    this.#syncQueue = this.#syncQueue.then(() =>
      this.#reconcile(desiredAddresses, new Set([...desiredAddresses, ...addressesInUse])),
    );
    await this.#syncQueue;
    return new Set([...desiredAddresses].filter((address) => !this.#assignedAddresses.has(address)));
  }

  async #reconcile(
    desiredAddresses: ReadonlySet<string>,
    retainedAddresses: ReadonlySet<string>,
  ): Promise<void> {
    this.#deviceName ??= await this.#findDevice();
    const device = this.#deviceName;
    if (device === undefined) return;
    if (!this.#hasListedAddresses) await this.#adoptAddresses(device);
    for (const address of desiredAddresses)
      if (!this.#assignedAddresses.has(address) && (await this.#changeAddress('replace', address, device)))
        this.#assignedAddresses.add(address);
    for (const address of [...this.#assignedAddresses])
      if (!retainedAddresses.has(address) && (await this.#changeAddress('del', address, device)))
        this.#assignedAddresses.delete(address);
  }

  /** Takes over the addresses of an earlier process, whose Services may have been deleted since. */
  async #adoptAddresses(device: string): Promise<void> {
    const listing = await this.#runIp(['-o', 'addr', 'show', 'dev', device]);
    this.#hasListedAddresses = listing !== undefined;
    for (const line of listing?.split('\n') ?? []) {
      const address = / inet6? (\S+)\/(?:32|128) /.exec(line)?.[1];
      const isMarked = line.includes(line.includes(' inet6 ') ? ` metric ${ipv6Metric} ` : ` ${label}`);
      if (address !== undefined && isMarked) this.#assignedAddresses.add(address);
    }
  }

  /**
   * Returns undefined if no interface has the address yet. The kubelet creates the node's interface, and may
   * not have done so.
   */
  async #findDevice(): Promise<string | undefined> {
    const { device } = this.#options;
    if ('name' in device) return device.name;
    // `7: kl-1234abcd    inet6 fd00::1/128 scope global nodad ...`
    const line = await this.#runIp(['-o', 'addr', 'show', 'to', device.address]);
    return line?.split(/\s+/)[1];
  }

  async #changeAddress(action: 'replace' | 'del', address: string, device: string): Promise<boolean> {
    // Skip duplicate address detection, during which a new IPv6 address would be unusable.
    const addressArgs = address.includes(':')
      ? [`${address}/128`, 'dev', device, 'nodad', 'metric', ipv6Metric]
      : [
          `${address}/32`,
          'dev',
          device,
          ...(this.#usesLabel && action === 'replace' ? ['label', label] : []),
        ];
    return (await this.#runIp(['addr', action, ...addressArgs])) !== undefined;
  }

  /** Returns the output, or undefined after an error. */
  async #runIp(args: readonly string[]): Promise<string | undefined> {
    const { world, log } = this.#options;
    try {
      const { exitCode, stdout, stderr } = await world.processes.run({
        command: 'ip',
        args,
        env: { PATH: '/usr/sbin:/sbin:/usr/bin:/bin' },
        workingDirectory: '/',
        timeoutMs: commandTimeoutMs,
        outputBytesMax,
      });
      if (exitCode === 0) return new TextDecoder().decode(stdout);
      log.error({ command: `ip ${args.join(' ')}`, output: new TextDecoder().decode(stderr) }, 'ip failed');
    } catch (error) {
      log.error({ error }, 'cannot assign Service IPs, because the ip command did not run; install iproute2');
    }
    return undefined;
  }
}
