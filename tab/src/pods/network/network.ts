import type { World } from '@kubelab/world';
import { ConnectError, keyOf, neverRespond, type Server, type Source, type Target } from './contract.js';
import type { SimulatedDataPlane } from './simulated-data-plane.js';

const connectLatencyMs = 1;

interface Socket {
  readonly server: Server;
  /** The simulated host of the program that listens. */
  readonly owner: string;
}

/** The simulated pod network. It routes the connections of pods, of probes and of the user's machine. */
export class PodNetwork {
  readonly #isHostUp: (host: string) => boolean;
  readonly #sockets = new Map<string, Socket>();
  /** For each address of a pod or a node, the address of the node. */
  readonly #nodeIps = new Map<string, string>();
  /** The data plane of each node's most recently started kube-proxy, by the node's address. */
  readonly #dataPlanes = new Map<string, SimulatedDataPlane>();

  readonly #dropFilters: ((source: string, target: Target) => boolean)[] = [];

  constructor(isHostUp: (host: string) => boolean) {
    this.#isHostUp = isHostUp;
  }

  attach(ip: string, nodeIp: string): void {
    this.#nodeIps.set(ip, nodeIp);
  }

  detach(ip: string): void {
    this.#nodeIps.delete(ip);
  }

  /** Registers a machine's network faults: a connection is dropped if `shouldDrop` returns true. */
  addFilter(shouldDrop: (source: string, target: Target) => boolean): void {
    this.#dropFilters.push(shouldDrop);
  }

  setDataPlane(nodeIp: string, dataPlane: SimulatedDataPlane): void {
    this.#dataPlanes.set(nodeIp, dataPlane);
  }

  /** Replaces an earlier server at the address. Returns a function that closes the socket. */
  listen(owner: World, address: Target, server: Server): () => void {
    this.#sockets.set(keyOf(address), { server, owner: owner.host });
    return () => void this.#sockets.delete(keyOf(address));
  }

  readonly serverAt = (target: Target): Server | undefined => {
    const socket = this.#sockets.get(keyOf(target));
    return socket !== undefined && this.#isHostUp(socket.owner) ? socket.server : undefined;
  };

  /** Rejects with ConnectError. Never resolves if a policy or a fault drops the connection. */
  async connect(world: World, source: Source, requestedTarget: Target): Promise<Server> {
    await world.timers.sleep(connectLatencyMs);
    const target = requestedTarget.host.startsWith('127.')
      ? { ...requestedTarget, host: this.#localhostOf(source) }
      : requestedTarget;
    if (this.#dropFilters.some((shouldDrop) => shouldDrop(source.ip, target))) return neverRespond();
    const nodeIp = this.#nodeIps.get(target.host);
    const proxy = this.#availableDataPlanes(nodeIp ?? source.nodeIp).find((dataPlane) =>
      dataPlane.serves(target),
    );
    if (proxy !== undefined) return proxy.forward(source.ip, target, this.serverAt);
    const enforcingDataPlane = this.#dataPlanes.get(nodeIp ?? source.nodeIp ?? '');
    // Policies and link faults do not apply to connections from the pod itself or from its node.
    if (enforcingDataPlane !== undefined && source.ip !== target.host && source.ip !== nodeIp) {
      if (!enforcingDataPlane.permits(source.ip, target)) return neverRespond();
      if (this.#isHostUp(enforcingDataPlane.host))
        await enforcingDataPlane.applyLinkFaults(source.ip, target);
    }
    const server = this.serverAt(target);
    if (server !== undefined) return server;
    const hostExists =
      nodeIp !== undefined ||
      [...this.#dataPlanes.values()].some((dataPlane) => dataPlane.hasHost(target.host));
    throw new ConnectError(hostExists ? 'refused' : 'unreachable', requestedTarget);
  }

  /**
   * Resolves localhost for a client. On the user's machine, localhost maps to a working node, so that
   * NodePorts are reachable as with `kubelab up`.
   */
  #localhostOf({ ip, nodeIp }: Source): string {
    if (nodeIp !== undefined) return ip;
    return (
      [...this.#dataPlanes].find(
        ([node, dataPlane]) => this.#isHostUp(dataPlane.host) && !this.#isIsolated(node),
      )?.[0] ?? ip
    );
  }

  /**
   * Whether a fault drops all traffic to the node. The user's machine avoids an isolated node, as a load
   * balancer would.
   */
  #isIsolated(nodeIp: string): boolean {
    return this.#dropFilters.some((shouldDrop) => shouldDrop('', { host: nodeIp, port: 0 }));
  }

  #availableDataPlanes(nodeIp: string | undefined): SimulatedDataPlane[] {
    return [...this.#dataPlanes]
      .filter(
        ([ip, dataPlane]) =>
          (nodeIp === undefined ? !this.#isIsolated(ip) : ip === nodeIp) && this.#isHostUp(dataPlane.host),
      )
      .map(([, dataPlane]) => dataPlane);
  }
}
