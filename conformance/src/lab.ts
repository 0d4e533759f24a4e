import { setTimeout as sleep } from 'node:timers/promises';
import {
  type Call,
  type Connection,
  type HttpResult,
  patchTypes,
  pathOf,
  Refusal,
  type Resource,
} from '@kubelab/e2e/connection';
import { difference, expect, shown } from './match.js';
import { resourceOf } from './resources.js';
import type { Draft, Thing, ThingList } from './thing.js';
import { Watch } from './watch.js';
import type { WebhookServer } from './webhook-server.js';

/** Selects a subresource, or a namespace other than the lab's. */
export interface Place {
  readonly namespace?: string;
  readonly sub?: string;
  readonly query?: Call['query'];
}

const waitLimitMs = 30_000;
const pollFirstMs = 30;
const pollLastMs = 500;

/**
 * The test fixture of one check: a namespace of its own, and requests that throw a RequestError unless they
 * succeed.
 */
export class Lab {
  /** The namespace's name. It is unique in the cluster, so it also names and labels cluster-wide objects. */
  readonly id: string;
  readonly connection: Connection;
  readonly webhooks: WebhookServer;
  readonly #undo: (() => Promise<unknown>)[] = [];
  readonly #customResources = new Map<string, Resource>();
  #account: Promise<unknown> | undefined;

  constructor({ connection, webhooks }: Pick<Lab, 'connection' | 'webhooks'>, id: string) {
    this.connection = connection;
    this.webhooks = webhooks;
    this.id = id;
  }

  async begin(): Promise<void> {
    await this.request('POST', '/api/v1/namespaces', {
      body: { metadata: { name: this.id, labels: { lab: this.id } } },
    });
    this.later(() => this.connection.call('DELETE', `/api/v1/namespaces/${this.id}`));
  }

