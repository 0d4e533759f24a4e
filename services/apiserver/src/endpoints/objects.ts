import {
  ApiError,
  decodeAs,
  decodeObject,
  type FieldError,
  fieldErrors,
  isObject,
  jsonText,
  type KindInfo,
  type KubeObject,
  labelSelectorText,
  type Scale,
  scaleKind,
  scaleSchema,
  statusErrors,
  undeclaredText,
} from '@kubelab/api';
import type { World } from '@kubelab/world';
import { partialMetadata } from '../printers/partial.js';
import { scaleColumns } from '../printers/scale-columns.js';
import { tableFor, tableOf } from '../printers/table.js';
import { type Aspect, mainAspect, statusAspect } from '../registry/aspects.js';
import type { Patch } from '../registry/patches.js';
import type { ObjectRef } from '../registry/preconditions.js';
import type { Registry } from '../registry/registry.js';
import { continuedBy } from '../registry/trace-annotation.js';
import type { ApiCall, ApiReply } from '../request/contract.js';
import type { DeleteOptions } from '../request/delete-options.js';
import { readBoolean } from '../request/request-info.js';
import type { RequestScope } from '../request/scope.js';
import { objectKeyText } from '../storage/keys.js';
import { rememberJson } from '../storage/stored-json.js';
import { invalidPatch, patchStrictness, restoringText, wholeStrictness } from './field-validation.js';
import { selection, turnsOf } from './list.js';
import { listReply } from './list-body.js';
import { readResourceVersion } from './list-options.js';
import {
  type AcceptedForm,
  assertBodyType,
  contentType,
  includeObjectOf,
  kindReply,
  optionalBody,
  type ParsedBody,
  parseBody,
  patchTypes,
  reply,
} from './negotiate.js';
import { approvalAspect, finalizeAspect } from './object-aspects.js';
import { ephemeralAspect, resizeAspect } from './pod-aspects.js';

export interface ObjectParts {
  readonly world: World;
  readonly registry: Registry;
}

/** Parameters of a verb on an object or a collection. handler.ts maps verbs to the functions below. */
export interface ObjectCall extends ObjectParts {
  readonly call: ApiCall;
  readonly scope: RequestScope;
  readonly kind: KindInfo;
  readonly namespace: string;
  readonly name: string;
  readonly subresource: string;
  readonly form: AcceptedForm;
}

export async function getObject(request: ObjectCall): Promise<ApiReply> {
  const notOlderThan = readResourceVersion(request.call.query);
  if (notOlderThan !== undefined) return objectReply(request, 200, await cached(request, notOlderThan));
  return objectReply(request, 200, await request.registry.read(ref(request)));
}

/** Reads from the cache without asking the store, because every state since `revision` is new enough. */
async function cached(request: ObjectCall, revision: number): Promise<KubeObject> {
  const { kind, namespace, name, registry, call } = request;
  const cache = registry.storage.cache(kind);
  await cache.waitFor(revision, call.signal);
  const found = cache.get(objectKeyText(kind, namespace, name));
  if (found === undefined) throw statusErrors.notFound(kind, name);
  rememberJson(found.object, () => found.json);
  return found.object;
}

export async function createObject(request: ObjectCall): Promise<ApiReply> {
  const { kind, namespace, scope, registry } = request;
  const sent = decodeBody(request);
  checkNamespace(kind, namespace, sent);
  return objectReply(request, 201, await registry.create(continuedBy(scope, sent), kind, namespace, sent));
}

export async function updateObject(request: ObjectCall): Promise<ApiReply> {
  const { kind, namespace, name, scope, registry } = request;
  const sent = decodeBody(request);
  if (sent.metadata.name === '') sent.metadata.name = name;
  if (sent.metadata.name !== name) {
    throw statusErrors.badRequest(
      `the name of the object (${sent.metadata.name}) does not match the name on the URL (${name})`,
    );
  }
  checkNamespace(kind, namespace, sent);
  const { object, created } = await registry.update(scope, ref(request), sent, aspectOf(request));
  return objectReply(request, created ? 201 : 200, object);
}

export async function patchObject(request: ObjectCall): Promise<ApiReply> {
  const { scope, registry } = request;
  const patch = readPatch(request);
  const { object, created } = await registry.patch(scope, ref(request), patch, aspectOf(request));
  return objectReply(request, created ? 201 : 200, object);
}

