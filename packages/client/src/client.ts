import {
  ApiError,
  isKubeObject,
  isObject,
  jsonText,
  type KindInfo,
  type KubeObject,
  objectPath,
  type Scale,
  type Status,
  statusErrors,
  type WatchEvent,
  withoutNulls,
} from '@kubelab/api';
import type { Traceparent } from '@kubelab/telemetry';
import { propertiesOf } from '@kubelab/world/helpers';
import type { ApiRequest, ApiResponse, ApiTransport } from './transport.js';
import {
  identityOf,
  isObjectTarget,
  type ObjectName,
  replacedAsNotFound,
  type WriteTarget,
  withUid,
} from './uid-preconditions.js';

const encoder = new TextEncoder();
const decoder = new TextDecoder();

export interface CallContext {
  /** The trace context of the event that caused this call. The request becomes part of that trace. */
  readonly trace?: Traceparent | undefined;
  readonly signal?: AbortSignal | undefined;
  /** How long the call may take. This is a duration, not a point in time. */
  readonly deadlineMs?: number;
}

export interface ListOptions {
  readonly namespace?: string | undefined;
  readonly labelSelector?: string | undefined;
  readonly fieldSelector?: string | undefined;
  readonly resourceVersion?: string | undefined;
}

export interface ListResult<T> {
  readonly items: T[];
  readonly resourceVersion: string;
}

export type PatchType = 'merge' | 'strategic' | 'json' | 'apply';
const patchContentTypes: Readonly<Record<PatchType, string>> = {
  merge: 'application/merge-patch+json',
  strategic: 'application/strategic-merge-patch+json',
  json: 'application/json-patch+json',
  apply: 'application/apply-patch+yaml',
};

type PatchContext = CallContext & { readonly fieldManager?: string; readonly force?: boolean };

interface DeleteOptions {
  readonly gracePeriodSeconds?: number;
  readonly propagationPolicy?: string;
  readonly preconditions?: {
    readonly uid?: string | undefined;
    readonly resourceVersion?: string | undefined;
  };
}

/** A watch event with the trace of the write that caused it. */
export type TracedEvent<T extends KubeObject> = WatchEvent<T> & { readonly trace: Traceparent | undefined };

/**
 * Accesses the objects of one kind in a cluster. Every call rejects with ApiError. A patch, deletion or
 * eviction whose target is an object rejects with NotFound if a successor with the same name has replaced it.
 */
export class KindClient<T extends KubeObject> {
  readonly kind: KindInfo;
  readonly #transport: ApiTransport;

  constructor(transport: ApiTransport, kind: KindInfo) {
    this.#transport = transport;
    this.kind = kind;
  }

