/**
 * The other kube-proxies of this machine. On the loopback network all nodes share the addresses of Services,
 * and each address is served by one kube-proxy, while the others wait for it.
 */
export interface Neighbours {
  /**
   * Calls `freed` when another kube-proxy has exited or no longer listens at an address. A call can get lost,
   * so a kube-proxy that waits for an address also tries at long intervals. Returns a function that
   * unsubscribes.
   */
  watch(freed: () => void): () => void;
  /** Tells the others that this kube-proxy no longer listens at an address that they may want. */
  announce(): void;
}
