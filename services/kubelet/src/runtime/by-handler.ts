import {
  type AuthConfig,
  type CommandStreams,
  type ContainerConfig,
  type ContainerRuntime,
  type ContainerStatus,
  type ExecResult,
  type LinuxContainerResources,
  type PodSandbox,
  type PodSandboxConfig,
  RuntimeError,
  type TcpStreams,
} from './cri.js';
import type { ContainerStats, PodSandboxStats, StatsRequest } from './cri-stats.js';
import type { Image } from './process/images.js';
import type { SocketSource } from './socket-sources.js';

/** A local runtime, with the checks that the kubelet calls every second. */
export type LocalRuntime = ContainerRuntime & {
  /** Kills containers that exceed their memory limit. Only needed where cgroups do not enforce the limits. */
  readonly enforceMemoryLimits?: () => Promise<void>;
  readonly ensureLogWriter?: () => Promise<void>;
};

/**
 * Runs each pod with the runtime that the handler of its RuntimeClass selects, as containerd does. A sandbox
 * keeps its runtime, even across kubelet restarts. The handler '' is the default.
 */
export class RuntimeByHandler implements LocalRuntime {
  readonly #runtimesByHandler: ReadonlyMap<string, LocalRuntime>;
  readonly #runtimes: readonly LocalRuntime[];
  /** The runtime of each sandbox, by its id. */
  readonly #runtimesBySandbox = new Map<string, LocalRuntime>();
  readonly PullProgress?: NonNullable<ContainerRuntime['PullProgress']>;
  readonly CollectImages?: NonNullable<ContainerRuntime['CollectImages']>;

  private constructor(runtimesByHandler: ReadonlyMap<string, LocalRuntime>) {
    this.#runtimesByHandler = runtimesByHandler;
    this.#runtimes = [...new Set(runtimesByHandler.values())];
    // Only the default runtime may have images from registries.
    const defaultRuntime = this.#runtimeOfHandler();
    if (defaultRuntime.PullProgress !== undefined)
      this.PullProgress = defaultRuntime.PullProgress.bind(defaultRuntime);
    if (defaultRuntime.CollectImages !== undefined)
      this.CollectImages = defaultRuntime.CollectImages.bind(defaultRuntime);
  }

  /** Finds the sandboxes that these runtimes already have. */
  static async open(runtimesByHandler: ReadonlyMap<string, LocalRuntime>): Promise<RuntimeByHandler> {
    const router = new RuntimeByHandler(runtimesByHandler);
    for (const runtime of router.#runtimes)
      for (const { id } of await runtime.ListPodSandbox()) router.#runtimesBySandbox.set(id, runtime);
    return router;
  }

  /**
   * Throws RuntimeError for an unknown handler. The message, which appears in a pod Event, matches
   * containerd's.
   */
  #runtimeOfHandler(name = ''): LocalRuntime {
    const runtime = this.#runtimesByHandler.get(name);
    if (runtime !== undefined) return runtime;
    const reason = `failed to get sandbox runtime: no runtime for "${name}" is configured`;
    throw new RuntimeError(`rpc error: code = Unknown desc = ${reason}`);
  }