export async function deleteObject(request: ObjectCall): Promise<ApiReply> {
  const { kind, name, registry, call, form } = request;
  const scope = deletionScope(request);
  const { object, gone } = await registry.delete(scope, ref(request), readDeleteOptions(call));
  if (!gone || (kind.custom === undefined && kindsAnsweredWhole.has(kind.kind)))
    return objectReply(request, 200, object);
  const group = kind.group === '' ? {} : { group: kind.group };
  const details = { name, ...group, kind: kind.resource, uid: object.metadata.uid };
  return reply(
    call,
    200,
    { kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Success', details },
    form,
  );
}

/** A dry run of a deletion can also be requested in its body. */
function deletionScope({ scope, call }: ObjectCall): RequestScope {
  const { dryRun } = optionalBody(call);
  if (!Array.isArray(dryRun) || dryRun.length === 0) return scope;
  if (dryRun.every((value) => value === 'All')) return { ...scope, dryRun: true };
  const text = `dryRun: Unsupported value: "${dryRun.join(',')}": supported values: "All"`;
  throw statusErrors.badRequest(text);
}

/** Kinds whose deletion returns the deleted object, like in Kubernetes. */
const kindsAnsweredWhole = new Set([
  'Namespace',
  'PersistentVolume',
  'PersistentVolumeClaim',
  'Pod',
  'PodTemplate',
  'ResourceQuota',
  'Service',
  'ServiceAccount',
  'CSIDriver',
  'CSINode',
  'StorageClass',
  'VolumeAttachment',
]);

export async function deleteCollection(request: ObjectCall): Promise<ApiReply> {
  const { kind, namespace, registry, call, form } = request;
  const scope = deletionScope(request);
  const { selects } = selection(kind, namespace, '', call);
  const cache = await registry.storage.fresh(kind, call.signal);
  const options = readDeleteOptions(call);
  const chosen = cache.all().filter(selects);
  for (const { object } of chosen) {
    const { namespace: inside = '', name } = object.metadata;
    try {
      await registry.delete(scope, { kind, namespace: inside, name }, options);
    } catch (error) {
      if (!isNotFound(error)) throw error; // Another client has deleted the object already.
    }
  }
  const metadata = { resourceVersion: String(cache.revision) };
  return listReply({ call, kind, form, metadata, ...turnsOf(registry.storage) }, chosen);
}

function isNotFound(error: unknown): boolean {
  return error instanceof Error && Reflect.get(error, 'reason') === 'NotFound';
}

/* ---------------------------------------------------------------- scale: a view of spec.replicas */

function scaleOf(object: KubeObject): Scale {
  const spec = isObject(object.spec) ? object.spec : {};
  const status = isObject(object.status) ? object.status : {};
  const { name, namespace, uid, resourceVersion, creationTimestamp } = object.metadata;
  return {
    kind: 'Scale',
    apiVersion: 'autoscaling/v1',
    metadata: {
      name,
      namespace: namespace ?? '',
      uid: uid ?? '',
      resourceVersion: resourceVersion ?? '',
      creationTimestamp: creationTimestamp ?? '',
    },
    spec: { replicas: typeof spec.replicas === 'number' ? spec.replicas : 0 },
    status: {
      replicas: typeof status.replicas === 'number' ? status.replicas : 0,
      selector: selectorOf(spec.selector),
    },
  };
}

/** The selector of a ReplicationController is a map of labels. */
function selectorOf(selector: unknown): string {
  if (!isObject(selector)) return '';
  const isSelector = 'matchLabels' in selector || 'matchExpressions' in selector;
  return labelSelectorText(isSelector ? selector : { matchLabels: selector as Record<string, string> });
}

export async function getScale(request: ObjectCall): Promise<ApiReply> {
  return scaleReply(request, scaleOf(await request.registry.get(ref(request))));
}

export async function writeScale(request: ObjectCall): Promise<ApiReply> {
  const { call, registry, kind, name } = request;
  const before = await registry.get(ref(request));
  const current = scaleOf(before);
  const sent: unknown =
    call.method === 'PUT' ? parseBody(call).value : mergeScale(current, parseBody(call).value);
  const { object } = decodeAs(scaleSchema, sent, 'Scale in version "v1" cannot be handled as a Scale');
  const { body, scope } = await registry.review(request.scope, request, {
    bodyKind: scaleKind,
    body: object,
    old: current,
  });
  const replicas = isObject(body.spec) && typeof body.spec.replicas === 'number' ? body.spec.replicas : 0;
  if (replicas < 0) {
    const message = `Invalid value: ${replicas}: must be greater than or equal to 0`;
    throw statusErrors.invalid({ group: 'autoscaling', kind: 'Scale' }, name, [
      { reason: 'FieldValueInvalid', field: 'spec.replicas', message },
    ]);
  }
  const wanted = isObject(object.metadata) ? object.metadata.resourceVersion : undefined;
  if (
    call.method === 'PUT' &&
    typeof wanted === 'string' &&
    wanted !== '' &&
    wanted !== before.metadata.resourceVersion
  )
    throw statusErrors.modified(kind, name);
  const after = await registry.mutate(scope, ref(request), 'scale', (target) => {
    target.spec = { ...(isObject(target.spec) ? target.spec : {}), replicas };
  });
  return scaleReply(request, scaleOf(after));
}

function scaleReply({ call, form, world }: ObjectCall, scale: Scale): ApiReply {
  if (form.form !== 'table') return reply(call, 200, scale, form);
  const includeObject = includeObjectOf(call);
  const metadata = { resourceVersion: scale.metadata.resourceVersion ?? '' };
  const options = { nowMs: world.clock.nowMs(), includeObject, metadata, version: form.version };
  return reply(call, 200, tableOf(scaleColumns, [scale], options), form);
}

function mergeScale(current: Scale, patch: unknown): unknown {
  const spec = isObject(patch) && isObject(patch.spec) ? patch.spec : {};
  return { ...current, spec: { ...current.spec, ...spec } };
}

/* ---------------------------------------------------------------- bodies */

function ref({ kind, namespace, name }: ObjectCall): ObjectRef {
  return { kind, namespace, name };
}

function aspectOf({ subresource }: ObjectCall): Aspect {
  if (subresource === 'status') return statusAspect;
  if (subresource === 'finalize') return finalizeAspect;
  if (subresource === 'approval') return approvalAspect;
  if (subresource === 'ephemeralcontainers') return ephemeralAspect;
  if (subresource === 'resize') return resizeAspect;
  return mainAspect;
}

const shownBytesMax = 30;

/**
 * If the body is not valid JSON, the error quotes its beginning: as text if it starts with
 * `{`, else as hexadecimal digits.
 */
function parseObject(call: ApiCall, kind: KindInfo): ParsedBody {
  try {
    return parseBody(call);
  } catch (error) {
    const [, why] = /^error decoding JSON: (.*)$/s.exec(error instanceof ApiError ? error.message : '') ?? [];
    if (why === undefined) throw error;
    const bytes = Buffer.from(call.body);
    const shown = bytes.subarray(0, shownBytesMax).toString(bytes[0] === 0x7b ? 'utf8' : 'hex');
    const summary = bytes.length === 0 ? '<empty>' : bytes.length > shownBytesMax ? `${shown} ...` : shown;
    const what = `the object provided is unrecognized (must be of type ${kind.kind})`;
    throw statusErrors.badRequest(
      `${what}: couldn't get version/kind; json parse error: ${why} (${summary})`,
    );
  }
}

function decodeBody(request: ObjectCall): KubeObject {
  const { call, kind, scope } = request;
  assertBodyType(call, kind);
  const { value, duplicates } = parseObject(call, kind);
  const { object, unknownFields } = decodeObject(kind, value);
  wholeStrictness(
    call,
    kind,
    [...unknownFields.map((field) => `unknown field "${field}"`), ...duplicates],
    scope,
  );
  return object;
}

function readPatch(request: ObjectCall): Patch {
  const { call, kind, scope } = request;
  const type = Object.entries(patchTypes).find(([name]) => name === contentType(call))?.[1];
  // Strategic merge patches exist for built-in kinds only, whose Go types define the merge strategies.
  const supported = Object.keys(patchTypes).filter(
    (name) => kind.custom === undefined || !name.includes('strategic'),
  );
  if (type === undefined || (type === 'strategic' && kind.custom !== undefined))
    throw statusErrors.unsupportedMediaType(supported);
  const { value, duplicates } = parseBody(call);
  const force = readBoolean(call.query, 'force');
  if (type === 'apply') return { type, intent: decodeDeclared(kind, value), force };
  const unknownFields = (fields: readonly string[], outcome: unknown) => {
    const findings = [...duplicates, ...fields.map((field) => `unknown field "${field}"`)];
    patchStrictness(call, findings, scope, () => (type === 'strategic' ? value : jsonText(outcome)));
  };
  const undecodable = (error: ApiError, outcome: unknown) =>
    type === 'strategic'
      ? invalidPatch(restoringText(error.message), value)
      : invalidPatch(error.message, jsonText(outcome));
  return { type, patch: value, unknownFields, undecodable };
}

/**
 * Rejects unknown fields in a server-side apply regardless of fieldValidation, because the applier becomes
 * their owner. Kubernetes answers with the same message and code 500.
 */
function decodeDeclared(kind: KindInfo, intent: unknown): KubeObject {
  const { object, unknownFields } = decodeObject(kind, intent);
  const text = undeclaredText(kind, intent, unknownFields);
  if (text === undefined) return object;
  const { namespace = '', name } = object.metadata;
  const { group, version } = kind;
  const label = `${namespace}/${name}; ${group}${group === '' ? '' : '/'}${version}, Kind=${kind.kind}`;
  throw statusErrors.badRequest(`failed to create typed patch object (${label}): ${text}`);
}

function readDeleteOptions(call: ApiCall): DeleteOptions {
  return deleteOptionsOf(optionalBody(call), call.query);
}

/** Translates `orphanDependents`, the predecessor of `propagationPolicy`. */
function olderPolicy(body: Record<string, unknown>, query: ApiCall['query']): string | undefined {
  const given = body.orphanDependents ?? (query.orphanDependents && readBoolean(query, 'orphanDependents'));
  if (typeof given !== 'boolean') return undefined;
  return given ? 'Orphan' : 'Background';
}

/** Reads DeleteOptions from the body, and fields that it lacks from the query. */
export function deleteOptionsOf(body: Record<string, unknown>, query: ApiCall['query']): DeleteOptions {
  const grace =
    body.gracePeriodSeconds ??
    (query.gracePeriodSeconds === undefined ? undefined : Number(query.gracePeriodSeconds[0]));
  const [named, older] = [body.propagationPolicy ?? query.propagationPolicy?.[0], olderPolicy(body, query)];
  const policy = named ?? older;
  if (grace !== undefined && !Number.isInteger(grace))
    throw statusErrors.badRequest('gracePeriodSeconds: must be an integer');
  const propagationPolicy = (['Orphan', 'Background', 'Foreground'] as const).find(
    (known) => known === policy,
  );
  const refusal = (error: FieldError) =>
    statusErrors.invalid({ group: 'meta.k8s.io', kind: 'DeleteOptions' }, '', [error]);
  if (named !== undefined && older !== undefined)
    throw refusal(
      fieldErrors.invalid(
        'propagationPolicy',
        named,
        'orphanDependents and deletionPropagation cannot be both set',
      ),
    );
  if (policy !== undefined && propagationPolicy === undefined)
    throw refusal(
      fieldErrors.notSupported('propagationPolicy', policy, ['Foreground', 'Background', 'Orphan', 'nil']),
    );
  const conditions = isObject(body.preconditions) ? body.preconditions : {};
  const text = (value: unknown) => (typeof value === 'string' ? value : undefined);
  return {
    // Kubernetes takes a negative period as one second.
    gracePeriodSeconds: typeof grace !== 'number' ? undefined : grace < 0 ? 1 : grace,
    propagationPolicy,
    preconditions: { uid: text(conditions.uid), resourceVersion: text(conditions.resourceVersion) },
  };
}

function checkNamespace(kind: KindInfo, namespace: string, sent: KubeObject): void {
  const given = sent.metadata.namespace ?? '';
  if (!kind.namespaced || given === '' || given === namespace) return;
  throw statusErrors.badRequest(
    `the namespace of the provided object does not match the namespace sent on the request`,
  );
}

function objectReply(request: ObjectCall, code: number, object: KubeObject): ApiReply {
  const { call, form, kind, world } = request;
  if (form.form === 'partial') return reply(call, code, partialMetadata(object, form.version), form);
  if (form.form !== 'table') return kindReply(call, code, { kind, object }, form);
  const includeObject = includeObjectOf(call);
  const metadata = { resourceVersion: object.metadata.resourceVersion ?? '' };
  return reply(
    call,
    code,
    tableFor(kind, [object], { nowMs: world.clock.nowMs(), includeObject, metadata, version: form.version }),
    form,
  );
}
