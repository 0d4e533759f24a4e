import {
  findResource,
  isKubeObject,
  isObject,
  type KindInfo,
  type KubeObject,
  mergePatch,
  strategicMergePatch,
} from '@kubelab/api';
import type { ApiRequest, ApiResponse, ApiStream, ApiTransport } from './transport.js';

const encoder = new TextEncoder();
const decoder = new TextDecoder();

interface RequestTarget {
  readonly kind: KindInfo;
  /** `default/web`, or undefined for the collection. */
  readonly key: string | undefined;
  readonly subresource: string;
}

type WatchLine = { readonly bytes: Uint8Array; readonly trace: string | undefined };

interface Change {
  readonly revision: number;
  readonly resource: string;
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED';
  readonly object: KubeObject;
  readonly trace: string | undefined;
}

export interface ApiWrite {
  readonly request: ApiRequest;
  readonly body: Readonly<Record<string, unknown>>;
}

/**
 * An apiserver in memory, for tests and benchmarks of its clients: lists and watches of all kinds, bindings,
 * patches, and deletions. It sets no defaults and validates nothing, with three exceptions: a missing object
 * gives 404, a duplicate create gives 409, and binding an already scheduled pod gives 409. Deleted objects
 * disappear immediately.
 */
export class MemoryApi implements ApiTransport {
  readonly #objects = new Map<string, Map<string, KubeObject>>();
  readonly #watchers = new Set<(change: Change) => void>();
  readonly #changes: Change[] = [];
  readonly #writeCounts = new Map<string, number>();
  /** All write requests, including failed requests. */
  readonly writes: ApiWrite[] = [];
  /** Called before each request. If it returns a status code, the request fails with it. */
  injectError: ((method: string, path: string) => number | undefined) | undefined;
  #revision = 1;