  /** With resourceVersion '0', the apiserver responds from its cache, which may lag behind etcd. */
  get(
    namespace: string | undefined,
    name: string,
    { resourceVersion, ...context }: CallContext & { readonly resourceVersion?: string | undefined } = {},
  ): Promise<T> {
    const query = resourceVersion === undefined ? {} : { query: { resourceVersion } };
    return this.#requestObject({
      method: 'GET',
      path: objectPath(this.kind, namespace, name),
      ...query,
      ...context,
    });
  }

  async list(options: ListOptions = {}, context?: CallContext): Promise<ListResult<T>> {
    const { namespace, labelSelector, fieldSelector, resourceVersion } = options;
    const value = await this.#call({
      method: 'GET',
      path: objectPath(this.kind, namespace),
      query: { labelSelector, fieldSelector, resourceVersion },
      deadlineMs: 30_000,
      ...context,
    });
    return this.#parseList(value);
  }

  create(object: T, context?: CallContext): Promise<T> {
    return this.#requestObject({
      method: 'POST',
      path: objectPath(this.kind, object.metadata.namespace),
      body: encodeJson(object),
      ...context,
    });
  }

  update(object: T, context?: CallContext): Promise<T> {
    return this.#putObject('', object, context);
  }

  updateStatus(object: T, context?: CallContext): Promise<T> {
    return this.#putObject('/status', object, context);
  }

  patch(
    target: KubeObject | (ObjectName & { readonly subresource?: string }),
    type: PatchType,
    patch: unknown,
    context?: PatchContext,
  ): Promise<T> {
    const subresource = isObjectTarget(target) ? '' : (target.subresource ?? '');
    return this.#patch(target, subresource, { type, patch }, context);
  }

  patchStatus(object: KubeObject, type: PatchType, patch: unknown, context?: PatchContext): Promise<T> {
    return this.#patch(object, 'status', { type, patch }, context);
  }

  async delete(target: WriteTarget, options: DeleteOptions = {}, context?: CallContext): Promise<void> {
    const { namespace, name, uid } = identityOf(target);
    const path = objectPath(this.kind, namespace, name);
    const body = encodeJson(withUidPrecondition(options, uid));
    await replacedAsNotFound(this.kind, target, this.#call({ method: 'DELETE', path, body, ...context }));
  }

  /** Deletes an object unless it has changed. Use this if the reason for the deletion is in the object. */
  deleteIfUnchanged(object: KubeObject, options: DeleteOptions = {}, context?: CallContext): Promise<void> {
    const { resourceVersion } = object.metadata;
    return this.delete(object, { ...options, preconditions: { resourceVersion } }, context);
  }

  /** Deletes a pod if its PodDisruptionBudget allows that. */
  async evict(pod: KubeObject, options: DeleteOptions = {}, context?: CallContext): Promise<void> {
    const { namespace, name, uid } = pod.metadata;
    const deleteOptions = withUidPrecondition(options, uid);
    const eviction = {
      apiVersion: 'policy/v1',
      kind: 'Eviction',
      metadata: { namespace, name },
      deleteOptions,
    };
    await replacedAsNotFound(this.kind, pod, this.post({ namespace, name }, 'eviction', eviction, context));
  }

  /** Deletes all objects of the kind in a namespace. Their dependents are collected in the background. */
  async deleteCollection(namespace: string, context?: CallContext): Promise<void> {
    await this.#call({
      method: 'DELETE',
      path: objectPath(this.kind, namespace),
      body: encodeJson({ propagationPolicy: 'Background' }),
      deadlineMs: 30_000,
      ...context,
    });
  }

  /** Sends a POST to a subresource, such as binding, eviction or token, and returns the response. */
  async post(
    target: ObjectName,
    subresource: string,
    body: unknown,
    context?: CallContext,
  ): Promise<unknown> {
    return await this.#call({
      method: 'POST',
      path: `${objectPath(this.kind, target.namespace, target.name)}/${subresource}`,
      body: encodeJson(body),
      ...context,
    });
  }

  /** Sends a PUT to a subresource other than status, such as finalize. */
  async put(target: ObjectName, subresource: string, body: unknown, context?: CallContext): Promise<void> {
    await this.#call({
      method: 'PUT',
      path: `${objectPath(this.kind, target.namespace, target.name)}/${subresource}`,
      body: encodeJson(body),
      ...context,
    });
  }

  /**
   * Yields events after a resourceVersion until the server ends the watch. Throws
   * the ApiError of an ERROR event. Calls `onOpen` when the server has accepted the watch.
   */
  async *watch(
    options: ListOptions,
    signal: AbortSignal,
    onOpen?: () => void,
  ): AsyncGenerator<TracedEvent<T>> {
    const { namespace, labelSelector, fieldSelector, resourceVersion } = options;
    const query = {
      watch: 'true',
      allowWatchBookmarks: 'true',
      labelSelector,
      fieldSelector,
      resourceVersion,
    };
    const stream = await this.#transport.stream({
      method: 'GET',
      path: objectPath(this.kind, namespace),
      query,
      signal,
    });
    if (stream.code < 400) onOpen?.();
    // A chunk may end inside a character, so each watch has a decoder of its own.
    const streamDecoder = new TextDecoder();
    let bufferedText = '';
    for await (const { bytes, trace } of stream) {
      bufferedText += streamDecoder.decode(bytes, { stream: true });
      if (stream.code >= 400) continue;
      const lines = bufferedText.split('\n');
      bufferedText = lines.pop() ?? '';
      for (const line of lines) if (line !== '') yield this.#parseEvent(line, trace);
    }
    if (stream.code >= 400) throw toApiError(stream, bufferedText);
  }

  #parseEvent(line: string, trace: Traceparent | undefined): TracedEvent<T> {
    const value = parseResponse(line);
    if (!isEvent<T>(value)) throw statusErrors.internal('the apiserver sent an invalid watch event');
    if (value.type === 'ERROR') throw watchError(value.object);
    if (value.type === 'BOOKMARK') return { trace, ...value };
    return { type: value.type, object: withoutNulls(this.kind, value.object), trace };
  }

  #patch(
    target: WriteTarget,
    subresource: string,
    { type, patch }: { readonly type: PatchType; readonly patch: unknown },
    { fieldManager, force, ...callContext }: PatchContext = {},
  ): Promise<T> {
    const { namespace, name } = identityOf(target);
    const request = this.#requestObject({
      method: 'PATCH',
      path: `${objectPath(this.kind, namespace, name)}${subresource === '' ? '' : `/${subresource}`}`,
      query: { fieldManager, force: force === undefined ? undefined : String(force) },
      headers: { 'content-type': patchContentTypes[type] },
      body: encodeJson(isObjectTarget(target) ? withUid(this.kind, target, subresource, patch) : patch),
      ...callContext,
    });
    return isObjectTarget(target) ? replacedAsNotFound(this.kind, target, request) : request;
  }

  #putObject(subresource: string, object: T, context?: CallContext): Promise<T> {
    const { namespace, name } = object.metadata;
    return this.#requestObject({
      method: 'PUT',
      path: `${objectPath(this.kind, namespace, name)}${subresource}`,
      body: encodeJson(object),
      ...context,
    });
  }

  async #requestObject(request: ApiRequest): Promise<T> {
    const value = await this.#call(request);
    if (!this.#hasExpectedKind(value))
      throw statusErrors.internal(`${request.method} ${request.path} did not return a ${this.kind.kind}`);
    return withoutNulls(this.kind, value);
  }

  #call(request: ApiRequest): Promise<unknown> {
    return send(this.#transport, request);
  }

  /** Checks only the `kind` field, and trusts the server for the rest of the object's type. */
  #hasExpectedKind(value: unknown): value is T {
    return isKubeObject(value) && value.kind === this.kind.kind;
  }

  #parseList(value: unknown): ListResult<T> {
    const { items, metadata } = propertiesOf(value);
    if (!Array.isArray(items) || typeof metadata !== 'object' || metadata === null)
      throw statusErrors.internal("the apiserver's response is not a valid list");
    // Kubernetes names the kind and its version only in the list, not in the items.
    const { apiVersion } = propertiesOf(value);
    const typedItems = items.map((item): unknown => ({ kind: this.kind.kind, apiVersion, ...item }));
    return {
      items: typedItems
        .filter((item) => this.#hasExpectedKind(item))
        .map((item) => withoutNulls(this.kind, item)),
      resourceVersion: String(propertiesOf(metadata).resourceVersion),
    };
  }
}

