import { monitorFiles } from '@kubelab/launcher';
import type { ProcessReference, World } from '@kubelab/world';
import { containerDirectory } from '../runtime/container-file.js';
import { RuntimeError } from '../runtime/cri.js';
import { listExecPids } from '../runtime/process/exec.js';
import { listFolder, readRecord, writeRecord } from '../runtime/process/files.js';
import { type ProcessRow, readProcessTable } from '../runtime/process/proc.adapter.js';
import { processTreeOf } from '../runtime/process/stats.js';
import { readRecordedProcess } from '../runtime/recorded-process.js';
import { namespacesOf } from './namespaces.adapter.js';

/**
 * The maximum number of process table scans per freeze. Scans repeat because processes can fork before they
 * are stopped.
 */
const scansMax = 20;
/**
 * A holder identifies why processes are frozen: either a fault id, or this value for `pause --whole-node`.
 */
const wholeNodeHolder = 'whole-node';

interface FreezeRecord {
  readonly containers: readonly string[];
  /** Ordered by pid, which usually puts parents before their children. */
  readonly processes: readonly ProcessReference[];
}

/**
 * Freezes containers with SIGSTOP, because many nodes have no writable freezer cgroup. A process is recorded
 * in `frozen/HOLDER.json` before it is stopped, so the supervisor or a later kubelet can always resume it. A
 * process with several holders stays frozen until all of them are released.
 */
export class Freezer {
  readonly #world: World;
  readonly #podsDirectory: string;
  readonly #recordsDirectory: string;

  constructor(world: World, dataDirectory: string) {
    this.#world = world;
    this.#podsDirectory = `${dataDirectory}/pods`;
    this.#recordsDirectory = `${dataDirectory}/frozen`;
  }

  async pauseNode(): Promise<void> {
    await this.freeze(wholeNodeHolder);
  }

  resumeNode(): Promise<void> {
    return this.thaw((holder) => holder === wholeNodeHolder);
  }

  /**
   * Freezes the containers of these pods, or of all pods, and returns their ids. A repeated call leaves out
   * containers that started after the holder's first call.
   */
  async freeze(holder: string, podUids?: readonly string[]): Promise<readonly string[]> {
    const world = this.#world;
    const path = `${this.#recordsDirectory}/${holder}.json`;
    const previousRecord = await readRecord<FreezeRecord>(world, path);
    const containers = previousRecord?.containers ?? (await this.#listContainerIds(podUids));
    const processes = [...(previousRecord?.processes ?? [])];
    await world.disk.makeDirectory(this.#recordsDirectory);
    for (let scan = 0; scan < scansMax; scan += 1) {
      const knownKeys = new Set(processes.map(keyOf));
      const newProcesses = (await this.#findProcesses(containers)).filter(
        (process) => !knownKeys.has(keyOf(process)),
      );
      if (newProcesses.length === 0 && scan > 0) return containers;
      processes.push(...newProcesses);
      await writeRecord(world, path, { containers, processes });
      for (const process of processes) await world.processes.signal(process, 'SIGSTOP');
    }
    throw new RuntimeError('the containers start processes faster than they can be frozen');
  }

  async thaw(isReleased: (holder: string) => boolean): Promise<void> {
    const world = this.#world;
    const entryNames = (await listFolder(world, this.#recordsDirectory)).filter((name) =>
      name.endsWith('.json'),
    );
    const releasedFiles = entryNames.filter((name) => isReleased(name.replace(/\.json$/, '')));
    const readProcesses = async (files: readonly string[]) => {
      const records = files.map((name) =>
        readRecord<FreezeRecord>(world, `${this.#recordsDirectory}/${name}`),
      );
      return (await Promise.all(records)).flatMap((record) => record?.processes ?? []);
    };
    const stillFrozen = new Set(
      (await readProcesses(entryNames.filter((name) => !releasedFiles.includes(name)))).map(keyOf),
    );
    // Children resume first, so that no parent finds a stopped child.
    for (const process of (await readProcesses(releasedFiles)).reverse()) {
      if (!stillFrozen.has(keyOf(process))) await world.processes.signal(process, 'SIGCONT');
    }
    for (const name of releasedFiles) await world.disk.remove(`${this.#recordsDirectory}/${name}`);
  }

  async #listContainerIds(podUids: readonly string[] | undefined): Promise<string[]> {
    const allPodUids = await listFolder(this.#world, this.#podsDirectory);
    const ids: string[] = [];
    for (const uid of allPodUids.filter((name) => podUids?.includes(name) ?? true)) {
      const entryNames = await listFolder(this.#world, `${this.#podsDirectory}/${uid}/containers`);
      ids.push(...entryNames.map((name) => `${uid}_${name}`));
    }
    return ids;
  }

  async #findProcesses(containers: readonly string[]): Promise<ProcessReference[]> {
    const table = (await readProcessTable()) ?? [];
    const namespaces = new Map(table.map(({ pid }) => [pid, namespacesOf(pid)]));
    const rows = await Promise.all(containers.map((id) => this.#containerProcesses(id, table, namespaces)));
    const pids = rows
      .flat()
      .map(({ pid }) => pid)
      .sort((a, b) => a - b);
    const references = await Promise.all(pids.map((pid) => this.#world.processes.referenceOf(pid)));
    return references.filter((reference) => reference !== undefined);
  }

  /**
   * Returns the processes to freeze. The processes that supervise the container (its shim and monitors) are
   * excluded, so that a frozen container can be killed and its exit recorded.
   */
  async #containerProcesses(
    container: string,
    table: readonly ProcessRow[],
    namespaces: ReadonlyMap<number, string | undefined>,
  ): Promise<ProcessRow[]> {
    const directory = containerDirectory(this.#podsDirectory, container);
    const shim = await readRecordedProcess(this.#world, `${directory}/shim`);
    if (shim === undefined) return [];
    const init = await readRecordedProcess(this.#world, `${directory}/${monitorFiles.record}`);
    if (init === undefined) {
      const leaders = [shim.pid, ...(await listExecPids(this.#world, directory))];
      return processTreeOf(table, leaders).filter(({ pid }) => pid !== shim.pid);
    }
    // Commands of `kubectl exec` and daemons need not descend from the container's init process. A privileged
    // container may have entered the machine's namespaces, whose other processes must not be frozen.
    const initNamespace = namespaces.get(init.pid);
    const hasPrivateNamespace =
      initNamespace !== undefined &&
      initNamespace !== namespaces.get(shim.pid) &&
      initNamespace !== namespaces.get(1);
    const namespaceMembers = table.filter(
      ({ pid, parentPid }) =>
        hasPrivateNamespace && namespaces.get(pid) === initNamespace && parentPid !== shim.pid,
    );
    return processTreeOf(table, [init.pid, ...namespaceMembers.map(({ pid }) => pid)]);
  }
}

const keyOf = ({ pid, startToken }: ProcessReference) => `${pid} ${startToken}`;