  /** Creates or replaces an object, and notifies watchers. */
  put(resource: string, object: KubeObject, trace?: string): void {
    const objects = this.#objectsOf(resource);
    const key = objectKey(object);
    const type = objects.has(key) ? 'MODIFIED' : 'ADDED';
    const storedObject = this.#withNextRevision({
      ...object,
      metadata: { uid: `uid-${key}`, ...object.metadata },
    });
    objects.set(key, storedObject);
    this.#notifyWatchers(resource, type, storedObject, trace);
  }

  remove(resource: string, key: string, trace?: string): void {
    const object = this.#objectsOf(resource).get(key);
    if (object === undefined) return;
    this.#objectsOf(resource).delete(key);
    this.#notifyWatchers(resource, 'DELETED', this.#withNextRevision(object), trace);
  }

  get(resource: string, key: string): KubeObject | undefined {
    return this.#objectsOf(resource).get(key);
  }

  list(resource: string): KubeObject[] {
    return [...this.#objectsOf(resource).values()];
  }

  /** The number of write requests with this method and resource, such as `POST pods/binding`. */
  writeCount(name: string): number {
    return this.#writeCounts.get(name) ?? 0;
  }

  /** The Events that were written. */
  get events(): { readonly reason: string; readonly name: string; readonly message: string }[] {
    return this.list('events').map(
      ({ reason, regarding, involvedObject = regarding, note, message = note }) => ({
        reason: String(reason),
        name: String(isObject(involvedObject) ? involvedObject.name : undefined),
        message: String(message),
      }),
    );
  }

  async request(request: ApiRequest): Promise<ApiResponse> {
    const { method, path } = request;
    const parsed: unknown = request.body === undefined ? {} : JSON.parse(decoder.decode(request.body));
    const body = isObject(parsed) ? parsed : {};
    const target = parsePath(path);
    if (method !== 'GET') {
      this.writes.push({ request, body });
      const name = `${method} ${resourceNameOf(target)}`;
      this.#writeCounts.set(name, this.writeCount(name) + 1);
    }
    const injectedCode = this.injectError?.(method, path);
    if (injectedCode !== undefined) return errorResponse(injectedCode, `refused: ${path}`);
    if (target === undefined) return errorResponse(404, `no resource at ${path}`);
    return method === 'GET' ? this.#read(target) : this.#write(request, target, body);
  }

  /** Opens a watch, which first replays the changes after the requested resourceVersion. */
  stream(request: ApiRequest): Promise<ApiStream> {
    const resource = parsePath(request.path)?.kind.resource;
    const startRevision = Number(request.query?.resourceVersion ?? this.#revision);
    const pendingLines: WatchLine[] = [];
    let wake = () => {};
    const watcher = (change: Change) => {
      if (change.resource !== resource) return;
      const { type, object, trace } = change;
      pendingLines.push({ bytes: encoder.encode(`${JSON.stringify({ type, object })}\n`), trace });
      wake();
    };
    for (const change of this.#changes) if (change.revision > startRevision) watcher(change);
    const watchers = this.#watchers;
    watchers.add(watcher);
    const { signal } = request;
    signal?.addEventListener('abort', () => wake(), { once: true });
    async function* streamLines(): AsyncGenerator<WatchLine> {
      while (signal?.aborted !== true) {
        for (const line of pendingLines.splice(0)) yield line;
        await new Promise<void>((resolve) => {
          wake = resolve;
          if (pendingLines.length > 0 || signal?.aborted === true) resolve();
        });
      }
      watchers.delete(watcher);
    }
    const lines = streamLines();
    return Promise.resolve({
      code: 200,
      headers: {},
      cancel: () => wake(),
      [Symbol.asyncIterator]: () => lines,
    });
  }

  async close(): Promise<void> {}

  #objectsOf(resource: string): Map<string, KubeObject> {
    const existingObjects = this.#objects.get(resource);
    if (existingObjects !== undefined) return existingObjects;
    const objects = new Map<string, KubeObject>();
    this.#objects.set(resource, objects);
    return objects;
  }

  #withNextRevision(object: KubeObject): KubeObject {
    this.#revision += 1;
    return { ...object, metadata: { ...object.metadata, resourceVersion: String(this.#revision) } };
  }

  #notifyWatchers(
    resource: string,
    type: Change['type'],
    object: KubeObject,
    trace: string | undefined,
  ): void {
    const change = { revision: this.#revision, resource, type, object, trace };
    this.#changes.push(change);
    for (const watcher of this.#watchers) watcher(change);
  }

  #read({ kind, key }: RequestTarget): ApiResponse {
    if (key === undefined)
      return jsonResponse(200, {
        metadata: { resourceVersion: String(this.#revision) },
        items: this.list(kind.resource),
      });
    const storedObject = this.get(kind.resource, key);
    return storedObject === undefined
      ? notFoundResponse(kind.resource, key)
      : jsonResponse(200, storedObject);
  }

  #write(request: ApiRequest, target: RequestTarget, body: Record<string, unknown>): ApiResponse {
    const { kind, key = '', subresource } = target;
    const { resource } = kind;
    const { method, trace } = request;
    if (method === 'POST' && subresource === '') {
      if (!isKubeObject(body)) return errorResponse(400, 'not an object');
      if (this.get(resource, objectKey(body)) !== undefined)
        return errorResponse(409, `${resource} "${body.metadata.name}" already exists`);
      this.put(resource, body, trace);
      return jsonResponse(201, body);
    }
    const storedObject = this.get(resource, key);
    if (storedObject === undefined) return notFoundResponse(resource, key);
    if (method === 'POST' && subresource === 'binding') return this.#bind(storedObject, body);
    if (method === 'DELETE') {
      this.remove(resource, key, trace);
      return jsonResponse(200, { kind: 'Status', status: 'Success' });
    }
    const isStrategic = request.headers?.['content-type']?.includes('strategic') === true;
    const patchedObject = isStrategic
      ? strategicMergePatch(kind.schema, storedObject, body)
      : mergePatch(storedObject, body);
    if (!isKubeObject(patchedObject)) return errorResponse(400, 'not an object');
    this.put(resource, patchedObject, trace);
    return jsonResponse(200, this.get(resource, key));
  }

  #bind(pod: KubeObject, body: Record<string, unknown>): ApiResponse {
    const spec = isObject(pod.spec) ? pod.spec : {};
    const target = isObject(body.target) ? body.target : {};
    if (typeof spec.nodeName === 'string' && spec.nodeName !== '')
      return errorResponse(409, `pod ${pod.metadata.name} is already assigned to node "${spec.nodeName}"`);
    const condition = { type: 'PodScheduled', status: 'True' };
    const status = { ...(isObject(pod.status) ? pod.status : {}), conditions: [condition] };
    this.put('pods', { ...pod, spec: { ...spec, nodeName: target.name }, status });
    return jsonResponse(201, {
      kind: 'Status',
      apiVersion: 'v1',
      metadata: {},
      status: 'Success',
      code: 201,
    });
  }
}

function resourceNameOf(target: RequestTarget | undefined): string | undefined {
  if (target === undefined) return undefined;
  const { kind, subresource } = target;
  return subresource === '' ? kind.resource : `${kind.resource}/${subresource}`;
}

function objectKey({ metadata }: KubeObject): string {
  return metadata.namespace === undefined ? metadata.name : `${metadata.namespace}/${metadata.name}`;
}

/** Parses paths such as `/api/v1/namespaces/default/pods/web/binding`. */
function parsePath(path: string): RequestTarget | undefined {
  const parts = path
    .split('/')
    .filter((part) => part !== '')
    .map(decodeURIComponent);
  const [root, ...segments] = parts;
  const group = root === 'api' ? '' : (segments.shift() ?? '');
  const version = segments.shift() ?? '';
  const namespace =
    segments[0] === 'namespaces' && segments.length > 2 ? segments.splice(0, 2)[1] : undefined;
  const [resource = '', name, subresource = ''] = segments;
  const kind = findResource(group, version, resource);
  if (kind === undefined) return undefined;
  const key = name === undefined ? undefined : namespace === undefined ? name : `${namespace}/${name}`;
  return { kind, key, subresource };
}

function jsonResponse(code: number, value: unknown): ApiResponse {
  return { code, headers: {}, body: encoder.encode(JSON.stringify(value)) };
}

function notFoundResponse(resource: string, key: string): ApiResponse {
  return errorResponse(404, `${resource} "${key}" not found`, { name: key.slice(key.indexOf('/') + 1) });
}

function errorResponse(code: number, message: string, details?: object): ApiResponse {
  const reason = code === 404 ? 'NotFound' : code === 409 ? 'Conflict' : 'InternalError';
  return jsonResponse(code, {
    kind: 'Status',
    apiVersion: 'v1',
    metadata: {},
    status: 'Failure',
    message,
    reason,
    details,
    code,
  });
}
