import { ApiError } from '@kubelab/api';
import type { Logger } from '@kubelab/telemetry';
import type { NodeClient } from '@kubelab/wire/csi';
import { GrpcError } from '@kubelab/wire/grpc';
import { ProtobufError } from '@kubelab/wire/protobuf';

/** Kubernetes' timeouts for registration calls, and for all other calls. */
const registrationTimeoutMs = 10_000;
const callTimeoutMs = 120_000;

export interface PluginSockets {
  /** Returns the sockets in `plugins_registry`, each with a token that changes when it is recreated. */
  list(): Promise<ReadonlyMap<string, string>>;
  connect(path: string, timeoutMs: number): { readonly client: NodeClient; close(): void };
}

/** A CSI node plugin that has registered with the kubelet. */
export interface Driver {
  readonly name: string;
  readonly nodeId: string;
  /** The maximum number of this driver's volumes on the node, or 0 for no limit. */
  readonly volumesMax: number;
  readonly topology: Readonly<Record<string, string>>;
  /** Values of `nodeCapability`. */
  readonly capabilities: readonly number[];
  readonly client: NodeClient;
  close(): void;
}

/** The plugin's registration was rejected. */
export class RegistrationError extends Error {
  override readonly name = 'RegistrationError';
}

interface DriversOptions {
  readonly log: Logger;
  readonly sockets: PluginSockets;
  /** Lists the drivers in the Node and CSINode objects. Rejects with RegistrationError or ApiError. */
  readonly publish: (drivers: readonly Driver[]) => Promise<void>;
}

/** Discovers and registers the node's CSI drivers through their sockets in `plugins_registry`. */
export class Drivers {
  readonly #options: DriversOptions;
  readonly #driversBySocket = new Map<string, { readonly socketId: string; readonly driver: Driver }>();

  constructor(options: DriversOptions) {
    this.#options = options;
  }

  /**
   * Returns the registered drivers. If two plugins have the same name, as during an update, the newer one
   * wins.
   */
  list(): Driver[] {
    return latestPerName([...this.#driversBySocket.values()].map(({ driver }) => driver));
  }

  find(name: string): Driver | undefined {
    return this.list().find((driver) => driver.name === name);
  }

  /**
   * Updates the drivers from the current sockets. Returns false if a plugin could not be registered. Calls
   * must not overlap.
   */
  async scan(): Promise<boolean> {
    const sockets = await this.#options.sockets.list();
    for (const [path, { socketId, driver }] of this.#driversBySocket) {
      if (sockets.get(path) === socketId) continue;
      this.#driversBySocket.delete(path);
      driver.close();
    }
    let isComplete = true;
    for (const [path, socketId] of sockets)
      if (!this.#driversBySocket.has(path) && !(await this.#register(path, socketId))) isComplete = false;
    return isComplete;
  }

  close(): void {
    for (const { driver } of this.#driversBySocket.values()) driver.close();
  }

  async #register(path: string, socketId: string): Promise<boolean> {
    const { log, sockets, publish } = this.#options;
    const { client, close } = sockets.connect(path, registrationTimeoutMs);
    try {
      const info = await client.getInfo({});
      try {
        const driver = await this.#connectDriver({ ...info, endpoint: info.endpoint || path });
        await publish(latestPerName([...this.list(), driver])).catch((error: unknown) => {
          driver.close();
          throw error;
        });
        this.#driversBySocket.set(path, { socketId, driver });
      } catch (error) {
        const message = `RegisterPlugin error -- plugin registration failed with err: ${reasonOf(error)}`;
        await client.notifyRegistrationStatus({ pluginRegistered: false, error: message });
        throw error;
      }
      await client.notifyRegistrationStatus({ pluginRegistered: true });
      log.info({ driver: info.name, socket: path }, 'a CSI driver is registered');
      return true;
    } catch (error) {
      log.warn({ socket: path, error: reasonOf(error) }, 'could not register a CSI plugin; will retry');
      return false;
    } finally {
      close();
    }
  }

  async #connectDriver(info: Awaited<ReturnType<NodeClient['getInfo']>>): Promise<Driver> {
    const { type, name, endpoint, supportedVersions } = info;
    if (type !== 'CSIPlugin') throw new RegistrationError(`no handler registered for plugin type: ${type}`);
    if (!/^[a-z0-9]([-a-z0-9.]{0,61}[a-z0-9])?$/i.test(name))
      throw new RegistrationError(`${JSON.stringify(name)} is not a valid CSI driver name`);
    if (!supportedVersions.some((version) => /^v?1(\.|$)/.test(version)))
      throw new RegistrationError(
        `none of the versions specified [${supportedVersions.join(' ')}] are supported`,
      );
    const { sockets } = this.#options;
    const path = endpoint.replace(/^unix:\/\//, '');
    // Use a short timeout, so that a hanging plugin does not delay the registration of others.
    const { client, close } = sockets.connect(path, registrationTimeoutMs);
    try {
      const { nodeId, maxVolumesPerNode: volumesMax, accessibleTopology } = await client.nodeGetInfo({});
      if (nodeId === '') throw new RegistrationError('driverNodeID must not be empty');
      const { capabilities } = await client.nodeGetCapabilities({});
      return {
        name,
        nodeId,
        volumesMax,
        topology: accessibleTopology?.segments ?? {},
        capabilities: capabilities.map(({ rpc }) => rpc?.type ?? 0),
        ...sockets.connect(path, callTimeoutMs),
      };
    } finally {
      close();
    }
  }
}

function latestPerName(drivers: readonly Driver[]): Driver[] {
  return [...new Map(drivers.map((driver) => [driver.name, driver])).values()];
}

/** Returns the message of an expected error, and rethrows all others. */
function reasonOf(error: unknown): string {
  for (const errorClass of [GrpcError, ProtobufError, ApiError, RegistrationError])
    if (error instanceof errorClass) return error.message;
  throw error;
}
