import type { Service } from '@kubelab/api';
import type { EventInput } from '@kubelab/client';
import type { Logger } from '@kubelab/telemetry';
import { lowPortsAdvice } from '@kubelab/world/helpers';

/**
 * The maximum number of Services that are remembered as reported. The oldest entry is evicted, so that
 * Service may get a second Event.
 */
const reportedServicesMax = 4_096;

/**
 * Reports Services with ports below 1024, which kube-proxy cannot bind without root: one log line in total,
 * and one event for each Service.
 */
export class DeniedPorts {
  readonly #options: DeniedPortsOptions;
  readonly #reportedServices = new Set<string>();

  constructor(options: DeniedPortsOptions) {
    this.#options = options;
  }

  /** `service` is namespace/name, possibly with `:port`. */
  report(service: string): void {
    const { log, recordEvent, findService } = this.#options;
    const key = service.split(':')[0] ?? service;
    if (this.#reportedServices.size === 0) log.warn({ service }, lowPortsAdvice);
    if (this.#reportedServices.has(key)) return;
    this.#reportedServices.add(key);
    const [oldestKey = ''] = this.#reportedServices;
    if (this.#reportedServices.size > reportedServicesMax) this.#reportedServices.delete(oldestKey);
    const serviceObject = findService(key);
    if (serviceObject !== undefined)
      recordEvent(serviceObject, { type: 'Warning', reason: 'PortDenied', message: lowPortsAdvice });
  }
}

interface DeniedPortsOptions {
  readonly log: Logger;
  /** Writes an event about the Service. */
  readonly recordEvent: (service: Service, event: EventInput) => void;
  /** Returns the Service with this namespace/name. */
  readonly findService: (key: string) => Service | undefined;
}
