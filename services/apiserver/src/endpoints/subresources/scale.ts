import {
  applyIntent,
  deepClone,
  fieldErrors,
  getField,
  isObject,
  type JsonObject,
  type KindInfo,
  type KubeObject,
  labelSelectorText,
  managedFieldsFromScale,
  managedFieldsOfScale,
  type Scale,
  scaleKind,
  setField,
  statusErrors,
  trackUpdate,
} from '@kubelab/api';
import type { ScalePaths } from '../../crd/scale-paths.js';
import { applyPlainPatch, decodePatched } from '../../objects/patches.js';
import { checkNameMatchesUrl, checkPreconditions } from '../../objects/preconditions.js';
import { scaleColumns } from '../../printers/scale-columns.js';
import { tableWithColumns } from '../../printers/table.js';
import type { ApiReply } from '../../request/contract.js';
import { decodeBody, readPatch } from '../bodies.js';
import { includeObjectOf, reply } from '../negotiate.js';
import type { ObjectCall } from '../objects.js';

/**
 * Stands in for a missing replicas field while a patch is applied, because a Scale cannot distinguish a
 * missing field from 0.
 */
const missingReplicasMarker = -(2 ** 31);

const builtInPaths: ScalePaths = {
  spec: ['spec', 'replicas'],
  status: ['status', 'replicas'],
  selector: ['spec', 'selector'],
};

/** Returns the /scale field paths that a CRD defines for this kind and version. */
type CustomPaths = (kind: KindInfo) => ScalePaths | undefined;

/** GET, PUT and PATCH of /scale. */
export async function serveScale(request: ObjectCall, getCustomPaths: CustomPaths): Promise<ApiReply> {
  const paths = getCustomPaths(request.kind) ?? builtInPaths;
  const { call, apiObjects, form, world } = request;
  const isRead = call.method === 'GET' || call.method === 'HEAD';
  const object = await (isRead ? apiObjects.get(request) : writeScale(request, paths, getCustomPaths));
  if (typeof getAt(object, paths.spec) !== 'number')
    throw statusErrors.internal(`the spec replicas field ".${paths.spec.join('.')}" does not exist`);
  const scaleObject = scaleOf(object, paths);
  if (form.representation !== 'table') return reply(call, 200, scaleObject, form);
  const metadata = { resourceVersion: scaleObject.metadata.resourceVersion ?? '' };
  const options = {
    nowMs: world.clock.nowMs(),
    includeObject: includeObjectOf(call),
    metadata,
    version: form.version,
  };
  return reply(call, 200, tableWithColumns(scaleColumns, [scaleObject], options), form);
}

function writeScale(
  request: ObjectCall,
  paths: ScalePaths,
  getCustomPaths: CustomPaths,
): Promise<KubeObject> {
  const { apiObjects, scope, kind } = request;
  const replicasPathFor = (apiVersion = '') =>
    (getCustomPaths(kind.custom?.findVersion?.(apiVersion) ?? kind) ?? paths).spec;
  const applyScale = async (object: KubeObject) => {
    const old = scaleOf(object, paths);
    old.metadata.managedFields = managedFieldsOfScale(object, replicasPathFor);
    if (getAt(object, paths.spec) === undefined) old.spec = { replicas: missingReplicasMarker };
    const newScale = requestedScale(request, old);
    if (
      old.spec?.replicas === missingReplicasMarker &&
      getAt(newScale, builtInPaths.spec) === missingReplicasMarker
    )
      throw statusErrors.badRequest(`the spec replicas field ".${paths.spec.join('.')}" cannot be empty`);
    checkNameMatchesUrl(request, newScale);
    checkPreconditions(request, object, newScale.metadata);
    const managedFields = managedFieldsFromScale(object, replicasPathFor, newScale);
    // Webhooks see a Scale as a client does: without managedFields.
    for (const { metadata } of [newScale, old]) delete metadata.managedFields;
    const { body } = await apiObjects.admitRequestBody(scope, request, {
      bodyKind: scaleKind,
      body: newScale,
      old,
    });
    const replicas = Number(getAt(body, builtInPaths.spec) ?? 0);
    if (replicas < 0 && paths === builtInPaths) throw negativeReplicasError(request, replicas);
    setAt(object, paths.spec, replicas);
    object.metadata.managedFields = managedFields.length === 0 ? undefined : managedFields;
  };
  return apiObjects.mutate({ ...scope, skipsWebhooks: true }, request, 'scale', applyScale, {
    keepsManagedFields: true,
  });
}

/** Returns the requested Scale, with its managedFields. */
function requestedScale({ call, scope, world, kind }: ObjectCall, old: Scale): KubeObject {
  const request = { call, scope, kind: scaleKind };
  const context = {
    kind: scaleKind,
    manager: scope.fieldManager,
    subresource: 'scale',
    nowMs: world.clock.nowMs(),
  };
  const trackFields = (newScale: KubeObject) => {
    // Go omits a zero, so no field manager owns the replicas after a scale to 0.
    if ((getAt(newScale, builtInPaths.spec) ?? 0) === 0) newScale.spec = {};
    trackUpdate(context, old, newScale);
    return newScale;
  };
  if (call.method === 'PUT') return trackFields(decodeBody(request));
  const patch = readPatch(request, kind);
  if (patch.type === 'apply') {
    // `intent` is the object in the body of the server-side apply.
    patch.intent.metadata.name ||= old.metadata.name;
    return applyIntent({ ...context, force: patch.force }, old, deepClone(patch.intent));
  }
  const patchedJson = applyPlainPatch(scaleKind, old, patch);
  const { object, unknownFields } = decodePatched(scaleKind, patchedJson, patch);
  patch.onUnknownFields(unknownFields, patchedJson);
  return trackFields(object);
}

function negativeReplicasError({ name }: ObjectCall, replicas: number): Error {
  return statusErrors.invalid(scaleKind, name, [
    fieldErrors.invalid('spec.replicas', replicas, 'must be greater than or equal to 0'),
  ]);
}

function scaleOf(object: KubeObject, paths: ScalePaths): Scale {
  const { name, namespace, uid, resourceVersion, creationTimestamp } = object.metadata;
  const replicasAt = (path: readonly string[]) => {
    const value = getAt(object, path);
    return typeof value === 'number' ? value : 0;
  };
  const selector = paths.selector && getAt(object, paths.selector);
  const selectorString = paths === builtInPaths ? selectorText(object, selector) : selector;
  return {
    kind: 'Scale',
    apiVersion: 'autoscaling/v1',
    metadata: { name, namespace, uid, resourceVersion, creationTimestamp },
    spec: replicasAt(paths.spec) === 0 ? {} : { replicas: replicasAt(paths.spec) },
    status: {
      replicas: replicasAt(paths.status),
      ...(typeof selectorString === 'string' && selectorString !== '' ? { selector: selectorString } : {}),
    },
  };
}

/** The selector of a ReplicationController is a map of labels. */
function selectorText({ kind }: KubeObject, selector: unknown): string {
  const labelSelector = kind === 'ReplicationController' ? { matchLabels: selector } : selector;
  return isObject(labelSelector) ? labelSelectorText(labelSelector) : '';
}

function getAt(object: unknown, path: readonly string[]): unknown {
  return path.reduce<unknown>((inner, name) => (isObject(inner) ? getField(inner, name) : undefined), object);
}

function setAt(object: JsonObject, [name = '', ...rest]: readonly string[], value: number): void {
  const existing = getField(object, name);
  const inner = isObject(existing) ? existing : {};
  if (rest.length > 0) setAt(inner, rest, value);
  setField(object, name, rest.length > 0 ? inner : value);
}
