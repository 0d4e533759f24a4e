import { type PersistentVolume, timestamp } from '@kubelab/api';
import type { Strategy } from '../strategy.js';

/**
 * Sets `lastPhaseTransitionTime` when a PersistentVolume's phase changes, unless the client gives a new time
 * (KEP-3762).
 */
export const volumeStrategy: Strategy = {
  prepareCreate: (object) => {
    object.status = { phase: 'Pending', lastPhaseTransitionTime: object.metadata.creationTimestamp };
  },
  applyStatusDefaults: (volume: PersistentVolume) => {
    volume.status = { ...volume.status, phase: volume.status?.phase || 'Pending' };
  },
  prepareUpdate: ({ status }: PersistentVolume, old: PersistentVolume, subresource, nowMs) => {
    if (subresource !== 'status' || status === undefined) return;
    const oldTime = old.status?.lastPhaseTransitionTime;
    if ((status.lastPhaseTransitionTime ?? oldTime) !== oldTime) return;
    const time = status.phase === old.status?.phase ? oldTime : timestamp(nowMs);
    if (time !== undefined) status.lastPhaseTransitionTime = time;
  },
};
