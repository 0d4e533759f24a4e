import {
  compileNodeTerms,
  type Node,
  nodeKind,
  type PersistentVolume,
  type PersistentVolumeClaim,
  type Pod,
} from '@kubelab/api';
import type { Client, Informer } from '@kubelab/client';
import type { ContainerRuntime, PodSandbox } from '../../runtime/cri.js';
import { ConfigError, type EnvSources } from '../sources/env.js';
import { withUsedVolumes } from '../spec.js';

export interface VolumeAccessDependencies {
  readonly client: Client;
  readonly runtime: Pick<ContainerRuntime, 'ListPodSandbox' | 'ListContainers'>;
  readonly pods: Pick<Informer<Pod>, 'get'>;
  /** If undefined, node affinity is not checked. */
  readonly nodeName?: string | undefined;
}

/**
 * Enforces a PersistentVolume's node affinity and the access mode ReadWriteOncePod, like Kubernetes' kubelet.
 * The scheduler checks both, but it sees neither a pod with `nodeName` nor a force-deleted pod that still
 * runs. Also refuses a PVC that is being deleted, or whose volume belongs to another PVC by now. A pod that
 * already has containers keeps its volumes.
 */
export class VolumeAccess {
  readonly #dependencies: VolumeAccessDependencies;
  /** The UID of the last pod that was given each ReadWriteOncePod volume, by the volume's name. */
  readonly #holders = new Map<string, string>();
  #lastAcquisition: Promise<unknown> = Promise.resolve();

  constructor(dependencies: VolumeAccessDependencies) {
    this.#dependencies = dependencies;
  }

  /** Returns sources whose `persistentVolume` rejects with ConfigError if the pod must not mount it. */
  guard(sources: EnvSources, sandbox: PodSandbox): EnvSources {
    const claimsByVolume = new Map<string | undefined, PersistentVolumeClaim | undefined>();
    const claim = async (name: string) => {
      const foundClaim = await sources.claim(name);
      claimsByVolume.set(foundClaim?.spec?.volumeName, foundClaim);
      return foundClaim;
    };
    const persistentVolume = async (name: string) => {
      const volume = await sources.persistentVolume(name);
      if (volume !== undefined) await this.#admit(volume, claimsByVolume.get(name), sandbox);
      return volume;
    };
    return { ...sources, claim, persistentVolume };
  }

  async #admit(
    volume: PersistentVolume,
    claim: PersistentVolumeClaim | undefined,
    sandbox: PodSandbox,
  ): Promise<void> {
    const { nodeAffinity, accessModes = [] } = volume.spec ?? {};
    const isExclusive = accessModes.includes('ReadWriteOncePod');
    const claimProblem = claim && findClaimProblem(claim, volume);
    if (nodeAffinity === undefined && !isExclusive && claimProblem === undefined) return;
    if ((await this.#dependencies.runtime.ListContainers(sandbox.id)).length > 0) return;
    if (claimProblem !== undefined)
      throw new ConfigError(
        `error processing PVC ${sandbox.namespace}/${claim?.metadata.name}: ${claimProblem}`,
      );
    await this.#checkNodeAffinity(volume);
    if (!isExclusive) return;
    // One at a time, so that two pods that start together cannot both find the volume unused.
    const acquisition = this.#lastAcquisition.then(() => this.#acquire(volume, sandbox));
    this.#lastAcquisition = acquisition.catch(() => undefined);
    await acquisition;
  }

  async #checkNodeAffinity(volume: PersistentVolume): Promise<void> {
    const { client, nodeName } = this.#dependencies;
    const terms = volume.spec?.nodeAffinity?.required?.nodeSelectorTerms;
    if (terms === undefined || nodeName === undefined) return;
    if (!compileNodeTerms(terms)(await client.for<Node>(nodeKind).get(undefined, nodeName)))
      throw new ConfigError(
        `MountVolume.NodeAffinity check failed for volume "${volume.metadata.name}" : no matching NodeSelectorTerms`,
      );
  }

  async #acquire(volume: PersistentVolume, { uid, namespace }: PodSandbox): Promise<void> {
    const sandboxes = await this.#dependencies.runtime.ListPodSandbox();
    for (const [name, holder] of this.#holders)
      if (!sandboxes.some((other) => other.uid === holder)) this.#holders.delete(name);
    for (const other of sandboxes)
      if (other.uid !== uid && other.namespace === namespace && (await this.#mayUse(other, volume)))
        throw new ConfigError(
          `MountVolume.SetUp failed for volume "${volume.metadata.name}" : volume uses the ReadWriteOncePod access mode and is already in use by another pod`,
        );
    this.#holders.set(volume.metadata.name, uid);
  }

  /** A restarted kubelet does not know the holders, so a pod with containers and the same PVC counts too. */
  async #mayUse(sandbox: PodSandbox, { metadata, spec }: PersistentVolume): Promise<boolean> {
    const { pods, runtime } = this.#dependencies;
    const isHolder = this.#holders.get(metadata.name) === sandbox.uid;
    const pod = pods.get(`${sandbox.namespace}/${sandbox.name}`);
    // The volumes of a force-deleted pod are unknown. Its containers are being killed.
    const isDeleted = pod?.metadata.uid !== sandbox.uid;
    if (!isHolder && !isDeleted && !hasClaim(withUsedVolumes(pod), spec?.claimRef?.name)) return false;
    const containers = await runtime.ListContainers(sandbox.id);
    if (containers.some(({ state }) => state === 'CONTAINER_RUNNING')) return true;
    const isFinished = isDeleted || ['Succeeded', 'Failed'].includes(pod.status?.phase ?? '');
    return !isFinished && (isHolder || containers.length > 0);
  }
}

function findClaimProblem({ metadata }: PersistentVolumeClaim, volume: PersistentVolume): string | undefined {
  if (metadata.deletionTimestamp !== undefined) return 'PVC is being deleted';
  const boundUid = volume.spec?.claimRef?.uid;
  if (!boundUid || boundUid === metadata.uid) return undefined;
  return `the claimRef of PV ${volume.metadata.name} has the UID ${boundUid}, not the PVC's UID ${metadata.uid}`;
}

function hasClaim({ metadata, spec }: Pod, claimName: string | undefined): boolean {
  return (spec?.volumes ?? []).some(({ name, persistentVolumeClaim, ephemeral }) =>
    ephemeral === undefined
      ? persistentVolumeClaim !== undefined && persistentVolumeClaim.claimName === claimName
      : `${metadata.name}-${name}` === claimName,
  );
}
