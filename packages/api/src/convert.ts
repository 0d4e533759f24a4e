import { autoscalerFromV1, autoscalerToV1 } from './autoscaler-v1.js';
import type { ApiError, CustomKind, KindInfo, KubeObject } from './contract.js';
import type { JsonObject } from './json/json.js';
import { groupVersionOf } from './kinds.js';
import { apiError } from './status-errors.js';

/**
 * Converts objects of kinds with two versions. One version is stored, and the other is derived from it when
 * objects are read. Annotations keep fields that one version lacks, so that a client of that version can
 * send an object back without loss.
 */
interface Conversion {
  toStored(object: KubeObject): KubeObject;
  fromStored(object: KubeObject): KubeObject;
}

/** Converts an object to the version in which it is stored. */
export function toStored(kind: KindInfo, object: KubeObject): KubeObject {
  if (kind.custom !== undefined) return { ...object, apiVersion: kind.custom.storedApiVersion };
  return kind.storedAs === undefined ? object : conversionOf(kind).toStored(object);
}

/** Converts a stored object to the version of `kind`. */
export function fromStored(kind: KindInfo, object: KubeObject): KubeObject {
  if (kind.custom !== undefined) return customFromStored(kind, kind.custom, object);
  return kind.storedAs === undefined ? object : conversionOf(kind).fromStored(object);
}

/**
 * Converts a custom resource with the strategy None, which only changes the apiVersion. The object is first
 * pruned and defaulted with the schema of its stored version, then pruned with the schema of the requested
 * version. Throws ApiError 500 if the stored version was removed from the CRD and pruning would lose fields.
 */
function customFromStored(kind: KindInfo, custom: CustomKind, object: KubeObject): KubeObject {
  const converted: KubeObject = { ...object, apiVersion: groupVersionOf(kind), kind: kind.kind };
  const storedVersion =
    object.apiVersion === converted.apiVersion ? custom : custom.findVersion?.(object.apiVersion)?.custom;
  if (storedVersion === undefined && custom.prune(converted).length > 0)
    throw removedVersionError(object.apiVersion);
  storedVersion?.prune(converted);
  (storedVersion ?? custom).applyDefaults(converted);
  if (storedVersion !== custom) custom.prune(converted);
  return converted;
}

function removedVersionError(apiVersion: string): ApiError {
  return apiError('', `request to convert CR from an invalid group/version: ${apiVersion}`);
}

function conversionOf(kind: KindInfo): Conversion {
  const conversion = conversions[`${kind.group}/${kind.version} ${kind.kind}`];
  if (conversion === undefined)
    throw new Error(`no conversion of ${kind.group}/${kind.version} ${kind.kind}`);
  return conversion;
}

/**
 * The Event fields whose names differ. Column 0 is the name in core/v1, and column 1 is the name in
 * events.k8s.io/v1.
 */
const eventFields = [
  ['involvedObject', 'regarding'],
  ['message', 'note'],
  ['source', 'deprecatedSource'],
  ['firstTimestamp', 'deprecatedFirstTimestamp'],
  ['lastTimestamp', 'deprecatedLastTimestamp'],
  ['count', 'deprecatedCount'],
  ['reportingComponent', 'reportingController'],
] as const;

function renameEventFields(object: KubeObject, sourceColumn: 0 | 1, apiVersion: string): KubeObject {
  const newNames = new Map<string, string>(
    eventFields.map((pair) => [pair[sourceColumn], pair[sourceColumn === 0 ? 1 : 0]]),
  );
  const fields: JsonObject = {};
  for (const [name, value] of Object.entries(object)) fields[newNames.get(name) ?? name] = value;
  return { ...fields, apiVersion, kind: object.kind, metadata: object.metadata };
}

const eventConversion: Conversion = {
  fromStored: (object) => renameEventFields(object, 0, 'events.k8s.io/v1'),
  toStored: (object) => ({ involvedObject: {}, ...renameEventFields(object, 1, 'v1') }),
};

const conversions: Readonly<Record<string, Conversion>> = {
  'autoscaling/v1 HorizontalPodAutoscaler': { fromStored: autoscalerToV1, toStored: autoscalerFromV1 },
  'events.k8s.io/v1 Event': eventConversion,
};
