import {
  deepEqual,
  type KubeObject,
  localProvisioner,
  type PersistentVolume,
  type PersistentVolumeClaim,
  type Pod,
  podKind,
  type StorageClass,
} from '@kubelab/api';
import { claimNamesOf } from '@kubelab/api/pod-claims';
import { type CallContext, confirmUnchanged, readLive } from '@kubelab/client';
import type { ControllerContext } from '../../controller.js';
import { persistentVolumeClaimKind, persistentVolumeKind, storageClassKind } from '../../kinds.js';
import { isActive } from '../../pods.js';
import { boundByControllerKey, setPhase } from './binder-volumes.js';
import {
  describeMismatch,
  findVolume,
  isDefaultClass,
  isReservedFor,
  provisionerAnnotation,
  selectedNodeAnnotation,
  storageClassNameOf,
} from './volume-match.js';
import { isInTreeProvisioner, migratedDrivers } from './volume-plugins.js';
import { provisionLocalVolume } from './volume-provisioner.js';

const bindCompletedAnnotation = 'pv.kubernetes.io/bind-completed';
const legacyProvisionerAnnotation = 'volume.beta.kubernetes.io/storage-provisioner';

type Claim = PersistentVolumeClaim;

/** Binds a PVC to a volume, or checks its existing binding. */
export function reconcileClaim(
  context: ControllerContext,
  claim: Claim,
  callContext: CallContext,
): Promise<void> {
  const binder = new ClaimBinder(context, claim, callContext);
  if (claim.metadata.annotations?.[bindCompletedAnnotation] !== undefined) return binder.checkBinding();
  return claim.spec?.volumeName ? binder.bindNamedVolume() : binder.bindAnyVolume();
}

function withAnnotations<T extends KubeObject>(
  object: T,
  newAnnotations: Readonly<Record<string, string>>,
): T {
  return {
    ...object,
    metadata: { ...object.metadata, annotations: { ...object.metadata.annotations, ...newAnnotations } },
  };
}

class ClaimBinder {
  readonly #context: ControllerContext;
  readonly #callContext: CallContext;
  /** The latest version of the claim, including this reconciliation's own writes. */
  #claim: Claim;

  constructor(context: ControllerContext, claim: Claim, callContext: CallContext) {
    this.#context = context;
    this.#claim = claim;
    this.#callContext = callContext;
  }

