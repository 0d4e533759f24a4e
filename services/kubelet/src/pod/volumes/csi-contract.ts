import type { PersistentVolume, PersistentVolumeClaim, Pod, Volume } from '@kubelab/api';
import { ConfigError, type EnvSources } from '../sources/env.js';

/**
 * The pod manager's interface to CSI volumes (`csi/` implements it). setUp() and tearDown() are idempotent,
 * also across restarts of the kubelet. Pods are named by their key, `namespace/name`.
 */
export interface CsiVolumes {
  /**
   * Makes a volume ready for a pod, and returns its folder. Never waits for an attachment or a driver, but
   * rejects with VolumePending or ConfigError. It is called again every few seconds while the pod runs, and
   * then expands the volume if a resize is pending.
   */
  setUp(request: CsiRequest): Promise<string>;
  /**
   * Releases the volumes of all pods with this key, except for the pod `retainedUid`. Their containers must
   * have exited. Rejects if a driver fails; the volume then counts as in use.
   */
  tearDown(podKey: string, retainedUid?: string): Promise<void>;
  /**
   * Whether the folders of all the pod's CSI volumes still exist. A folder disappears when its disk is
   * detached. Returns undefined if the pod has no CSI volumes.
   */
  areIntact(uid: string): Promise<boolean | undefined>;
}

export interface CsiRequest {
  readonly pod: Pod;
  readonly volume: Volume;
  /** The PVC and its bound PersistentVolume. Undefined for an inline volume. */
  readonly binding?: { readonly claim: PersistentVolumeClaim; readonly volume: PersistentVolume };
  readonly requestToken: EnvSources['serviceAccountToken'];
  /** Whether containers may already use this folder. */
  readonly isInUse?: ((path: string) => Promise<boolean>) | undefined;
}

/** The volume is not ready yet. This is normal, so the pod gets no Event. */
export class VolumePending extends ConfigError {}
