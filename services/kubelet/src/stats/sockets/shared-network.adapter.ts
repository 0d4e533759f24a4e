import { readdirSync, readlinkSync } from 'node:fs';
import { setImmediate } from 'node:timers/promises';
import type { KernelSocket } from '@kubelab/launcher/sockets';
import { codeOf } from '@kubelab/world/helpers';
import { readProcessTable } from '../../runtime/process/proc.adapter.js';
import { processTreeOf } from '../../runtime/process/stats.js';
import type { SharedNetworkPod } from '../../runtime/socket-sources.js';
import type { SocketLists } from './flow-tracker.js';

/**
 * Assigns the sockets of the node's network to the pods that share it, by the open files of their processes.
 * That search is expensive, so it runs only for a new listener, or a connection that lasts for two samples.
 */
export class SharedNetwork {
  /** The sandbox ID of each socket inode. */
  #sandboxByInode = new Map<number, string>();
  /** Pods with a process whose files the kubelet may not list. */
  #unreadablePodIds = new Set<string>();
  /**
   * The cookies (unique kernel ids) of the sockets that existed at the latest search, and at the previous
   * sample.
   */
  #searchedCookies = new Set<number>();
  #previousCookies = new Set<number>();

  /** Returns the sockets of each readable pod by its sandbox ID. */
  async groupByPod(
    nodeSockets: SocketLists,
    pods: readonly SharedNetworkPod[],
  ): Promise<Map<string, SocketLists>> {
    const sockets = [...nodeSockets.tcp, ...(nodeSockets.udp ?? [])].filter(({ inode }) => inode !== 0);
    const isNew = ({ cookie }: KernelSocket) => !this.#searchedCookies.has(cookie);
    const needsSearch =
      nodeSockets.tcp.some((socket) => socket.state === 'listening' && isNew(socket)) ||
      sockets.some((socket) => this.#previousCookies.has(socket.cookie) && isNew(socket));
    this.#previousCookies = new Set(sockets.map(({ cookie }) => cookie));
    if (needsSearch) await this.#findSocketOwners(pods);
    const socketsByPod = new Map<string, { tcp: KernelSocket[]; udp: KernelSocket[] | undefined }>();
    for (const { sandbox } of pods) {
      if (!this.#unreadablePodIds.has(sandbox.id))
        socketsByPod.set(sandbox.id, { tcp: [], udp: nodeSockets.udp && [] });
    }
    for (const protocol of ['tcp', 'udp'] as const) {
      for (const socket of nodeSockets[protocol] ?? [])
        socketsByPod.get(this.#sandboxByInode.get(socket.inode) ?? '')?.[protocol]?.push(socket);
    }
    return socketsByPod;
  }

  async #findSocketOwners(pods: readonly SharedNetworkPod[]): Promise<void> {
    const allProcesses = (await readProcessTable()) ?? [];
    this.#sandboxByInode = new Map();
    this.#unreadablePodIds = new Set();
    for (const { sandbox, leaders } of pods) {
      // A pod's leaders are the root processes from which all its other processes descend.
      const processes = processTreeOf(allProcesses, await leaders());
      try {
        // Skip zombie processes, recognized by an RSS of 0, because only root may list their files.
        const inodes = processes
          .filter(({ rssBytes }) => rssBytes > 0)
          .flatMap(({ pid }) => socketInodesOf(pid));
        for (const inode of inodes) this.#sandboxByInode.set(inode, sandbox.id);
      } catch (error) {
        if (codeOf(error) !== 'EACCES') throw error;
        this.#unreadablePodIds.add(sandbox.id);
      }
      await setImmediate();
    }
    this.#searchedCookies = this.#previousCookies;
  }
}

function socketInodesOf(pid: number): number[] {
  const descriptors = ignoreMissing(() => readdirSync(`/proc/${pid}/fd`)) ?? [];
  return descriptors.flatMap((descriptor) => {
    const target = ignoreMissing(() => readlinkSync(`/proc/${pid}/fd/${descriptor}`));
    return target?.startsWith('socket:[') ? Number.parseInt(target.slice('socket:['.length), 10) : [];
  });
}

function ignoreMissing<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (codeOf(error) === 'ENOENT' || codeOf(error) === 'ESRCH') return undefined;
    throw error;
  }
}
