import type { PersistentVolume, PersistentVolumeSpec, VolumeNodeAffinity } from '../../generated/types.js';
import { goDifference } from '../../go/difference.js';
import { toGoStruct } from '../../go/values.js';
import { deepClone, deepEqual } from '../../json/json.js';
import { inheritDropped } from '../../normalize/empty-collections.js';
import { betaLabels } from '../../values/beta-labels.js';
import type { Validator } from '../contract.js';
import type { FieldCursor } from '../cursor.js';
import { validateDnsLabel, validateDnsSubdomain, validateNoBacksteps } from '../formats.js';
import type { StringMap } from '../metadata.js';
import { checkDriverName } from '../names.js';
import { positiveAmount } from '../resources.js';
import { checkNodeSelector } from '../selectors.js';
import { checkAccessModes, checkStorageQuantity } from './claim.js';
import {
  checkIscsi,
  checkIscsiInterfaceName,
  createSourceUnionCheck,
  requireFields,
  type SourceChecks,
  sharedSourceChecks,
} from './sources.js';

const inlineMessageSuffix = 'in the context of inline volumes';

/**
 * The check for each PersistentVolume source. The order matches Kubernetes, because it decides which source
 * is reported as forbidden when a volume sets several.
 */
const sourceChecks: SourceChecks<PersistentVolumeSpec> = {
  hostPath: sharedSourceChecks.hostPath,
  gcePersistentDisk: sharedSourceChecks.gcePersistentDisk,
  awsElasticBlockStore: sharedSourceChecks.awsElasticBlockStore,
  glusterfs: (source) => {
    source.requireField('endpoints');
    source.requireField('path');
    const namespace = source.ifSet('endpointsNamespace');
    if (namespace?.text === '')
      namespace.invalid('if the endpointnamespace is set, it must be a valid namespace name');
    else namespace?.checkFormat(validateDnsLabel);
  },
  flocker: sharedSourceChecks.flocker,
  nfs: sharedSourceChecks.nfs,
  rbd: requireFields('monitors', 'image'),
  quobyte: sharedSourceChecks.quobyte,
  cephfs: requireFields('monitors'),
  iscsi: (source) => {
    checkIscsi(source, 'must be valid format');
    source.ifSet('secretRef')?.requireField('name');
  },
  cinder: (source) => {
    source.requireField('volumeID');
    source.ifSet('secretRef')?.check(requireFields('name', 'namespace'));
  },
  fc: sharedSourceChecks.fc,
  flexVolume: sharedSourceChecks.flexVolume,
  azureFile: (source) => {
    source.check(requireFields('secretName', 'shareName'));
    if (source.fields.secretNamespace === '') source.requireField('secretNamespace');
  },
  vsphereVolume: requireFields('volumePath'),
  photonPersistentDisk: requireFields('pdID'),
  portworxVolume: requireFields('volumeID'),
  azureDisk: sharedSourceChecks.azureDisk,
  scaleIO: requireFields('gateway', 'system', 'volumeName'),
  local: (source, spec) => {
    source.requireField('path')?.checkFormat(validateNoBacksteps);
    spec.requireField('nodeAffinity', 'Local volume requires node affinity');
  },
  storageos: (source) => {
    sharedSourceChecks.storageos(source);
    source.ifSet('secretRef')?.requireField('namespace');
  },
  csi: (source) => {
    checkDriverName(source.at('driver'));
    source.requireField('volumeHandle');
    for (const operation of ['controllerPublish', 'controllerExpand', 'nodePublish', 'nodeExpand'] as const) {
      const secret = source.ifSet(`${operation}SecretRef`);
      secret?.requireField('name')?.checkFormat(validateDnsSubdomain);
      secret?.requireField('namespace')?.checkFormat(validateDnsLabel);
    }
  },
};
const checkExactlyOneSource = createSourceUnionCheck(sourceChecks);

export const volumeValidator: Validator<PersistentVolume> = {
  requiresQualifiedFinalizers: true,
  check(volume, old) {
    const spec = volume.at('spec');
    spec.requireField('accessModes')?.check(checkAccessModes);
    checkCapacity(spec.at('capacity'));
    // Without arguments, `checkEnum` checks the value against the field's enum values.
    spec.ifSet('persistentVolumeReclaimPolicy')?.checkEnum();
    spec
      .ifSet('nodeAffinity')
      ?.requireField('required', 'must specify required node constraints')
      ?.check(checkNodeSelector);
    checkIscsiInterfaceName(
      spec.fields.iscsi,
      spec.at('iscsi').at('targetPortal').withErrorPath('spec.iscsi.targetportal'),
      volume.fields.metadata?.name,
    );
    checkSources(spec);
    if (
      /^\/+$/.test(spec.fields.hostPath?.path ?? '') &&
      spec.fields.persistentVolumeReclaimPolicy === 'Recycle'
    )
      spec.at('persistentVolumeReclaimPolicy').forbidden("may not be 'recycle' for a hostPath mount of '/'");
    spec.ifSet('storageClassName')?.checkFormat(validateDnsSubdomain);
    spec.ifSet('volumeMode')?.checkEnum();
    checkAttributesClass(spec);
    if (old !== undefined) checkVolumeChanges(spec, old.spec ?? {});
  },
};

