import { setTimeout as sleep } from 'node:timers/promises';
import {
  ApiResponseError,
  type CallOptions,
  type Connection,
  type HttpResult,
  patchTypes,
  pathOf,
  type Resource,
} from '@kubelab/e2e/connection';
import type { ApiObject, ApiObjectList, Manifest } from './api-object.js';
import { expect, findMismatch, formatValue } from './match.js';
import { resourceOf } from './resources.js';
import { Watch } from './watch.js';
import type { WebhookServer } from './webhook-server.js';

/** Selects a subresource, or a namespace other than the check's namespace. */
export interface RequestTarget {
  readonly namespace?: string;
  /** The subresource, such as `status` or `scale`. */
  readonly sub?: string;
  readonly query?: CallOptions['query'];
}

/** What all checks of a run share. */
export interface LabSettings {
  readonly connection: Connection;
  readonly webhooks: WebhookServer;
  /** Creates objects with `kubelab/busybox` and `kubelab/node` in place of the registry's images. */
  readonly usesBuiltInImages?: boolean | undefined;
}

const defaultTimeoutMs = 30_000;
const pollMsMin = 30;
const pollMsMax = 500;

/**
 * The fixture of one conformance check: a separate namespace, and an API client whose methods throw a
 * `ApiResponseError` if a request fails.
 */
export class Lab {
  /** The namespace's name. It is unique in the cluster, so it also names and labels cluster-wide objects. */
  readonly id: string;
  readonly connection: Connection;
  readonly webhooks: WebhookServer;
  readonly #usesBuiltInImages: boolean;
  readonly #cleanUps: (() => Promise<unknown>)[] = [];
  readonly #customResources = new Map<string, Resource>();
  #serviceAccountReady: Promise<unknown> | undefined;

  constructor({ connection, webhooks, usesBuiltInImages = false }: LabSettings, id: string) {
    this.#usesBuiltInImages = usesBuiltInImages;
    this.connection = connection;
    this.webhooks = webhooks;
    this.id = id;
  }

  async setUp(): Promise<void> {
    await this.request('POST', '/api/v1/namespaces', {
      body: { metadata: { name: this.id, labels: { lab: this.id } } },
    });
    this.onTeardown(() => this.connection.call('DELETE', `/api/v1/namespaces/${this.id}`));
  }

