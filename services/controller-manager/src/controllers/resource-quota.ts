import {
  ApiError,
  addResources,
  deepEqual,
  type KindInfo,
  type KubeObject,
  kinds,
  kindsOf,
  knownKind,
  matchesQuotaScopes,
  mutableScopeFields,
  quotaAppliesToKind,
  quotaUsage,
  type ResourceQuota,
  type Resources,
} from '@kubelab/api';
import { type CallContext, isNotFound, keyOf } from '@kubelab/client';
import type { Controller, ControllerContext } from '../controller.js';
import { watchCustomKinds } from '../custom-kinds.js';

/** Several deletions within this time cause a single recount. */
const debounceMs = 100;
/** The interval of full recounts, which find changes that caused no watch event. */
const resyncMs = 300_000;

/** Kinds that are always watched, because most quotas depend on them. */
const alwaysWatchedKinds = kinds.filter(
  ({ group, resource }) =>
    group === '' &&
    [
      'pods',
      'services',
      'persistentvolumeclaims',
      'configmaps',
      'secrets',
      'replicationcontrollers',
    ].includes(resource),
);

/**
 * Counts the resources that a namespace's quotas limit, and writes them to the quotas' status. Apiservers add
 * to the usage when they admit objects; this controller subtracts what was released.
 *
 * The result is never too low: the objects are listed after the quota was read, and the status is
 * written only if the quota has not changed since then. Every admission changes the quota in the
 * same transaction as the object.
 */
export const resourceQuotaController: Controller = {
  name: 'resourcequota',
  workers: 2,
  start: (context, queue) => {
    const quotas = context.informer<ResourceQuota>(knownKind('', 'v1', 'ResourceQuota'));
    const watchUsage = follower(context, (namespace, kind) => {
      for (const quota of quotas.list())
        if (quota.metadata.namespace === namespace && limitsKind(quota, kind))
          queue.addAfter(keyOf(quota), debounceMs);
    });
    for (const kind of alwaysWatchedKinds) watchUsage(kind);
    const servedKinds = new Set(kindsOf(context.world));
    const limitedKindsOf = (quota: ResourceQuota) =>
      [...servedKinds].filter((kind) => kind.namespaced && limitsKind(quota, kind));
    const enqueueQuotasFor = (kind: KindInfo) => {
      for (const quota of quotas.list()) if (limitsKind(quota, kind)) queue.add(keyOf(quota));
    };
    watchCustomKinds(context, {
      added: (kind) => {
        servedKinds.add(kind);
        enqueueQuotasFor(kind);
      },
      removed: (kind) => {
        servedKinds.delete(kind);
        context.releaseInformer(kind);
      },
    });
    quotas.addHandlers({
      changed: (quota, old, trace) => {
        // Count each quota when it is first seen: objects may have been deleted while no controller ran.
        if (old === undefined || !deepEqual(quota.spec?.hard ?? {}, quota.status?.hard ?? {}))
          queue.add(keyOf(quota), trace);
      },
    });
    return async (key, callContext) => {
      const quota = quotas.get(key);
      if (quota === undefined) return undefined;
      for (const kind of limitedKindsOf(quota)) watchUsage(kind);
      return recountUsage(context, quota, limitedKindsOf, callContext);
    };
  },
};

/**
 * Returns a function that starts watching a kind. The watch calls `onUsageChange` for each object that is
 * deleted or whose usage or scopes have changed.
 */
function follower(
  context: ControllerContext,
  onUsageChange: (namespace: string, kind: KindInfo) => void,
): (kind: KindInfo) => void {
  const watchedKinds = new WeakSet<KindInfo>();
  return (kind) => {
    if (watchedKinds.has(kind)) return;
    watchedKinds.add(kind);
    const namespaceOf = (object: KubeObject) => object.metadata.namespace ?? '';
    const usageAndScopesOf = (object: KubeObject) => [
      quotaUsage(kind, object),
      mutableScopeFields(kind, object),
    ];
    context.informer<KubeObject>(kind).addHandlers({
      changed: (object, old) => {
        if (old !== undefined && !deepEqual(usageAndScopesOf(object), usageAndScopesOf(old)))
          onUsageChange(namespaceOf(object), kind);
      },
      deleted: (object) => onUsageChange(namespaceOf(object), kind),
    });
  };
}

function limitsKind({ spec }: ResourceQuota, kind: KindInfo): boolean {
  return Object.keys(spec?.hard ?? {}).some((name) => quotaAppliesToKind(name, kind));
}

async function recountUsage(
  context: ControllerContext,
  { metadata: { namespace = '', name } }: ResourceQuota,
  limitedKindsOf: (quota: ResourceQuota) => readonly KindInfo[],
  callContext: CallContext,
): Promise<{ requeueAfterMs: number } | undefined> {
  const client = context.client.for<ResourceQuota>(knownKind('', 'v1', 'ResourceQuota'));
  try {
    const quota = await client.get(namespace, name, callContext);
    const hard = quota.spec?.hard ?? {};
    const limitedKinds = limitedKindsOf(quota);
    // Only resources of a served kind are counted from 0. Other resources keep the usage in the status, if
    // any.
    const countableResources = Object.keys(hard).filter((resource) =>
      limitedKinds.some((kind) => quotaAppliesToKind(resource, kind)),
    );
    let used: Resources = {
      ...pickLimitedResources(quota.status?.used ?? {}, hard),
      ...Object.fromEntries(countableResources.map((resource) => [resource, '0'])),
    };
    const nowMs = context.world.clock.nowMs();
    for (const kind of limitedKinds) {
      const { items } = await context.client.for(kind).list({ namespace }, callContext);
      for (const item of items)
        if (matchesQuotaScopes(quota, kind, item))
          used = addResources(used, pickLimitedResources(quotaUsage(kind, item, nowMs), hard));
    }
    const status = { hard: { ...hard }, used: { ...used } };
    if (!deepEqual({ hard: {}, used: {}, ...quota.status }, status))
      await client.updateStatus({ ...quota, status }, callContext);
  } catch (error) {
    if (isNotFound(error)) return undefined;
    // An object was admitted in the meantime, so count again.
    if (error instanceof ApiError && error.reason === 'Conflict') return { requeueAfterMs: debounceMs };
    throw error;
  }
  return { requeueAfterMs: resyncMs };
}

function pickLimitedResources(list: Resources, hard: Resources): Resources {
  return Object.fromEntries(Object.entries(list).filter(([name]) => hard[name] !== undefined));
}