function checkSources(spec: FieldCursor<PersistentVolumeSpec>): void {
  const sourceNames = Object.keys(sourceChecks);
  // Kubernetes accepts a flexVolume together with a source that it checks earlier.
  const hasEarlierSource = sourceNames
    .slice(0, sourceNames.indexOf('flexVolume'))
    .some((name) => name in spec.fields);
  const { flexVolume: _flexVolume, ...otherFields } = spec.fields;

  checkExactlyOneSource(hasEarlierSource ? spec.withValue(otherFields) : spec);
  if (hasEarlierSource) spec.ifSet('flexVolume')?.check(sharedSourceChecks.flexVolume);
}

function checkCapacity(capacity: FieldCursor<StringMap>): void {
  if (capacity.value === undefined) capacity.required();
  if (Object.keys(capacity.fields).join() !== 'storage') capacity.unsupported(['storage']);
  for (const [, amount] of capacity.entries()) {
    checkStorageQuantity(amount);
    amount.checkFormat(positiveAmount);
  }
}

function checkAttributesClass(spec: FieldCursor<PersistentVolumeSpec>): void {
  if (spec.fields.volumeAttributesClassName === undefined) return;
  spec
    .requireField('volumeAttributesClassName', 'an empty string is disallowed')
    ?.checkFormat(validateDnsSubdomain);
  spec.requireField('csi', 'has to be specified when using volumeAttributesClassName');
}

function checkVolumeChanges(spec: FieldCursor<PersistentVolumeSpec>, old: PersistentVolumeSpec): void {
  const newSpec = deepClone(spec.fields);
  // An update may add controllerExpandSecretRef, for volumes that were created before volume expansion
  // existed.
  if (old.csi?.controllerExpandSecretRef === undefined) delete newSpec.csi?.controllerExpandSecretRef;
  const sourceOf = (value: PersistentVolumeSpec) =>
    toGoStruct('io.k8s.api.core.v1.PersistentVolumeSpec', { ...value }, 'core.v1.PersistentVolumeSource');
  // A clone does not tell empty lists from absent ones. That is no change, but the error prints it.
  const oldSource = sourceOf(deepClone(old));
  const field = 'spec.persistentvolumesource';
  if (goDifference(oldSource, sourceOf(newSpec)) !== '') {
    const difference = goDifference(oldSource, sourceOf(inheritDropped(newSpec, spec.value)));
    spec.withErrorPath(field).forbidden(`${field} is immutable after creation\n${difference}`);
  }
  spec.at('volumeMode').withErrorPath('volumeMode').immutable(old.volumeMode);
  if (
    old.nodeAffinity !== undefined &&
    !deepEqual(newSpec.nodeAffinity, withStableLabels(old.nodeAffinity, newSpec.nodeAffinity))
  )
    spec
      .at('nodeAffinity')
      .withErrorPath('nodeAffinity')
      .immutable(old.nodeAffinity, 'field is immutable, except for updating from beta label to GA');
  if (old.volumeAttributesClassName !== undefined && newSpec.volumeAttributesClassName === undefined)
    spec.at('volumeAttributesClassName').forbidden('update from non-nil value to nil is forbidden');
}

/**
 * Returns `old` with each deprecated label key replaced by its stable key, where the new affinity makes that
 * change. An empty key is reported separately.
 */
function withStableLabels(
  old: VolumeNodeAffinity,
  newAffinity: VolumeNodeAffinity | undefined,
): VolumeNodeAffinity {
  const requirementsOf = (affinity?: VolumeNodeAffinity) =>
    affinity?.required?.nodeSelectorTerms.flatMap(({ matchExpressions = [] }) => matchExpressions) ?? [];
  const [copy, newRequirements] = [deepClone(old), requirementsOf(newAffinity)];
  for (const [at, requirement] of requirementsOf(copy).entries()) {
    const stableKey = betaLabels.get(requirement.key)?.stable ?? '';
    if (newRequirements[at]?.key === stableKey) requirement.key = stableKey;
  }
  return copy;
}

/** Checks the volume in a VolumeAttachment. */
export function checkInlineVolume(spec: FieldCursor<PersistentVolumeSpec>): void {
  const forbiddenMessage = `may not be specified ${inlineMessageSuffix}`;
  spec.ifSet('claimRef')?.forbidden(forbiddenMessage);
  spec.ifSet('capacity')?.forbidden(forbiddenMessage);
  spec.requireField('csi', `has to be specified ${inlineMessageSuffix}`);
  spec.requireField('accessModes')?.check(checkAccessModes);
  if (spec.fields.persistentVolumeReclaimPolicy !== 'Retain')
    spec.ifSet('persistentVolumeReclaimPolicy')?.forbidden(`may only be Retain ${inlineMessageSuffix}`);
  spec.ifSet('nodeAffinity')?.forbidden(forbiddenMessage);
  checkSources(spec);
  spec.ifSet('storageClassName')?.forbidden(forbiddenMessage);
  if (spec.fields.volumeMode !== 'Filesystem')
    spec
      .ifSet('volumeMode')
      ?.forbidden(`may not specify volumeMode other than Filesystem ${inlineMessageSuffix}`);
}
