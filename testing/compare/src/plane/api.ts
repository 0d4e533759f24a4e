import type { KubeObject } from '@kubelab/api';
import type { CallOptions, Connection, Resource } from '@kubelab/e2e/connection';
import type { ApiResult, Request } from '../contract.js';

/** A resource as the server's discovery describes it. */
export interface ServedResource extends Resource {
  readonly group: string;
  readonly canWatch: boolean;
}

interface Discovery {
  readonly items: readonly {
    readonly metadata: { readonly name?: string };
    readonly versions: readonly {
      readonly version: string;
      readonly resources?: readonly {
        readonly resource: string;
        readonly responseKind?: { readonly kind: string };
        readonly scope: string;
        readonly verbs: readonly string[];
      }[];
    }[];
  }[];
}

const callOptionsOf = ({ body = '', headers }: Request): CallOptions => ({
  body,
  headers: { 'user-agent': 'compare', accept: 'application/json, */*', ...headers },
});

/**
 * Sends requests to the apiserver of Kubernetes or of kubelab. Resources are looked up through API discovery,
 * and not taken from kubelab's tables.
 */
export class Api {
  readonly connection: Connection;
  #resources: readonly ServedResource[] = [];

  constructor(connection: Connection) {
    this.connection = connection;
  }

  async send(request: Request): Promise<ApiResult> {
    const response = await this.connection.call(
      request.method ?? 'GET',
      request.path,
      callOptionsOf(request),
    );
    const isJson = response.headers['content-type']?.startsWith('application/json') === true;
    return {
      code: response.code,
      warnings: response.headers.warning?.split(/, ?(?=299 - ")/) ?? [],
      // Fall back to the raw text if the body is not a single JSON value, as for a watch or a HEAD request.
      body: (isJson ? response.body : undefined) ?? response.text,
    };
  }

  /** Returns undefined if the status code is in `toleratedCodes`, and throws for other failures. */
  async sendOrThrow<T = KubeObject>(
    request: Request,
    toleratedCodes: readonly number[] = [],
  ): Promise<T | undefined> {
    const { method = 'GET', path } = request;
    return (await this.connection.callOrThrow(method, path, callOptionsOf(request), toleratedCodes)) as
      | T
      | undefined;
  }

  /** Returns all resources, with the preferred version of each first. */
  async discover(): Promise<readonly ServedResource[]> {
    const headers = { accept: 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList' };
    const discoveryLists = await Promise.all(
      ['/api', '/apis'].map((path) => this.sendOrThrow<Discovery>({ path, headers })),
    );
    this.#resources = discoveryLists.flatMap((list) => list?.items ?? []).flatMap(resourcesOf);
    return this.#resources;
  }

  /** Finds a resource by a name such as `pods` or `events.events.k8s.io`. */
  findResource(name: string): Promise<ServedResource> {
    return this.#find(name, ({ plural, group }) => name === plural || name === `${plural}.${group}`);
  }

  /** Finds the resource for the object's apiVersion and kind. */
  resourceFor({ apiVersion, kind }: KubeObject): Promise<ServedResource> {
    return this.#find(kind, (resource) => resource.apiVersion === apiVersion && resource.kind === kind);
  }

  async #find(name: string, matches: (resource: ServedResource) => boolean): Promise<ServedResource> {
    const found = this.#resources.find(matches) ?? (await this.discover()).find(matches);
    if (found === undefined) throw new Error(`the server has no resource ${name}`);
    return found;
  }
}

function resourcesOf({
  metadata: { name: group = '' },
  versions,
}: Discovery['items'][number]): ServedResource[] {
  return versions.flatMap(({ version, resources = [] }) =>
    resources.map(({ resource, responseKind, scope, verbs }) => ({
      group,
      apiVersion: group === '' ? version : `${group}/${version}`,
      kind: responseKind?.kind ?? '',
      plural: resource,
      namespaced: scope === 'Namespaced',
      canWatch: verbs.includes('watch'),
    })),
  );
}
