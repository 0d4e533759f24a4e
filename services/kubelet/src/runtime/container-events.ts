import type { ChildProcess } from '@kubelab/world';

/**
 * Reports the exits of containers whose shim this kubelet started. The kernel signals these exits, so no
 * polling is needed. Containers that were started before a kubelet restart are not tracked.
 */
export class ContainerEvents {
  readonly #running = new Set<string>();
  #onExit: (containerId: string) => void = () => {};

  started(containerId: string, shim: ChildProcess): void {
    this.#running.add(containerId);
    void shim.exited.then(() => {
      this.#running.delete(containerId);
      this.#onExit(containerId);
    });
  }

  /** Whether the container is known to be running. False may also mean that it is untracked. */
  isKnownRunning(containerId: string): boolean {
    return this.#running.has(containerId);
  }

  listen(onExit: (containerId: string) => void): void {
    this.#onExit = onExit;
  }
}
