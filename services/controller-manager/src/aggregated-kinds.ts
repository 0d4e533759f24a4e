import {
  type APIService,
  ApiError,
  deepEqual,
  isObject,
  type KindInfo,
  qualifiedResource,
} from '@kubelab/api';
import { type CallContext, type Informer, runWorkers, WorkQueue } from '@kubelab/client';
import { isTrue } from './common/conditions.js';
import type { ControllerContext } from './controller.js';
import { apiServiceKind } from './kinds.js';

/**
 * Discovery is repeated periodically, because an extension API server can change its resources without a
 * change of its APIService.
 */
const discoveryIntervalMs = 30_000;

export interface KindHandlers {
  /** Called when the API starts to serve a kind. */
  added(kind: KindInfo): void;
  /** Called when the API no longer serves a kind. */
  removed(kind: KindInfo): void;
}

interface Discovery {
  /** Each resource appears once, in the version with the highest priority. */
  readonly kinds: KindInfo[];
  /** The `GROUP/VERSION` of each API that is unavailable. */
  readonly unavailableApis: string[];
}

const isAggregated = (apiService: APIService | undefined) => apiService?.spec?.service !== undefined;

/** Runs discovery against the aggregated APIs (APIServices that are backed by a Service). Uses no cache. */
export async function discoverAggregatedKinds(
  context: ControllerContext,
  callContext: CallContext,
): Promise<Discovery> {
  const { items } = await context.client.for<APIService>(apiServiceKind).list({}, callContext);
  const apiServices = items.filter(isAggregated);
  apiServices.sort((a, b) => (a.spec?.versionPriority ?? 0) - (b.spec?.versionPriority ?? 0));
  const kindsByResource = new Map<string, KindInfo>();
  const unavailableApis: string[] = [];
  for (const apiService of apiServices) {
    const kinds = await readKinds(context, apiService, callContext);
    if (kinds === undefined) unavailableApis.push(`${apiService.spec?.group}/${apiService.spec?.version}`);
    for (const kind of kinds ?? []) kindsByResource.set(qualifiedResource(kind), kind);
  }
  return { kinds: [...kindsByResource.values()], unavailableApis: unavailableApis.sort() };
}

/** Returns undefined if the API is unavailable. */
async function readKinds(
  { client }: ControllerContext,
  { spec, status }: APIService,
  callContext: CallContext,
): Promise<KindInfo[] | undefined> {
  if (!isTrue(status?.conditions, 'Available')) return undefined;
  const { group = '', version = '' } = spec ?? {};
  try {
    return parseResourceList(await client.read(`/apis/${group}/${version}`, {}, callContext), {
      group,
      version,
    });
  } catch (error) {
    if (error instanceof ApiError) return undefined;
    throw error;
  }
}

function parseResourceList(
  list: unknown,
  { group, version }: Pick<KindInfo, 'group' | 'version'>,
): KindInfo[] {
  const resources = isObject(list) && Array.isArray(list.resources) ? list.resources.filter(isObject) : [];
  const entries = resources.map(({ name, kind, namespaced, verbs }) => ({
    resource: String(name),
    kind: String(kind),
    namespaced: namespaced === true,
    verbs: Array.isArray(verbs) ? verbs.map(String) : [],
  }));
  const subresourcesOf = (parent: string) =>
    entries
      .filter(({ resource }) => resource.startsWith(`${parent}/`))
      .map(({ resource, verbs }) => ({ name: resource.slice(parent.length + 1), verbs }));
  // Adapters for metrics list thousands of resources that can only be read, and no controller needs those.
  return entries
    .filter(({ resource, verbs }) => !resource.includes('/') && verbs.some((verb) => verb !== 'get'))
    .map((entry) => ({
      ...entry,
      group,
      version,
      listKind: `${entry.kind}List`,
      singular: entry.kind.toLowerCase(),
      shortNames: [],
      categories: [],
      subresources: subresourcesOf(entry.resource),
      schema: `custom ${group}/${version} ${entry.kind}`,
      createOnUpdate: false,
      hasGeneration: false,
      hasStatus: false,
    }));
}

export const isGarbageCollectable = ({ verbs }: KindInfo) =>
  ['list', 'watch', 'delete'].every((verb) => verbs.includes(verb));

/** Keeps the kinds of the available aggregated APIs up to date. */
class AggregatedKindTracker {
  kinds: readonly KindInfo[] = [];
  readonly #subscribers: KindHandlers[] = [];

  constructor(context: ControllerContext, apiServices: Informer<APIService>) {
    const queue = new WorkQueue(context.world);
    apiServices.addHandlers({
      changed: (apiService, old) => (isAggregated(apiService) || isAggregated(old)) && queue.add('all'),
      deleted: (apiService) => isAggregated(apiService) && queue.add('all'),
    });
    context.stopSignal.addEventListener('abort', () => queue.stop(), { once: true });
    const refresh = async (_key: string, callContext: CallContext) => {
      const { kinds } = await discoverAggregatedKinds(context, callContext);
      if (!context.stopSignal.aborted) this.#replaceKinds(kinds);
      return apiServices.list().some(isAggregated) ? { requeueAfterMs: discoveryIntervalMs } : undefined;
    };
    void runWorkers(queue, refresh, { workers: 1, log: context.log, name: 'discovery' });
  }

  /** Reports the kinds that can be listed, watched and deleted. Call it while the controller starts. */
  subscribe(handlers: KindHandlers): void {
    this.#subscribers.push(handlers);
  }

  #replaceKinds(discoveredKinds: readonly KindInfo[]): void {
    const previousKinds = this.kinds;
    // Reuse the KindInfo object of an unchanged kind, because shared informers are keyed by that object.
    this.kinds = discoveredKinds.map(
      (kind) => previousKinds.find((previousKind) => deepEqual(previousKind, kind)) ?? kind,
    );
    for (const subscriber of this.#subscribers) {
      for (const kind of previousKinds.filter(isGarbageCollectable))
        if (!this.kinds.includes(kind)) subscriber.removed(kind);
      for (const kind of this.kinds.filter(isGarbageCollectable))
        if (!previousKinds.includes(kind)) subscriber.added(kind);
    }
  }
}

const trackersByInformer = new WeakMap<Informer<APIService>, AggregatedKindTracker>();

/** Returns the tracker of the kinds that aggregated APIs serve. All running controllers share one tracker. */
export function getAggregatedKinds(context: ControllerContext): AggregatedKindTracker {
  const apiServices = context.informer<APIService>(apiServiceKind, { isOptional: true });
  const tracker = trackersByInformer.get(apiServices) ?? new AggregatedKindTracker(context, apiServices);
  trackersByInformer.set(apiServices, tracker);
  return tracker;
}
