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
import { type CallContext, ignoringNotFound, isConflict, keyOf } from '@kubelab/client';
import type { Controller, ControllerContext } from '../controller.js';
import { watchCustomKinds } from '../custom-kinds.js';

/** Several deletions within this time cause a single recount. */
const debounceMs = 100;
/** A kind that cannot be listed must not occupy a worker for long. */
const listDeadlineMs = 10_000;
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
      for (const quota of namespace === undefined ? quotas.list() : quotas.inNamespace(namespace))
        if (limitsKind(quota, kind)) queue.addAfter(keyOf(quota), debounceMs);
    });
    for (const kind of alwaysWatchedKinds) watchUsage(kind);
    const servedKinds = new Set(kindsOf(context.world));
    const watchLimitedKinds = (quota: ResourceQuota) => {
      const limitedKinds = [...servedKinds].filter((kind) => kind.namespaced && limitsKind(quota, kind));
      for (const kind of limitedKinds) watchUsage(kind);
      return limitedKinds;
    };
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
      return recountUsage(context, quota, watchLimitedKinds, callContext);
    };
  },
};

/**
 * Returns a function that starts watching a kind. The watch calls `onUsageChange` for each object that is
 * deleted or whose usage or scopes have changed, and without a namespace after a list, which may hide such
 * changes.
 */
function follower(
  context: ControllerContext,
  onUsageChange: (namespace: string | undefined, kind: KindInfo) => void,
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
    context.informer<KubeObject>(kind, { isOptional: true }).addHandlers({
      listed: () => onUsageChange(undefined, kind),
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
  const quota = await ignoringNotFound(client.get(namespace, name, callContext));
  if (quota === undefined) return undefined;
  const hard = quota.spec?.hard ?? {};
  const resourcesOf = (kind: KindInfo) =>
    Object.keys(hard).filter((resource) => quotaAppliesToKind(resource, kind));
  const nowMs = context.world.clock.nowMs();
  let counted: Resources = {};
  const failures = new Map<KindInfo, ApiError>();
  for (const kind of limitedKindsOf(quota)) {
    try {
      const listContext = { deadlineMs: listDeadlineMs, ...callContext };
      const { items } = await context.client.for(kind).list({ namespace }, listContext);
      counted = { ...Object.fromEntries(resourcesOf(kind).map((resource) => [resource, '0'])), ...counted };
      for (const item of items)
        if (matchesQuotaScopes(quota, kind, item))
          counted = addResources(counted, pickLimitedResources(quotaUsage(kind, item, nowMs), hard));
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      failures.set(kind, error);
    }
  }
  // The resources of a kind that is not served, or cannot be listed, keep the usage in the status, if any.
  const unknownResources = [...failures.keys()].flatMap(resourcesOf);
  const used = {
    ...pickLimitedResources(quota.status?.used ?? {}, hard),
    ...Object.fromEntries(
      Object.entries(counted).filter(([resource]) => !unknownResources.includes(resource)),
    ),
  };
  const status = { hard: { ...hard }, used };
  try {
    if (!deepEqual({ hard: {}, used: {}, ...quota.status }, status))
      await ignoringNotFound(client.updateStatus({ ...quota, status }, callContext));
  } catch (error) {
    // An object was admitted in the meantime, so count again.
    if (isConflict(error)) return { requeueAfterMs: debounceMs };
    throw error;
  }
  const [failure] = failures.values();
  if (failure !== undefined) throw failure;
  return { requeueAfterMs: resyncMs };
}

function pickLimitedResources(list: Resources, hard: Resources): Resources {
  return Object.fromEntries(Object.entries(list).filter(([name]) => hard[name] !== undefined));
}
