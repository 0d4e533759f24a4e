import type { ChildProcess } from '@kubelab/world';

/**
 * Reports the exits of containers whose shim this kubelet started. The kernel signals these exits, so no
 * polling is needed. Containers that were started before a kubelet restart are not tracked.
 */
export class ContainerEvents {
  readonly #runningIds = new Set<string>();
  #onExit: (containerId: string) => void = () => {};

  track(containerId: string, shim: ChildProcess): void {
    this.#runningIds.add(containerId);
    void shim.exited.then(() => {
      this.#runningIds.delete(containerId);
      this.#onExit(containerId);
    });
  }

  /** Whether the container is known to be running. False may also mean that it is untracked. */
  isKnownRunning(containerId: string): boolean {
    return this.#runningIds.has(containerId);
  }

  listen(onExit: (containerId: string) => void): void {
    this.#onExit = onExit;
  }
}
