// Validates the kinds of storage.k8s.io. A Cursor (../cursor.ts) is a value with its field path, and its
// methods report errors at that path. `old` is the stored object in an update, and undefined in a create.

import { hasFeature } from '../../features.js';
import type {
  CSIDriver,
  CSINode,
  CSIStorageCapacity,
  StorageClass,
  TopologySelectorTerm,
  VolumeAttachment,
  VolumeAttributesClass,
} from '../../generated/types.js';
import { deepEqual } from '../../json/json.js';
import { inheritDropped } from '../../normalize/empty-collections.js';
import type { Validator } from '../contract.js';
import { type FieldCursor, wasSeenBefore } from '../cursor.js';
import { validateDnsSubdomain, validateQualifiedName } from '../formats.js';
import { bytesOfEntries, type StringMap } from '../metadata.js';
import { checkDriverName } from '../names.js';
import { checkTokenLifetime } from '../pod/volumes.js';
import { nonNegativeAmount } from '../resources.js';
import { checkSelector } from '../selectors.js';
import { checkInlineVolume } from './volume.js';

const parametersBytesMax = 256 * 1024;
const parametersMax = 512;

export const storageClassValidator: Validator<StorageClass> = {
  requiresQualifiedFinalizers: true,
  check(storageClass, old) {
    storageClass.requireField('provisioner')?.check(checkProvisioner);
    checkParameters(storageClass.at('parameters'));
    // Without arguments, `checkEnum` checks the value against the field's enum values.
    if (storageClass.fields.reclaimPolicy) storageClass.at('reclaimPolicy').checkEnum();
    storageClass.at('volumeBindingMode').checkEnum();
    checkTopologies(storageClass.at('allowedTopologies'));
    if (old === undefined) return;
    forbidChanges(storageClass, old, ['parameters', 'provisioner', 'reclaimPolicy']);
    storageClass.at('volumeBindingMode').immutable(old.volumeBindingMode);
  },
};

export const attributesClassValidator: Validator<VolumeAttributesClass> = {
  requiresQualifiedFinalizers: true,
  check(attributesClass, old) {
    attributesClass.requireField('driverName')?.check(checkProvisioner);
    attributesClass
      .requireField('parameters', 'must contain at least one key/value pair')
      ?.check(checkParameters);
    if (old !== undefined) forbidChanges(attributesClass, old, ['driverName', 'parameters']);
  },
};

function forbidChanges<T>(object: FieldCursor<T>, old: T, fieldNames: readonly (keyof T & string)[]): void {
  for (const name of fieldNames)
    if (!deepEqual(object.fields[name], old[name]))
      object.at(name).forbidden(`updates to ${name} are forbidden.`);
}

/** A provisioner name must be a qualified name, ignoring case. */
function checkProvisioner(name: FieldCursor<string>): void {
  name.withValue(name.text.toLowerCase()).checkFormat(validateQualifiedName);
}

function checkParameters(parameters: FieldCursor<StringMap>): void {
  const keys = Object.keys(parameters.fields);
  // This limits the number of parameters. It uses maxBytes() to report the error as "Too long".
  if (!parameters.maxBytes(parametersMax, keys.length)) return;
  if (keys.includes('')) parameters.invalid('field can not be empty.', '');
  parameters.maxBytes(parametersBytesMax, bytesOfEntries(parameters.value));
}

/** Rejects empty and duplicate terms, and duplicate keys or values within a term. */
function checkTopologies(terms: FieldCursor<TopologySelectorTerm[]>): void {
  const seenTerms = new Set<string>();
  for (const term of terms.items()) {
    const [expressions, seenKeys] = [term.at('matchLabelExpressions'), new Set()];
    for (const expression of expressions.items()) {
      const seenValues = new Set();
      for (const value of expression.requireField('values')?.items() ?? []) value.checkUnique(seenValues);
      expression.at('key').checkFormat(validateQualifiedName);
      expression.at('key').checkUnique(seenKeys);
    }
    // Terms that differ only in the order of their keys or values are duplicates.
    const sortedExpressions = (expressions.value ?? [])
      .map(({ key, values }) => JSON.stringify([key, [...values].sort()]))
      .sort();
    if (wasSeenBefore(seenTerms, sortedExpressions.join()) || sortedExpressions.length === 0)
      expressions.duplicate('');
  }
}