  async bindAnyVolume(): Promise<void> {
    const claim = this.#claim;
    if (claim.metadata.deletionTimestamp !== undefined) return;
    const className = storageClassNameOf(claim);
    const storageClass = this.#classes.get(className ?? '');
    const waitsForConsumer = storageClass?.volumeBindingMode === 'WaitForFirstConsumer';
    // With WaitForFirstConsumer, the scheduler chooses among the free volumes.
    const volume = findVolume(
      this.#volumes.list().filter((candidate) => !waitsForConsumer || isReservedFor(candidate, claim)),
      claim,
    );
    if (volume !== undefined) return this.#bind(volume);
    // A PVC without a class is assigned the default StorageClass retroactively (KEP-3333).
    const storageClassName = className === undefined ? this.#findDefaultClass() : undefined;
    if (storageClassName !== undefined)
      return this.#updateClaim({ ...claim, spec: { ...claim.spec, storageClassName } });
    if (waitsForConsumer && claim.metadata.annotations?.[selectedNodeAnnotation] === undefined)
      return this.#reportWaitForConsumer();
    if (storageClass !== undefined) return this.#provision(storageClass);
    if (className)
      this.#recordWarningEvent('ProvisioningFailed', `storageclass.storage.k8s.io "${className}" not found`);
    else
      this.#recordNormalEvent(
        'FailedBinding',
        'no persistent volumes available for this claim and no storage class is set',
      );
  }

  async bindNamedVolume(): Promise<void> {
    const name = this.#claim.spec?.volumeName ?? '';
    const volume = this.#volumes.get(name);
    if (volume === undefined) return;
    if (isReservedFor(volume, this.#claim)) return this.#bind(volume);
    if (volume.spec?.claimRef !== undefined)
      return this.#recordWarningEvent(
        'FailedBinding',
        `volume "${name}" already bound to a different claim.`,
      );
    const mismatch = describeMismatch(volume, this.#claim);
    if (mismatch === undefined) return this.#bind(volume);
    this.#recordWarningEvent('VolumeMismatch', `Cannot bind to requested volume "${name}": ${mismatch}`);
  }

  async checkBinding(): Promise<void> {
    const { spec, status } = this.#claim;
    const name = spec?.volumeName ?? '';
    const cachedVolume = this.#volumes.get(name);
    const isIntact = cachedVolume !== undefined && this.#mayBind(cachedVolume);
    // Ask the apiserver before a loss is reported, because the informer may be behind.
    const volume =
      isIntact || name === '' || status?.phase === 'Lost'
        ? cachedVolume
        : await readLive<PersistentVolume>(this.#context, persistentVolumeKind, { name }, this.#callContext);
    if (volume === undefined) {
      const lostItem = spec?.volumeName ? 'its PersistentVolume' : 'reference to PersistentVolume';
      return this.#markLost('ClaimLost', `Bound claim has lost ${lostItem}. Data on the volume is lost!`);
    }
    if (this.#mayBind(volume)) return this.#bind(volume);
    return this.#markLost(
      'ClaimMisbound',
      'Two claims are bound to the same volume, this one is bound incorrectly',
    );
  }

  /** isReservedFor() also accepts a claimRef without a uid: the informer may have the volume from before. */
  #mayBind(volume: PersistentVolume): boolean {
    const { claimRef } = volume.spec ?? {};
    return (
      claimRef === undefined ||
      claimRef.uid === this.#claim.metadata.uid ||
      isReservedFor(volume, this.#claim)
    );
  }

  /**
   * Writes the missing parts of a binding, first to the volume and then to the claim. An interrupted binding
   * can be completed later, because the PV's claimRef reserves it for this PVC.
   */
  async #bind(chosenVolume: PersistentVolume): Promise<void> {
    const volume = await setPhase(
      this.#context,
      await this.#reserve(chosenVolume),
      { phase: 'Bound' },
      this.#callContext,
    );
    const { metadata, spec } = this.#claim;
    if (metadata.annotations?.[bindCompletedAnnotation] === undefined) {
      const claim = spec?.volumeName
        ? this.#claim
        : withAnnotations(this.#claim, { [boundByControllerKey]: 'yes' });
      await this.#updateClaim({
        ...withAnnotations(claim, { [bindCompletedAnnotation]: 'yes' }),
        spec: { ...spec, volumeName: volume.metadata.name },
      });
    }
    const { accessModes = [], capacity = {}, volumeAttributesClassName: attributesClass } = volume.spec ?? {};
    const { status } = this.#claim;
    // Later changes of size and attributes are reported by the resizer or the kubelet.
    const initialStatus =
      status?.phase === 'Bound'
        ? {}
        : { capacity, ...(attributesClass ? { currentVolumeAttributesClassName: attributesClass } : {}) };
    await this.#setStatus({ ...status, ...initialStatus, phase: 'Bound', accessModes });
  }

  async #reserve(volume: PersistentVolume): Promise<PersistentVolume> {
    const { namespace = '', name, uid = '', resourceVersion = '' } = this.#claim.metadata;
    if (volume.spec?.claimRef?.uid === uid) return volume;
    // A volume that is bound to a deleted PVC would be reclaimed at once.
    await confirmUnchanged(this.#context, persistentVolumeClaimKind, this.#claim, this.#callContext);
    const claimRef = {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      namespace,
      name,
      uid,
      resourceVersion,
    };
    const annotatedVolume = volume.spec?.claimRef
      ? volume
      : withAnnotations(volume, { [boundByControllerKey]: 'yes' });
    return this.#context.client
      .for<PersistentVolume>(persistentVolumeKind)
      .update({ ...annotatedVolume, spec: { ...volume.spec, claimRef } }, this.#callContext);
  }

  async #provision(storageClass: StorageClass): Promise<void> {
    const provisioner = migratedDrivers.get(storageClass.provisioner) ?? storageClass.provisioner;
    if (isInTreeProvisioner(provisioner))
      return this.#recordWarningEvent('ProvisioningFailed', `no volume plugin matched name: ${provisioner}`);
    const { annotations = {} } = this.#claim.metadata;
    if (annotations[provisionerAnnotation] !== provisioner)
      await this.#updateClaim(
        withAnnotations(this.#claim, {
          [provisionerAnnotation]: provisioner,
          [legacyProvisionerAnnotation]: provisioner,
        }),
      );
    if (provisioner === localProvisioner)
      return provisionLocalVolume(
        this.#context,
        this.#claim,
        storageClass,
        annotations[selectedNodeAnnotation],
        this.#callContext,
      );
    const message =
      `Waiting for a volume to be created either by the external provisioner '${provisioner}' or manually ` +
      'by the system administrator. If volume creation is delayed, please verify that the provisioner is ' +
      'running and correctly registered.';
    this.#recordNormalEvent('ExternalProvisioning', message);
  }

  #reportWaitForConsumer(): void {
    const { namespace, name } = this.#claim.metadata;
    const pendingPodNames = this.#context
      .informer<Pod>(podKind)
      .inNamespace(namespace)
      .filter((pod) => !pod.spec?.nodeName && isActive(pod) && claimNamesOf(pod).includes(name))
      .map(({ metadata }) => metadata.name);
    if (pendingPodNames.length === 0)
      this.#recordNormalEvent(
        'WaitForFirstConsumer',
        'waiting for first consumer to be created before binding',
      );
    else
      this.#recordNormalEvent(
        'WaitForPodScheduled',
        `waiting for ${pendingPodNames.length === 1 ? 'pod' : 'pods'} ${pendingPodNames.join(',')} to be scheduled`,
      );
  }

  /** Returns the newest default StorageClass. Ties are broken by name. */
  #findDefaultClass(): string | undefined {
    const defaultClasses = this.#classes
      .list()
      .filter(isDefaultClass)
      .map(({ metadata }) => metadata);
    defaultClasses.sort(
      (a, b) =>
        Date.parse(b.creationTimestamp ?? '') - Date.parse(a.creationTimestamp ?? '') ||
        (a.name < b.name ? -1 : 1),
    );
    return defaultClasses[0]?.name;
  }

  async #markLost(reason: string, message: string): Promise<void> {
    const { phase, accessModes, capacity, currentVolumeAttributesClassName, ...otherFields } =
      this.#claim.status ?? {};
    if (phase === 'Lost') return;
    await this.#setStatus({ ...otherFields, phase: 'Lost' });
    this.#recordWarningEvent(reason, message);
  }

  async #updateClaim(claim: Claim): Promise<void> {
    this.#claim = await this.#context.client
      .for<Claim>(persistentVolumeClaimKind)
      .update(claim, this.#callContext);
  }

  async #setStatus(status: NonNullable<Claim['status']>): Promise<void> {
    if (deepEqual(status, this.#claim.status)) return;
    await this.#context.client
      .for<Claim>(persistentVolumeClaimKind)
      .updateStatus({ ...this.#claim, status }, this.#callContext);
  }

  #recordNormalEvent(reason: string, message: string): void {
    this.#context.events.record(this.#claim, { type: 'Normal', reason, message });
  }

  #recordWarningEvent(reason: string, message: string): void {
    this.#context.events.record(this.#claim, { type: 'Warning', reason, message });
  }

  get #volumes() {
    return this.#context.informer<PersistentVolume>(persistentVolumeKind);
  }

  get #classes() {
    return this.#context.informer<StorageClass>(storageClassKind);
  }
}
