// Converts the container and pod statistics of a CRI runtime to the kubelet's types.

import { RuntimeError } from '../cri.js';
import type { ContainerStats, PodSandboxStats } from '../cri-stats.js';
import { DeadlineExceededError } from './errors.js';
import type { RemotePodStats, RemoteStats } from './messages.js';

/** Maps the kubelet's id of each container or sandbox to the CRI runtime's id. */
type RemoteIds = Iterable<readonly [id: string, { readonly remoteId: string }]>;

/** Pairs the runtime's records with the kubelet's ids, and drops records that have no kubelet id. */
function pairWithKubeletIds<T extends { readonly attributes?: { readonly id: string } | undefined }>(
  records: readonly T[],
  remoteIds: RemoteIds,
): (readonly [id: string, record: T])[] {
  const kubeletIdsByRemoteId = new Map([...remoteIds].map(([id, { remoteId }]) => [remoteId, id]));
  return records.flatMap((record) => {
    const id = kubeletIdsByRemoteId.get(record.attributes?.id ?? '');
    return id === undefined ? [] : [[id, record] as const];
  });
}

export function toContainerStats(records: readonly RemoteStats[], remoteIds: RemoteIds): ContainerStats[] {
  return pairWithKubeletIds(records, remoteIds).map(([id, { cpu, memory, writableLayer }]) => {
    const [podSandboxId = '', name = ''] = id.split('_');
    return {
      id,
      podSandboxId,
      name,
      processes: 0,
      cpuNanoSeconds: cpu?.usageCoreNanoSeconds?.value ?? 0,
      memoryBytes: memory?.workingSetBytes?.value ?? 0,
      details: {
        usageBytes: memory?.usageBytes?.value,
        rssBytes: memory?.rssBytes?.value,
        pageFaults: memory?.pageFaults?.value,
        majorPageFaults: memory?.majorPageFaults?.value,
        writableLayerBytes: writableLayer?.usedBytes?.value,
      },
    };
  });
}

export function toSandboxStats(records: readonly RemotePodStats[], remoteIds: RemoteIds): PodSandboxStats[] {
  return pairWithKubeletIds(records, remoteIds).flatMap(([podSandboxId, { linux }]) => {
    const usage = linux?.network?.defaultInterface;
    if (usage === undefined) return [];
    const received = { bytes: usage.rxBytes?.value ?? 0, errors: usage.rxErrors?.value ?? 0 };
    const sent = { bytes: usage.txBytes?.value ?? 0, errors: usage.txErrors?.value ?? 0 };
    return [{ podSandboxId, interfaces: [{ name: usage.name, received, sent }] }];
  });
}

/**
 * containerd fails the whole list if it cannot measure a single pod, for example one that is terminating. In
 * that case, this function requests each pod's statistics separately. Rejects with the list's error if none
 * can be measured.
 */
export async function listPodStats(
  requestStats: (uid?: string) => Promise<readonly RemotePodStats[]>,
  uids: readonly string[],
): Promise<readonly RemotePodStats[]> {
  try {
    return await requestStats();
  } catch (error) {
    if (!(error instanceof RuntimeError) || error instanceof DeadlineExceededError) throw error;
    const results = await Promise.allSettled(uids.map((uid) => requestStats(uid)));
    const records = results.flatMap((result) => (result.status === 'fulfilled' ? result.value : []));
    if (records.length === 0) throw error;
    return records;
  }
}
