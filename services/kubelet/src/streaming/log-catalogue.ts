import { createHash } from 'node:crypto';
import { dirname } from 'node:path';
import type { Pod } from '@kubelab/api';
import type { ContainerOrigin } from '@kubelab/history/container-logs';
import type { Logger } from '@kubelab/telemetry';
import { DiskError, type World } from '@kubelab/world';
import { type ContainerRuntime, type ContainerStatus, RuntimeError } from '../runtime/cri.js';
import { readRecord, writeRecord } from '../runtime/process/files.js';
import { withOverrides } from '../runtime/with-overrides.js';
import { labelsAndOwnersOf } from './log-origin.js';
import { type ContainerLog, originPath, RemovedLogs } from './removed-logs.js';

export interface LogCatalogueOptions {
  readonly world: World;
  readonly log: Logger;
  readonly runtime: ContainerRuntime;
  readonly nodeName: string;
  readonly dataDirectory: string;
  /** Returns the pod `namespace/name` that the node is to run. */
  readonly podOf: (key: string) => Pod | undefined;
}

/**
 * Tracks the container logs that this node sends to history-0, and retains the logs of removed containers
 * until history-0 has stored them. Pod operations never wait for history-0.
 */
export class LogCatalogue {
  /**
   * The wrapped runtime that the pod manager must use. It lets the catalogue see listed containers, and save
   * a log before its container is removed.
   */
  readonly runtime: ContainerRuntime;
  readonly #options: LogCatalogueOptions;
  /** The logs of the runtime's containers, by their ids. */
  readonly #logsByContainerId = new Map<string, ContainerLog>();
  readonly #removedLogs: RemovedLogs;
  readonly #listeners = new Set<(log: ContainerLog) => void>();
  /**
   * `#changeQueue` serializes changes of the catalogue, and `#trimQueue` serializes the deletion of retained
   * logs that exceed the limits.
   */
  #changeQueue: Promise<void> = Promise.resolve();
  #trimQueue: Promise<void> = Promise.resolve();

