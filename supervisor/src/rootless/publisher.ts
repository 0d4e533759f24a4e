import { type Service, serviceKind } from '@kubelab/api';
import { type Client, type EventRecorder, Informer, keyOf as objectKey } from '@kubelab/client';
import type { Logger } from '@kubelab/telemetry';
import type { Timer, World } from '@kubelab/world';
import { lowPortsCommand } from '@kubelab/world/helpers';
import { addressKey, type PublishedAddress } from './contract.js';
import { publishedAddresses } from './published-services.js';

/** How long to wait until an address that could not be published is tried again. */
const retryMs = 10_000;

export interface PublisherOptions {
  readonly world: World;
  readonly log: Logger;
  readonly client: Client;
  readonly events: EventRecorder;
  /**
   * Requests that the host process listens at an address. The result arrives later, through `onPublished` or
   * `onRefused`.
   */
  readonly publish: (address: PublishedAddress) => void;
}

/**
 * Watches the Services of a rootless cluster, and keeps their NodePorts and load balancer addresses published
 * on the host.
 */
export class ServicePublisher {
  readonly #options: PublisherOptions;
  readonly #services: Informer<Service>;
  readonly #desiredAddresses = new Map<string, PublishedAddress>();
  /**
   * For each requested address, a function that closes its socket. Undefined until the host process has sent
   * the socket.
   */
  readonly #closersByAddress = new Map<string, (() => void) | undefined>();
  /**
   * The last error code that was reported in an Event for each address, so that the Event is not repeated.
   */
  readonly #reportedErrors = new Map<string, string>();
  #retryTimer: Timer | undefined;

  constructor(options: PublisherOptions) {
    this.#options = options;
    const { client, world, log } = options;
    this.#services = new Informer<Service>(client, serviceKind, { world, log });
    const reconcile = () => this.#reconcile();
    this.#services.addHandlers({ changed: reconcile, deleted: reconcile });
    this.#services.start();
  }

  onPublished(address: PublishedAddress, closeSocket: () => void): void {
    const key = addressKey(address);
    if (this.#desiredAddresses.has(key)) this.#closersByAddress.set(key, closeSocket);
    else {
      closeSocket();
      this.#closersByAddress.delete(key);
    }
  }

  onRefused(address: PublishedAddress, code: string): void {
    const key = addressKey(address);
    this.#closersByAddress.delete(key);
    this.#reportFailure(address, code);
    this.#retryTimer ??= this.#options.world.timers.setTimeout(() => {
      this.#retryTimer = undefined;
      this.#reconcile();
    }, retryMs);
  }

  stop(): void {
    this.#services.stop();
    this.#retryTimer?.cancel();
  }

  #reconcile(): void {
    const addresses = this.#services.list().flatMap(publishedAddresses);
    this.#desiredAddresses.clear();
    for (const address of addresses) this.#desiredAddresses.set(addressKey(address), address);
    for (const key of this.#reportedErrors.keys())
      if (!this.#desiredAddresses.has(key)) this.#reportedErrors.delete(key);
    for (const [key, closeSocket] of this.#closersByAddress) {
      if (this.#desiredAddresses.has(key) || closeSocket === undefined) continue;
      closeSocket();
      this.#closersByAddress.delete(key);
    }
    for (const [key, address] of this.#desiredAddresses) {
      if (this.#closersByAddress.has(key)) continue;
      this.#closersByAddress.set(key, undefined);
      this.#options.publish(address);
    }
  }

  #reportFailure(address: PublishedAddress, code: string): void {
    const key = addressKey(address);
    const service = this.#services.list().find((candidate) => objectKey(candidate) === address.service);
    if (service === undefined || this.#reportedErrors.get(key) === code) return;
    this.#reportedErrors.set(key, code);
    const message = `this machine cannot listen on ${key}: ${describeListenError(address, code)}`;
    this.#options.log.warn({ service: address.service, code }, message);
    this.#options.events.record(service, { type: 'Warning', reason: 'AddressNotPublished', message });
  }
}

function describeListenError({ port }: PublishedAddress, code: string): string {
  if (code === 'EADDRINUSE') return 'another program is using this port; retrying until it is free';
  if (code === 'EACCES' || code === 'EPERM')
    return `ports below 1024 are reserved for root. To allow them: ${lowPortsCommand(port)}`;
  return code;
}