  /** Falls back to the default runtime for unknown sandboxes. */
  #runtimeOfSandbox(podSandboxId: string): LocalRuntime {
    return this.#runtimesBySandbox.get(podSandboxId) ?? this.#runtimeOfHandler();
  }

  /** A container's id begins with that of its sandbox. */
  #runtimeOfContainer(containerId: string): LocalRuntime {
    return this.#runtimeOfSandbox(containerId.slice(0, containerId.indexOf('_')));
  }

  async RunPodSandbox(config: PodSandboxConfig): Promise<PodSandbox> {
    const runtime = this.#runtimesBySandbox.get(config.uid) ?? this.#runtimeOfHandler(config.runtimeHandler);
    this.#runtimesBySandbox.set(config.uid, runtime);
    try {
      return await runtime.RunPodSandbox(config);
    } catch (error) {
      // A failed start may leave a sandbox, which this runtime has to remove.
      const sandboxes = await runtime.ListPodSandbox();
      if (!sandboxes.some(({ id }) => id === config.uid)) this.#runtimesBySandbox.delete(config.uid);
      throw error;
    }
  }

  StopPodSandbox(podSandboxId: string): Promise<void> {
    return this.#runtimeOfSandbox(podSandboxId).StopPodSandbox(podSandboxId);
  }

  async RemovePodSandbox(podSandboxId: string): Promise<void> {
    await this.#runtimeOfSandbox(podSandboxId).RemovePodSandbox(podSandboxId);
    this.#runtimesBySandbox.delete(podSandboxId);
  }

  ListPodSandbox(): Promise<PodSandbox[]> {
    return this.#listFromAll((runtime) => runtime.ListPodSandbox());
  }

  async CreateContainer(podSandboxId: string, config: ContainerConfig): Promise<string> {
    return this.#runtimeOfSandbox(podSandboxId).CreateContainer(podSandboxId, config);
  }

  StartContainer(containerId: string): Promise<void> {
    return this.#runtimeOfContainer(containerId).StartContainer(containerId);
  }

  StopContainer(containerId: string, timeoutMs: number): Promise<void> {
    return this.#runtimeOfContainer(containerId).StopContainer(containerId, timeoutMs);
  }

  RemoveContainer(containerId: string): Promise<void> {
    return this.#runtimeOfContainer(containerId).RemoveContainer(containerId);
  }

  UnenforcedPodLimits(podSandboxId: string): readonly string[] {
    return this.#runtimeOfSandbox(podSandboxId).UnenforcedPodLimits?.(podSandboxId) ?? [];
  }

  EnforcesCpuLimits(podSandboxId: string): boolean {
    return this.#runtimeOfSandbox(podSandboxId).EnforcesCpuLimits?.(podSandboxId) ?? true;
  }

  MissingCapabilities(containerId: string): readonly string[] {
    return this.#runtimeOfContainer(containerId).MissingCapabilities?.(containerId) ?? [];
  }

  async UnprotectedDeviceFolders(containerId: string): Promise<readonly string[]> {
    return this.#runtimeOfContainer(containerId).UnprotectedDeviceFolders?.(containerId) ?? [];
  }

  async UpdateContainerResources(
    containerId: string,
    resources: LinuxContainerResources,
    podResources?: LinuxContainerResources,
  ): Promise<void> {
    await this.#runtimeOfContainer(containerId).UpdateContainerResources?.(
      containerId,
      resources,
      podResources,
    );
  }

  ListContainers(podSandboxId?: string): Promise<ContainerStatus[]> {
    return podSandboxId === undefined
      ? this.#listFromAll((runtime) => runtime.ListContainers())
      : this.#runtimeOfSandbox(podSandboxId).ListContainers(podSandboxId);
  }

  ListContainerStats(request?: StatsRequest): Promise<ContainerStats[]> {
    return this.#listFromAll((runtime) => runtime.ListContainerStats(request));
  }

  ListPodSandboxStats(): Promise<PodSandboxStats[]> {
    return this.#listFromAll(async (runtime) => (await runtime.ListPodSandboxStats?.()) ?? []);
  }

  ListSocketSources(): Promise<SocketSource[]> {
    return this.#listFromAll(async (runtime) => (await runtime.ListSocketSources?.()) ?? []);
  }

  ContainerStatus(containerId: string): Promise<ContainerStatus | undefined> {
    return this.#runtimeOfContainer(containerId).ContainerStatus(containerId);
  }

  GetContainerEvents(onExit: (sandbox: PodSandbox) => void): void {
    for (const runtime of this.#runtimes) runtime.GetContainerEvents(onExit);
  }

  ExecSync(containerId: string, command: readonly string[], timeoutMs: number): Promise<ExecResult> {
    return this.#runtimeOfContainer(containerId).ExecSync(containerId, command, timeoutMs);
  }

  Exec(
    containerId: string,
    command: readonly string[],
    options: { readonly tty: boolean },
  ): Promise<CommandStreams> {
    return this.#runtimeOfContainer(containerId).Exec(containerId, command, options);
  }

  Attach(containerId: string, options: { readonly stdin: boolean }): Promise<CommandStreams> {
    return this.#runtimeOfContainer(containerId).Attach(containerId, options);
  }

  PortForward(podSandboxId: string, port: number): Promise<TcpStreams> {
    return this.#runtimeOfSandbox(podSandboxId).PortForward(podSandboxId, port);
  }

  async ImageStatus(image: string, runtimeHandler?: string): Promise<Image | undefined> {
    return this.#runtimeOfHandler(runtimeHandler).ImageStatus(image);
  }

  async PullImage(image: string, auth?: AuthConfig, runtimeHandler?: string): Promise<Image> {
    return this.#runtimeOfHandler(runtimeHandler).PullImage(image, auth);
  }

  async enforceMemoryLimits(): Promise<void> {
    await Promise.all(this.#runtimes.map((runtime) => runtime.enforceMemoryLimits?.()));
  }

  async ensureLogWriter(): Promise<void> {
    await Promise.all(this.#runtimes.map((runtime) => runtime.ensureLogWriter?.()));
  }

  async #listFromAll<T>(list: (runtime: LocalRuntime) => Promise<T[]>): Promise<T[]> {
    return (await Promise.all(this.#runtimes.map(list))).flat();
  }
}
