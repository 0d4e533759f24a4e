import type {
  PersistentVolumeClaim,
  PersistentVolumeClaimSpec,
  TypedObjectReference,
} from '../../generated/types.js';
import { goDifference } from '../../go/difference.js';
import { deepClone, deepEqual } from '../../json/json.js';
import { inheritDropped } from '../../normalize/empty-collections.js';
import { compareQuantities, quantityValue } from '../../values/quantity.js';
import type { Validator } from '../contract.js';
import type { FieldCursor } from '../cursor.js';
import { validateDnsLabel, validateDnsSubdomain, validateQualifiedName } from '../formats.js';
import { isNativeResource, positiveAmount } from '../resources.js';
import { checkSelector } from '../selectors.js';

export const classAnnotation = 'volume.beta.kubernetes.io/storage-class';
const resizeStates = [
  'ControllerResizeInProgress',
  'ControllerResizeInfeasible',
  'NodeResizeInProgress',
  'NodeResizeInfeasible',
  'NodeResizePending',
];

export const pvcValidator: Validator<PersistentVolumeClaim> = {
  requiresQualifiedFinalizers: true,
  check(claim, old) {
    checkClaimSpec(claim.at('spec'));
    if (old !== undefined) checkClaimChanges(claim, old);
  },
  checkStatus(claim) {
    const status = claim.at('status');
    for (const [, amount] of status.at('capacity').entries()) checkStorageQuantity(amount);
    const states = status.at('allocatedResourceStatuses');
    for (const [name, state] of states.entries()) {
      checkResourceName(name.withErrorPath(states));
      if (!resizeStates.includes(state.text)) name.withErrorPath(states).unsupported(resizeStates);
    }
    const amounts = status.at('allocatedResources');
    for (const [name, amount] of amounts.entries())
      if (checkResourceName(name.withErrorPath(amounts))) checkStorageQuantity(amount);
  },
};

function checkResourceName(name: FieldCursor<string>): boolean {
  return (
    name.checkFormat(validateQualifiedName) && (!isNativeResource(name.text) || name.checkEnum(['storage']))
  );
}

export function checkStorageQuantity(amount: FieldCursor<string>): void {
  if (amount.text.startsWith('-'))
    amount.invalid('must be a valid resource quantity', Math.floor(quantityValue(amount.text)));
}

export function checkAccessModes(list: FieldCursor<string[]>): void {
  // Without arguments, `checkEnum` checks the value against the field's enum values.
  const modes = new Set(
    list
      .items()
      .filter((mode) => mode.withErrorPath(list).checkEnum())
      .map(({ text }) => text),
  );
  if (modes.has('ReadWriteOncePod') && modes.size > 1)
    list.forbidden('may not use ReadWriteOncePod with other access modes');
}

export function checkClaimSpec(spec: FieldCursor<PersistentVolumeClaimSpec>): void {
  const { storageClassName, volumeAttributesClassName, dataSource, dataSourceRef } = spec.fields;
  spec.requireField('accessModes', 'at least 1 access mode is required');
  checkSelector(spec.at('selector'));
  checkAccessModes(spec.at('accessModes'));
  spec
    .at('resources')
    .at('requests')
    .withErrorPath(spec, '.resources')
    .requireField('storage')
    ?.checkFormat(positiveAmount);
  if (storageClassName) spec.at('storageClassName').checkFormat(validateDnsSubdomain);
  spec.ifSet('volumeMode')?.checkEnum();
  spec.ifSet('dataSource')?.check(checkDataSource);
  spec.ifSet('dataSourceRef')?.check(checkDataSource);
  // Kubernetes passes a field path as the invalid value here, and it prints as an empty struct.
  if (dataSource && dataSourceRef?.namespace)
    spec.invalid('may not be specified when dataSourceRef.namespace is specified', {});
  else if (dataSource && dataSourceRef && !deepEqual(dataSource, { ...dataSourceRef, namespace: undefined }))
    spec.invalid('must match dataSourceRef', {});
  if (volumeAttributesClassName) spec.at('volumeAttributesClassName').checkFormat(validateDnsSubdomain);
}

function checkDataSource(source: FieldCursor<TypedObjectReference>): void {
  const { apiGroup, kind = '', namespace } = source.fields;
  source.requireField('name');
  source.requireField('kind');
  if (apiGroup) source.at('apiGroup').checkFormat(validateDnsSubdomain);
  else if (kind !== 'PersistentVolumeClaim')
    source.invalid("must be 'PersistentVolumeClaim' when referencing the default apiGroup", kind);
  if (namespace) source.at('namespace').checkFormat(validateDnsLabel);
}

/**
 * An update may set a PVC's volumeName and storageClassName if they were unset, and may expand a bound PVC.
 */
function checkClaimChanges(claim: FieldCursor<PersistentVolumeClaim>, old: PersistentVolumeClaim): void {
  const spec = claim.at('spec');
  // The code below makes these copies agree in every field that may change, so any remaining difference is
  // forbidden.
  const [newSpec, oldSpec] = [deepClone(spec.fields), { ...old.spec }];
  oldSpec.volumeName ??= newSpec.volumeName;
  const annotation = claim.at('metadata').at('annotations').at(classAnnotation);
  const oldAnnotation = old.metadata.annotations?.[classAnnotation];
  const maySetStorageClass =
    oldSpec.storageClassName === undefined &&
    newSpec.storageClassName === (oldAnnotation ?? newSpec.storageClassName);
  if (maySetStorageClass) oldSpec.storageClassName = newSpec.storageClassName;
  if (!maySetStorageClass || annotation.value !== undefined)
    annotation
      .withValue(annotation.text)
      .withErrorPath(`metadata.annotations.${classAnnotation}`)
      .immutable(oldAnnotation ?? '');
  const [size = '0', oldSize = '0'] = [newSpec, oldSpec].map(({ resources }) => resources?.requests?.storage);
  const isBound = old.status?.phase === 'Bound';
  if (isBound) newSpec.volumeAttributesClassName = oldSpec.volumeAttributesClassName;
  if (newSpec.resources?.requests !== undefined && (isBound || compareQuantities(size, oldSize) === 0))
    newSpec.resources.requests.storage = oldSize;
  if (!deepEqual(newSpec, oldSpec)) {
    inheritDropped(newSpec, spec.value);
    const message =
      'spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims';
    spec.forbidden(
      `${message}\n${goDifference(spec.withValue(oldSpec).printedValue, spec.withValue(newSpec).printedValue)}`,
    );
  }
  if (
    compareQuantities(size, oldSize) < 0 &&
    compareQuantities(size, old.status?.capacity?.storage ?? '0') <= 0
  )
    spec
      .withErrorPath('spec.resources.requests.storage')
      .forbidden('field can not be less than status.capacity');
  spec.at('volumeMode').withErrorPath('volumeMode').immutable(oldSpec.volumeMode);
  const attributesClass = spec.at('volumeAttributesClassName');
  if (
    old.status?.currentVolumeAttributesClassName !== undefined &&
    oldSpec.volumeAttributesClassName &&
    !attributesClass.value
  )
    attributesClass.forbidden(
      `update to ${attributesClass.value === undefined ? 'nil' : 'empty string'} is forbidden when status.currentVolumeAttributesClassName is not nil`,
    );
}