/** Creates clients for kinds, over one transport. */
export class Client {
  readonly transport: ApiTransport;
  /** The component's client, if this client only restricts its writes. Otherwise this client. */
  readonly base: Client;

  constructor(transport: ApiTransport, base?: Client) {
    this.transport = transport;
    this.base = base?.base ?? this;
  }

  for<T extends KubeObject>(kind: KindInfo): KindClient<T> {
    return new KindClient<T>(this.transport, kind);
  }

  /** Reads the subresource `scale` of an object. */
  async readScale(
    kind: KindInfo,
    namespace: string | undefined,
    name: string,
    context?: CallContext,
  ): Promise<Scale> {
    const path = `${objectPath(kind, namespace, name)}/scale`;
    return asScale(await send(this.transport, { method: 'GET', path, ...context }));
  }

  /**
   * Writes the subresource `scale`. The resourceVersion ensures that a change made
   * in between is not overwritten.
   */
  async writeScale(kind: KindInfo, scale: Scale, context?: CallContext): Promise<Scale> {
    const { namespace, name } = scale.metadata;
    const path = `${objectPath(kind, namespace, name)}/scale`;
    return asScale(await send(this.transport, { method: 'PUT', path, body: encodeJson(scale), ...context }));
  }

  /** Reads a PodMetricsList of metrics.k8s.io. This API is aggregated, so its kinds have no `KindInfo`. */
  podMetrics(namespace: string, labelSelector: string, context?: CallContext): Promise<unknown> {
    const path = `/apis/metrics.k8s.io/v1beta1/namespaces/${encodeURIComponent(namespace)}/pods`;
    return this.read(path, { labelSelector }, context);
  }