  constructor(options: LogCatalogueOptions) {
    const { world, log, runtime, dataDirectory } = options;
    this.#options = options;
    this.#removedLogs = new RemovedLogs(world, log, `${dataDirectory}/logs/removed`);
    void this.#enqueue(async () => {
      await this.#removedLogs.load();
      for (const removedLog of this.#removedLogs.list()) this.#notify(removedLog);
    });
    this.runtime = withOverrides(runtime, {
      ListContainers: async (podSandboxId) => {
        const containers = await runtime.ListContainers(podSandboxId);
        this.#syncWithContainers(containers);
        return containers;
      },
      RemoveContainer: async (id) => {
        await runtime.StopContainer(id, 0);
        const container = await runtime.ContainerStatus(id);
        await this.#retainLogsAndRemove(
          container === undefined ? [] : [container],
          (containerId) => containerId === id,
          () => runtime.RemoveContainer(id),
        );
      },
      RemovePodSandbox: async (id) => {
        await runtime.StopPodSandbox(id);
        const belongsToPod = (containerId: string) => containerId.startsWith(`${id}_`);
        await this.#retainLogsAndRemove(await runtime.ListContainers(id), belongsToPod, () =>
          runtime.RemovePodSandbox(id),
        );
      },
    });
  }

  /** Calls `listener` for each log and each change of its state, until the returned function is called. */
  follow(listener: (log: ContainerLog) => void): () => void {
    this.#listeners.add(listener);
    for (const log of new Set([...this.#removedLogs.list(), ...this.#logsByContainerId.values()]))
      listener(log);
    return () => void this.#listeners.delete(listener);
  }

  /**
   * Returns the log's pod and container metadata, with the pod's current labels, or its last known labels if
   * the pod was deleted.
   */
  refreshOrigin(log: ContainerLog): ContainerOrigin {
    const origin = this.#withPodMetadata(log.origin);
    if (JSON.stringify(origin) === JSON.stringify(log.origin)) return origin;
    log.origin = origin;
    void this.#enqueue(async () => {
      if (log.state !== 'removed') await writeRecord(this.#options.world, originPath(log.path), origin);
    });
    return origin;
  }

  /** Deletes the log of a removed container, which history-0 has stored. */
  release(log: ContainerLog): Promise<void> {
    return this.#warnOnError(() => this.#removedLogs.delete(log));
  }

  /** Resolves when the work in progress has finished. */
  async close(): Promise<void> {
    await this.#changeQueue;
    await this.#trimQueue;
  }

  #syncWithContainers(containers: readonly ContainerStatus[]): void {
    for (const { id, state } of containers) {
      const log = this.#logsByContainerId.get(id);
      if (log?.state !== 'running' || state !== 'CONTAINER_EXITED') continue;
      log.state = 'ended';
      this.#notify(log);
    }
    if (containers.some((container) => this.#hasUntrackedLog(container)))
      void this.#enqueue(() => this.#addNewLogs(containers));
  }

  #hasUntrackedLog({ id, state, logPath }: ContainerStatus): boolean {
    return state !== 'CONTAINER_CREATED' && logPath !== '' && !this.#logsByContainerId.has(id);
  }

  async #addNewLogs(containers: readonly ContainerStatus[]): Promise<void> {
    const { world, runtime, nodeName } = this.#options;
    const newContainers = containers.filter((container) => this.#hasUntrackedLog(container));
    const sandboxes = newContainers.length === 0 ? [] : await runtime.ListPodSandbox();
    for (const container of newContainers) {
      const sandbox = sandboxes.find(({ id }) => id === container.podSandboxId);
      // Skip a container that was removed after it was listed.
      if (sandbox === undefined || !(await world.disk.exists(dirname(container.logPath)))) continue;
      // The log's id includes the creation time, because a static pod that is created again has the same uid
      // and container ids.
      const id = createHash('sha256')
        .update(`${nodeName} ${container.id} ${container.createdAtMs}`)
        .digest('hex')
        .slice(0, 20);
      const { namespace, name: pod, uid } = sandbox;
      const defaultOrigin = {
        namespace,
        pod,
        uid,
        container: container.name,
        restarts: container.attempt,
        labels: {},
        owners: [],
      };
      const savedOrigin = await readRecord<ContainerOrigin>(world, originPath(container.logPath));
      const log: ContainerLog = this.#removedLogs.list().find((removedLog) => removedLog.id === id) ?? {
        id,
        path: container.logPath,
        origin: savedOrigin ?? defaultOrigin,
        state: container.state === 'CONTAINER_EXITED' ? 'ended' : 'running',
      };
      this.#logsByContainerId.set(container.id, log);
      this.refreshOrigin(log);
      this.#notify(log);
    }
  }

  async #retainLogsAndRemove(
    containers: readonly ContainerStatus[],
    isRemoved: (containerId: string) => boolean,
    remove: () => Promise<void>,
  ): Promise<void> {
    const listAffectedLogs = () => [...this.#logsByContainerId].filter(([id]) => isRemoved(id));
    await this.#enqueue(async () => {
      await this.#addNewLogs(containers);
      for (const [, log] of listAffectedLogs()) if (log.state !== 'removed') await this.#removedLogs.add(log);
    });
    for (const [, log] of listAffectedLogs()) {
      log.state = 'removed';
      this.#notify(log);
    }
    this.#trimQueue = this.#trimQueue.then(() => this.#warnOnError(() => this.#removedLogs.trim()));
    await remove();
    for (const [id] of listAffectedLogs()) this.#logsByContainerId.delete(id);
  }

  #withPodMetadata(origin: ContainerOrigin): ContainerOrigin {
    const pod = this.#options.podOf(`${origin.namespace}/${origin.pod}`);
    return pod?.metadata.uid === origin.uid ? { ...origin, ...labelsAndOwnersOf(pod) } : origin;
  }

  #notify(log: ContainerLog): void {
    for (const listener of this.#listeners) listener(log);
  }

  #enqueue(work: () => Promise<void>): Promise<void> {
    this.#changeQueue = this.#changeQueue.then(() => this.#warnOnError(work));
    return this.#changeQueue;
  }

  /** Logs errors instead of throwing, because a full disk must not prevent the removal of pods. */
  async #warnOnError(work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      if (!(error instanceof DiskError || error instanceof RuntimeError)) throw error;
      this.#options.log.warn({ error }, "could not keep a removed container's log for history-0");
    }
  }
}