  /** Runs the registered clean-up functions in reverse order. */
  async tearDown(): Promise<void> {
    for (const cleanUp of this.#cleanUps.reverse()) await cleanUp().catch(() => undefined);
  }

  /** Registers a function that runs after the check, whether the check passes or fails. */
  onTeardown(cleanUp: () => Promise<unknown>): void {
    this.#cleanUps.push(cleanUp);
  }

  /** Registers a custom resource, so that the other methods accept its plural. */
  registerResource(resource: Resource): void {
    this.#customResources.set(resource.plural, resource);
  }

  request(method: string, path: string, callOptions?: CallOptions): Promise<unknown> {
    return this.connection.callOrThrow(method, path, callOptions);
  }

  /** Like `request`, but returns the HTTP result instead of throwing for an error status. */
  rawRequest(method: string, path: string, callOptions?: CallOptions): Promise<HttpResult> {
    return this.connection.call(method, path, callOptions);
  }

  path(plural: string, name?: string, { namespace = this.id, sub }: RequestTarget = {}): string {
    const path = pathOf(this.#findResource(plural), namespace, name);
    return sub === undefined ? path : `${path}/${sub}`;
  }

  /**
   * Creates an object. apiVersion, kind and the name (default: `id`) are filled in. Cluster-scoped objects
   * are deleted after the check.
   */
  async create(plural: string, manifest: Manifest, target: RequestTarget = {}): Promise<ApiObject> {
    const { apiVersion, kind, namespaced } = this.#findResource(plural);
    if (plural === 'pods') await this.#untilServiceAccount(target.namespace ?? this.id);
    const { metadata = {}, ...rest } = this.#usesBuiltInImages ? withBuiltInImages(manifest) : manifest;
    const name = metadata.generateName === undefined ? { name: this.id } : {};
    const body = { apiVersion, kind, metadata: { ...name, ...metadata }, ...rest };
    const createdObject = asApiObject(
      await this.request('POST', this.path(plural, undefined, target), { body, query: target.query }),
    );
    if (!namespaced && target.query?.dryRun === undefined)
      this.onTeardown(() => this.rawRequest('DELETE', this.path(plural, createdObject.metadata.name)));
    return createdObject;
  }

  async read(plural: string, name = this.id, target: RequestTarget = {}): Promise<ApiObject> {
    return asApiObject(await this.request('GET', this.path(plural, name, target), { query: target.query }));
  }

  async list(
    plural: string,
    query: CallOptions['query'] = {},
    target: RequestTarget = {},
  ): Promise<ApiObjectList> {
    return (await this.request('GET', this.path(plural, undefined, target), { query })) as ApiObjectList;
  }

  /** Lists over all namespaces. */
  async listInAllNamespaces(plural: string, query: CallOptions['query'] = {}): Promise<ApiObjectList> {
    const path = pathOf(this.#findResource(plural));
    return (await this.request('GET', path, { query })) as ApiObjectList;
  }

  /** Reads the object, applies `change` and sends a PUT. Retries after a conflict. */
  async replace(
    plural: string,
    name: string,
    change: (object: ApiObject) => object,
    target: RequestTarget = {},
  ): Promise<ApiObject> {
    for (let attempt = 0; ; attempt += 1) {
      const current = await this.read(plural, name, target);
      const path = this.path(plural, name, target);
      try {
        return asApiObject(await this.request('PUT', path, { body: change(current) }));
      } catch (error) {
        if (attempt === 10 || !(error instanceof ApiResponseError) || error.code !== 409) throw error;
      }
    }
  }

  async patch(
    plural: string,
    name: string,
    body: unknown,
    { type = 'merge', ...target }: RequestTarget & { readonly type?: keyof typeof patchTypes } = {},
  ): Promise<ApiObject> {
    const callOptions = { body, type: patchTypes[type], query: target.query };
    return asApiObject(await this.request('PATCH', this.path(plural, name, target), callOptions));
  }

  async remove(
    plural: string,
    name = this.id,
    options: object = {},
    target: RequestTarget = {},
  ): Promise<unknown> {
    return await this.request('DELETE', this.path(plural, name, target), {
      body: options,
      query: target.query,
    });
  }

  /**
   * Deletes the objects that a label selector finds in the namespace, or in the
   * cluster for cluster-wide kinds.
   */
  async removeByLabel(plural: string, labelSelector: string, options: object = {}): Promise<void> {
    await this.request('DELETE', this.path(plural), { query: { labelSelector }, body: options });
  }

  /** Waits until the object matches `pattern`, and returns it. */
  async untilMatches(
    plural: string,
    name: string,
    pattern: unknown,
    timeoutMs = defaultTimeoutMs,
    target: RequestTarget = {},
  ): Promise<ApiObject> {
    let latestObject: ApiObject | undefined;
    await this.retryUntilNoProblem(
      async () => {
        latestObject = await this.read(plural, name, target);
        return findMismatch(latestObject, pattern);
      },
      `${plural} ${name}`,
      timeoutMs,
    );
    return latestObject as ApiObject;
  }

  /** Waits until the list's items match `pattern` (a list, or a function of the items), and returns them. */
  async untilListMatches(
    plural: string,
    labelSelector: string | undefined,
    pattern: unknown,
    timeoutMs = defaultTimeoutMs,
  ): Promise<ApiObject[]> {
    let items: ApiObject[] = [];
    await this.retryUntilNoProblem(
      async () => {
        items = (await this.list(plural, { labelSelector })).items;
        const mismatch = findMismatch(items, pattern);
        return mismatch === undefined
          ? undefined
          : `${items.length} there (${items.map(({ metadata }) => metadata.name).join(', ')}): ${mismatch.slice(0, 200)}`;
      },
      plural,
      timeoutMs,
    );
    return items;
  }

  /** Waits until reading the object returns 404. */
  async untilGone(
    plural: string,
    name = this.id,
    timeoutMs = defaultTimeoutMs,
    target: RequestTarget = {},
  ): Promise<void> {
    await this.retryUntilNoProblem(
      async () => {
        const { code } = await this.rawRequest('GET', this.path(plural, name, target));
        return code === 404 ? undefined : `still there (${code})`;
      },
      `${plural} ${name}`,
      timeoutMs,
    );
  }

  /**
   * Retries `findProblem` until it returns undefined instead of a problem. A `ApiResponseError` also causes a
   * retry.
   */
  async retryUntilNoProblem(
    findProblem: () => Promise<string | undefined>,
    description: string,
    timeoutMs = defaultTimeoutMs,
  ): Promise<void> {
    const deadlineMs = performance.now() + timeoutMs;
    for (let pauseMs = pollMsMin; ; pauseMs = Math.min(pauseMs * 1.5, pollMsMax)) {
      const problem = await findProblem().catch((error: unknown) => {
        if (error instanceof ApiResponseError) return error.message;
        throw error;
      });
      if (problem === undefined) return;
      if (performance.now() > deadlineMs)
        throw new Error(`${description} after ${Math.round(timeoutMs / 1000)} s: ${problem}`);
      await sleep(pauseMs);
    }
  }

  /**
   * Checks that a request is refused with a matching status code and message. `code` is a number or a
   * predicate.
   */
  async expectRejected(
    code: unknown,
    messagePattern: RegExp,
    request: Promise<unknown>,
  ): Promise<ApiResponseError> {
    const response = await request.then(
      (done) => ({ done }),
      (error: unknown) => error,
    );
    if (!(response instanceof ApiResponseError)) {
      if (response instanceof Error) throw response;
      throw new Error(`accepted, not refused like ${messagePattern}: ${formatValue(response)}`);
    }
    const problem = findMismatch(response, { code, message: messagePattern });
    if (problem !== undefined) throw new Error(`refused with ${response.code}: ${problem}`);
    return response;
  }

  /** Opens a watch of the namespace's objects, or of all objects if the kind is cluster-scoped. */
  async watch(plural: string, query: CallOptions['query'] = {}): Promise<Watch> {
    const path = this.path(plural);
    const response = await this.connection.watch(path, query);
    const watch = new Watch(response);
    this.onTeardown(async () => watch.close());
    expect(response.statusCode, 200, `watch of ${plural}`);
    return watch;
  }

  sleep(ms: number): Promise<void> {
    return sleep(ms);
  }

  #findResource(plural: string): Resource {
    return this.#customResources.get(plural) ?? resourceOf(plural);
  }

  /** Pods are refused until their namespace has its default service account. */
  #untilServiceAccount(namespace: string): Promise<unknown> {
    const waitForAccount = () =>
      this.untilMatches('serviceaccounts', 'default', {}, defaultTimeoutMs, { namespace });
    if (namespace !== this.id) return waitForAccount();
    this.#serviceAccountReady ??= waitForAccount();
    return this.#serviceAccountReady;
  }
}

function withBuiltInImages(manifest: Manifest): Manifest {
  return JSON.parse(JSON.stringify(manifest), (key, value) =>
    key === 'image' && /^(busybox|node)(:|$)/.test(String(value)) ? `kubelab/${value}` : value,
  );
}

function asApiObject(value: unknown): ApiObject {
  return value as ApiObject;
}
