/**
 * The other kube-proxies of this machine. On the loopback network all nodes share the addresses of Services,
 * but only one kube-proxy can bind each address. The other kube-proxies wait to take it over.
 */
export interface Neighbours {
  /**
   * Calls `onAddressFreed` when another kube-proxy has exited or no longer listens at an address.
   * Notifications can be lost, so callers must also retry binding periodically. Returns a function that
   * unsubscribes.
   */
  watch(onAddressFreed: () => void): () => void;
  /**
   * Notifies the other kube-proxies that this kube-proxy no longer listens at an address that they may want.
   */
  notifyAddressFreed(): void;
}