  /** Undoes what the behaviour did, in the reverse order. */
  async end(): Promise<void> {
    for (const undo of this.#undo.reverse()) await undo().catch(() => undefined);
  }

  /** Runs `undo` at the end, whether the behaviour passes or fails. */
  later(undo: () => Promise<unknown>): void {
    this.#undo.push(undo);
  }

  /** Makes a custom resource known to the other methods. */
  know(resource: Resource): void {
    this.#customResources.set(resource.plural, resource);
  }

  request(method: string, path: string, call?: Call): Promise<unknown> {
    return this.connection.must(method, path, call);
  }

  call(method: string, path: string, call?: Call): Promise<HttpResult> {
    return this.connection.call(method, path, call);
  }

  path(plural: string, name?: string, { namespace = this.id, sub }: Place = {}): string {
    const path = pathOf(this.#resource(plural), namespace, name);
    return sub === undefined ? path : `${path}/${sub}`;
  }

  /**
   * Creates an object. apiVersion, kind and a name (the lab's) are filled in; cluster-wide
   * objects are deleted at the end.
   */
  async create(plural: string, draft: Draft, place: Place = {}): Promise<Thing> {
    const { apiVersion, kind, namespaced } = this.#resource(plural);
    if (plural === 'pods') await this.#accountReady(place.namespace ?? this.id);
    const { metadata = {}, ...rest } = draft;
    const name = metadata.generateName === undefined ? { name: this.id } : {};
    const body = { apiVersion, kind, metadata: { ...name, ...metadata }, ...rest };
    const created = thing(
      await this.request('POST', this.path(plural, undefined, place), { body, query: place.query }),
    );
    if (!namespaced && place.query?.dryRun === undefined)
      this.later(() => this.call('DELETE', this.path(plural, created.metadata.name)));
    return created;
  }

  async read(plural: string, name = this.id, place: Place = {}): Promise<Thing> {
    return thing(await this.request('GET', this.path(plural, name, place), { query: place.query }));
  }

  async list(plural: string, query: Call['query'] = {}, place: Place = {}): Promise<ThingList> {
    return (await this.request('GET', this.path(plural, undefined, place), { query })) as ThingList;
  }

  /** Lists over all namespaces. */
  async listAll(plural: string, query: Call['query'] = {}): Promise<ThingList> {
    const path = pathOf(this.#resource(plural));
    return (await this.request('GET', path, { query })) as ThingList;
  }

  /** Reads the object, applies `change` and sends a PUT. Retries after a conflict. */
  async replace(
    plural: string,
    name: string,
    change: (object: Thing) => object,
    place: Place = {},
  ): Promise<Thing> {
    for (let attempt = 0; ; attempt += 1) {
      const current = await this.read(plural, name, place);
      const path = this.path(plural, name, place);
      try {
        return thing(await this.request('PUT', path, { body: change(current) }));
      } catch (error) {
        if (attempt === 10 || !(error instanceof Refusal) || error.code !== 409) throw error;
      }
    }
  }

  async patch(
    plural: string,
    name: string,
    body: unknown,
    { type = 'merge', ...place }: Place & { readonly type?: keyof typeof patchTypes } = {},
  ): Promise<Thing> {
    const call = { body, type: patchTypes[type], query: place.query };
    return thing(await this.request('PATCH', this.path(plural, name, place), call));
  }

  async remove(plural: string, name = this.id, options: object = {}, place: Place = {}): Promise<unknown> {
    return await this.request('DELETE', this.path(plural, name, place), {
      body: options,
      query: place.query,
    });
  }

  /**
   * Deletes the objects that a label selector finds in the namespace, or in the
   * cluster for cluster-wide kinds.
   */
  async removeAll(plural: string, labelSelector: string, options: object = {}): Promise<void> {
    await this.request('DELETE', this.path(plural), { query: { labelSelector }, body: options });
  }

  /** Waits until the object matches `pattern`, and returns it. */
  async until(
    plural: string,
    name: string,
    pattern: unknown,
    limitMs = waitLimitMs,
    place: Place = {},
  ): Promise<Thing> {
    let last: Thing | undefined;
    await this.wait(
      async () => {
        last = await this.read(plural, name, place);
        return difference(last, pattern);
      },
      `${plural} ${name}`,
      limitMs,
    );
    return last as Thing;
  }

  /** Waits until the list's items match `pattern` (a list, or a function of the items), and returns them. */
  async untilList(
    plural: string,
    labelSelector: string | undefined,
    pattern: unknown,
    limitMs = waitLimitMs,
  ): Promise<Thing[]> {
    let items: Thing[] = [];
    await this.wait(
      async () => {
        items = (await this.list(plural, { labelSelector })).items;
        const found = difference(items, pattern);
        return found === undefined
          ? undefined
          : `${items.length} there (${items.map(({ metadata }) => metadata.name).join(', ')}): ${found.slice(0, 200)}`;
      },
      plural,
      limitMs,
    );
    return items;
  }

  /** Waits until reading the object is a 404. */
  async gone(plural: string, name = this.id, limitMs = waitLimitMs, place: Place = {}): Promise<void> {
    await this.wait(
      async () => {
        const { code } = await this.call('GET', this.path(plural, name, place));
        return code === 404 ? undefined : `still there (${code})`;
      },
      `${plural} ${name}`,
      limitMs,
    );
  }

  /** Retries `check` until it returns undefined instead of a problem. A RequestError also causes a retry. */
  async wait(check: () => Promise<string | undefined>, about: string, limitMs = waitLimitMs): Promise<void> {
    const endMs = performance.now() + limitMs;
    for (let pauseMs = pollFirstMs; ; pauseMs = Math.min(pauseMs * 1.5, pollLastMs)) {
      const wrong = await check().catch((error: unknown) => {
        if (error instanceof Refusal) return error.message;
        throw error;
      });
      if (wrong === undefined) return;
      if (performance.now() > endMs)
        throw new Error(`${about} after ${Math.round(limitMs / 1000)} s: ${wrong}`);
      await sleep(pauseMs);
    }
  }

  /** Checks that a request is refused with this code (a pattern) and a message like `words`. */
  async refused(code: unknown, words: RegExp, request: Promise<unknown>): Promise<Refusal> {
    const response = await request.then(
      (done) => ({ done }),
      (error: unknown) => error,
    );
    if (!(response instanceof Refusal)) {
      if (response instanceof Error) throw response;
      throw new Error(`accepted, not refused like ${words}: ${shown(response)}`);
    }
    const wrong = difference(response, { code, message: words });
    if (wrong !== undefined) throw new Error(`refused with ${response.code}: ${wrong}`);
    return response;
  }

  /** Opens a watch of the namespace's objects, or of all for cluster-wide kinds. */
  async watch(plural: string, query: Call['query'] = {}): Promise<Watch> {
    const path = this.path(plural);
    const response = await this.connection.watch(path, query);
    const watch = new Watch(response);
    this.later(async () => watch.close());
    expect(response.statusCode, 200, `watch of ${plural}`);
    return watch;
  }

  sleep(ms: number): Promise<void> {
    return sleep(ms);
  }

  #resource(plural: string): Resource {
    return this.#customResources.get(plural) ?? resourceOf(plural);
  }

  /** Pods are refused until their namespace has its service account. */
  #accountReady(namespace: string): Promise<unknown> {
    const ready = () => this.until('serviceaccounts', 'default', {}, waitLimitMs, { namespace });
    if (namespace !== this.id) return ready();
    this.#account ??= ready();
    return this.#account;
  }
}

function thing(value: unknown): Thing {
  return value as Thing;
}