  /** Sends a GET request to any API path. Use this for kinds that have no `KindInfo`. */
  read(path: string, query: Readonly<Record<string, string>>, context?: CallContext): Promise<unknown> {
    return send(this.transport, { method: 'GET', path, query, ...context });
  }
}

function withUidPrecondition(options: DeleteOptions, uid: string | undefined): DeleteOptions {
  return uid === undefined ? options : { ...options, preconditions: { uid, ...options.preconditions } };
}

async function send(transport: ApiTransport, request: ApiRequest): Promise<unknown> {
  const response = await transport.request(request);
  const text = decoder.decode(response.body);
  if (response.code >= 400) throw toApiError(response, text);
  return parseResponse(text);
}

/** Throws ApiError for invalid JSON, which an aggregated API server may send. */
function parseResponse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw statusErrors.internal("the apiserver's response is not valid JSON");
  }
}

function asScale(value: unknown): Scale {
  if (!isScale(value)) throw statusErrors.internal("the apiserver's response is not a valid Scale");
  return value;
}

function isScale(value: unknown): value is Scale {
  return isKubeObject(value) && value.kind === 'Scale';
}

function encodeJson(value: unknown): Uint8Array {
  return encoder.encode(jsonText(value));
}

/** Converts an error response to an ApiError. The Retry-After header becomes `details.retryAfterSeconds`. */
export function toApiError({ code, headers }: Omit<ApiResponse, 'body'>, text: string): ApiError {
  const status = parseStatus(text, code);
  const retryAfterSeconds = Number(headers['retry-after']);
  return new ApiError(
    retryAfterSeconds > 0 ? { ...status, details: { ...status.details, retryAfterSeconds } } : status,
  );
}

function parseStatus(text: string, code: number): Status {
  try {
    const value: unknown = JSON.parse(text);
    if (isStatus(value)) return value;
  } catch {
    // Not JSON: use the text as the message.
  }
  return { kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Failure', message: text, code };
}

function watchError(object: object): ApiError {
  if (isStatus(object)) return new ApiError(object);
  return statusErrors.internal('the watch ended with an error that is not a valid Status');
}

function isStatus(value: unknown): value is Status {
  return propertiesOf(value).kind === 'Status';
}

function isEvent<T extends KubeObject>(value: unknown): value is WatchEvent<T> {
  if (!isObject(value) || typeof value.type !== 'string' || !isObject(value.object)) return false;
  return value.type === 'ERROR' || isObject(value.object.metadata);
}

export function isNotFound(error: unknown): boolean {
  return error instanceof ApiError && error.reason === 'NotFound';
}

export function isConflict(error: unknown): boolean {
  return error instanceof ApiError && error.reason === 'Conflict';
}
