import { createServer, connect as dial, type Server, type Socket } from 'node:net';
import type { Address, Timer, World } from '@kubelab/world';
import type { Neighbours } from './neighbours.js';

const retryMs = 250;
/** Signals within this time lead to one call of the watchers. */
const debounceMs = 5;
const neighboursMax = 1_024;
const addressFreedSignal = Buffer.from('.');

/**
 * Lets the kube-proxies of one machine notify each other when a shared Service address becomes free. The
 * first to bind a shared TCP address becomes the hub, and the others connect to it. When a kube-proxy exits,
 * the kernel closes its connection immediately. The connections carry only signals that an address is free,
 * which the hub relays. When the hub exits, another kube-proxy takes its place.
 */
export class LocalNeighbours implements Neighbours {
  readonly #world: World;
  readonly #hubAddress: Address;
  readonly #watchers = new Set<() => void>();
  /** On the hub, the connections to all other kube-proxies. Otherwise, the connection to the hub. */
  readonly #peers = new Set<Socket>();
  #server: Server | undefined;
  #debounceTimer: Timer | undefined;
  #retryTimer: Timer | undefined;
  #isClosed = false;

  constructor(world: World, address: Address) {
    this.#world = world;
    this.#hubAddress = address;
    this.#listen();
  }

  /** Whether this kube-proxy is the one to which all others are connected. */
  get isHub(): boolean {
    return this.#server !== undefined;
  }

  watch(onAddressFreed: () => void): () => void {
    this.#watchers.add(onAddressFreed);
    return () => this.#watchers.delete(onAddressFreed);
  }

  notifyAddressFreed(): void {
    for (const peer of this.#peers) peer.write(addressFreedSignal);
  }

  close(): void {
    this.#isClosed = true;
    this.#debounceTimer?.cancel();
    this.#retryTimer?.cancel();
    this.#server?.close();
    for (const peer of this.#peers) peer.destroy();
  }

  #listen(): void {
    if (this.#isClosed) return;
    const server = createServer((peer) => this.#addPeer(peer, () => this.#relaySignal()));
    server.maxConnections = neighboursMax;
    server.on('error', () => {
      if (this.#server !== server) this.#connectToHub();
    });
    server.listen(this.#hubAddress, () => {
      this.#server = server;
      if (this.#isClosed) server.close();
    });
  }

  /** Connects to the hub, and tries to become the hub when that connection closes. */
  #connectToHub(): void {
    if (this.#isClosed) return;
    const peer = dial(this.#hubAddress);
    let wasConnected = false;
    peer.once('connect', () => {
      wasConnected = true;
    });
    this.#addPeer(peer, () => {
      if (wasConnected) this.#listen();
      else this.#retryTimer = this.#world.timers.setTimeout(() => this.#listen(), retryMs);
    });
  }

  #addPeer(peer: Socket, onClose: () => void): void {
    this.#peers.add(peer);
    peer.on('error', () => peer.destroy());
    peer.on('data', () => {
      if (this.#server !== undefined) this.#relaySignal(peer);
      this.#notifyWatchers();
    });
    peer.once('close', () => {
      this.#peers.delete(peer);
      if (this.#isClosed) return;
      onClose();
      this.#notifyWatchers();
    });
  }

  #relaySignal(sender?: Socket): void {
    for (const peer of this.#peers) if (peer !== sender) peer.write(addressFreedSignal);
  }

  #notifyWatchers(): void {
    this.#debounceTimer ??= this.#world.timers.setTimeout(() => {
      this.#debounceTimer = undefined;
      for (const watcher of [...this.#watchers]) watcher();
    }, debounceMs);
  }
}