export const driverValidator: Validator<CSIDriver> = {
  requiresQualifiedFinalizers: true,
  check(driver, old) {
    const spec = driver.at('spec');
    spec.ifSet('fsGroupPolicy')?.checkEnum();
    spec
      .ifSet('nodeAllocatableUpdatePeriodSeconds')
      ?.atLeast(10, 'must be greater than or equal to 10 seconds');
    const seenAudiences = new Set();
    for (const request of spec.itemsAt('tokenRequests'))
      if (request.at('audience').checkUnique(seenAudiences))
        request.ifSet('expirationSeconds')?.check(checkTokenLifetime);
    const modes = spec.at('volumeLifecycleModes');
    for (const mode of modes.items()) mode.withErrorPath(modes).checkEnum(['Persistent', 'Ephemeral']);
    if (old === undefined) return;
    // Kubernetes misspells the field name in this error.
    spec.at('attachRequired').withErrorPath('spec.attachedRequired').immutable(old.spec.attachRequired);
    modes.immutable(old.spec.volumeLifecycleModes);
  },
};

export const csiNodeValidator: Validator<CSINode> = {
  requiresQualifiedFinalizers: true,
  check(node, old) {
    const [drivers, seenNames] = [node.at('spec').at('drivers'), new Set()];
    for (const driver of drivers.items()) {
      checkDriverName(driver.at('name'));
      if ((driver.requireField('nodeID')?.text ?? '').length > 256)
        driver.at('nodeID').invalid('must be 256 characters or less');
      driver.at('allocatable').nonNegative('count');
      driver.at('name').checkUnique(seenNames);
      const seenKeys = new Set();
      for (const key of driver.itemsAt('topologyKeys').map((item) => item.withErrorPath(driver))) {
        if (key.text === '') key.required();
        key.checkUnique(seenKeys);
        key.checkFormat(validateQualifiedName);
      }
    }
    // An existing driver entry is immutable, except for `allocatable` if the feature is enabled.
    // `clearedFields` clears that field on both sides of the comparison. A new entry is compared with itself,
    // so it passes.
    const oldDrivers = new Map(old?.spec.drivers.map((driver) => [driver.name, driver]));
    const clearedFields = hasFeature(node, 'MutableCSINodeAllocatableCount')
      ? { allocatable: undefined }
      : {};
    for (const driver of drivers.items()) {
      const immutableFields = inheritDropped({ ...driver.value, ...clearedFields }, driver.value);
      const immutablePart = driver.withValue(immutableFields).withErrorPath(drivers);
      immutablePart.immutable({
        ...(oldDrivers.get(driver.at('name').text) ?? driver.value),
        ...clearedFields,
      });
    }
  },
};

export const capacityValidator: Validator<CSIStorageCapacity> = {
  requiresQualifiedFinalizers: true,
  check(capacity, old) {
    checkSelector(capacity.at('nodeTopology'));
    capacity.at('storageClassName').checkFormat(validateDnsSubdomain);
    capacity.ifSet('capacity')?.checkFormat(nonNegativeAmount);
    if (old === undefined) return;
    capacity.at('nodeTopology').immutable(old.nodeTopology);
    capacity.at('storageClassName').immutable(old.storageClassName);
  },
};

export const attachmentValidator: Validator<VolumeAttachment> = {
  requiresQualifiedFinalizers: true,
  check(attachment, old) {
    const spec = attachment.at('spec');
    const source = spec.at('source');
    const [name, inlineSpec] = [source.ifSet('persistentVolumeName'), source.ifSet('inlineVolumeSpec')];
    const message = 'must specify exactly one of inlineVolumeSpec and persistentVolumeName';
    spec.requireField('attacher');
    if (name && inlineSpec) source.forbidden(message);
    else if (inlineSpec) checkInlineVolume(inlineSpec);
    else if (name) source.requireField('persistentVolumeName', 'must specify non empty persistentVolumeName');
    else source.required(message);
    spec.at('nodeName').checkFormat(validateDnsSubdomain);
    if (old !== undefined) spec.immutable(old.spec);
    else {
      checkDriverName(spec.at('attacher'));
      name?.checkFormat(validateDnsSubdomain);
    }
  },
  checkStatus(attachment) {
    const status = attachment.at('status');
    status
      .at('attachmentMetadata')
      .maxBytes(parametersBytesMax, bytesOfEntries(status.fields.attachmentMetadata));
    for (const error of [status.at('attachError'), status.at('detachError')])
      error.at('message').maxBytes(1024);
  },
};
