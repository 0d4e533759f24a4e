import {
  ApiError,
  crdKind,
  deepEqual,
  type KindInfo,
  type KubeObject,
  type Namespace,
  namespaceKind,
  type Pod,
  podKind,
  qualifiedResource,
  statusErrors,
} from '@kubelab/api';
import { type CallContext, ignoringNotFound, isKindServed, type KindClient } from '@kubelab/client';
import { timingsOf } from '@kubelab/world';
import type { Controller, ControllerContext } from '../../controller.js';
import { discoverKinds, isFromCrd } from '../../custom-kinds.js';
import {
  computeNamespaceConditions,
  contentWhilePodsRemain,
  type NamespaceContent,
} from './namespace-conditions.js';

const requeueMinMs = 500;
/** The longest delay before the next check while finalizers remain, as in Kubernetes. */
const requeueMaxMs = 8_000;
const finalizer = 'kubernetes';

const isEmpty = ({ countsByKind, failures }: NamespaceContent) => countsByKind.size + failures.length === 0;

/**
 * Deletes the content of a terminating namespace, kind by kind, and removes its
 * finalizer when nothing is left. The apiserver's transactions keep new objects out of such a namespace, and
 * the controller reads the namespace, the kinds and the objects live, so one empty pass is proof.
 */
export const namespaceController: Controller = {
  name: 'namespace',
  workers: 10,
  start: (context, queue) => {
    context.informer<Namespace>(namespaceKind).addHandlers({
      // React only to the beginning of the deletion, because the controller's own status writes must not
      // trigger an immediate reconciliation.
      changed: (namespace, old, trace) => {
        const wasActive = old?.metadata.deletionTimestamp === undefined;
        if (namespace.metadata.deletionTimestamp === undefined || !wasActive) return;
        const delayMs = timingsOf(context.world).namespaceDeletionDelayMs;
        if (delayMs === 0) queue.add(namespace.metadata.name, trace);
        else queue.addAfter(namespace.metadata.name, delayMs, trace);
      },
    });
    return (name, callContext) => reconcile(context, name, callContext);
  },
};

async function reconcile(
  context: ControllerContext,
  name: string,
  callContext: CallContext,
): Promise<{ requeueAfterMs: number } | undefined> {
  // The cache may still show a predecessor of the same name.
  const namespace = await getNamespace(context, name, callContext);
  if (namespace?.metadata.deletionTimestamp === undefined) return undefined;
  if (!namespace.spec?.finalizers?.length) return undefined;
  const discovery = await discoverKinds(context, callContext);
  const nonPodKinds = discovery.kinds.filter(
    (kind) => kind.namespaced && kind !== podKind && kind.verbs.includes('delete'),
  );
  const remainingContent: NamespaceContent = {
    countsByKind: new Map(),
    countsByFinalizer: new Map(),
    failures: [...discovery.failures],
  };
  // Other apiservers, such as aggregated ones, may store a create late, so repeat until a pass finds nothing.
  let deletedCount = await deleteContent(context, namespace, nonPodKinds, remainingContent, callContext);
  while (deletedCount > 0 && isEmpty(remainingContent))
    deletedCount = await deleteContent(context, namespace, nonPodKinds, remainingContent, callContext);
  const sinceDeletionMs = context.world.clock.nowMs() - Date.parse(namespace.metadata.deletionTimestamp);
  // The keys are `RESOURCE.GROUP`, and the group of pods is empty.
  const contentToReport = remainingContent.countsByKind.has('pods.')
    ? contentWhilePodsRemain(name, hasOverduePods(context, name, remainingContent, sinceDeletionMs))
    : remainingContent;
  const latestNamespace = await writeConditions(
    context,
    namespace,
    { ...contentToReport, undiscoveredApis: discovery.unavailableApis },
    callContext,
  );
  const [failure] = remainingContent.failures;
  if (failure !== undefined) throw failure;
  // An unavailable API may have objects in the namespace.
  if (!isEmpty(remainingContent) || discovery.unavailableApis.length > 0) {
    // Back off, so that namespaces that are stuck do not occupy all workers.
    return { requeueAfterMs: Math.min(requeueMaxMs, Math.max(requeueMinMs, sinceDeletionMs / 10)) };
  }
  const finalizers = (namespace.spec?.finalizers ?? []).filter((entry) => entry !== finalizer);
  const body = { ...latestNamespace, spec: { ...namespace.spec, finalizers } };
  await ignoringNotFound(
    context.client.for<Namespace>(namespaceKind).put({ name }, 'finalize', body, callContext),
  );
  return undefined;
}

function getNamespace(
  { client }: ControllerContext,
  name: string,
  callContext: CallContext,
): Promise<Namespace | undefined> {
  return ignoringNotFound(client.for<Namespace>(namespaceKind).get(undefined, name, callContext));
}

/**
 * Whether the remaining pods are past their grace period although no finalizer holds them, for example on a
 * failed node.
 */
function hasOverduePods(
  context: ControllerContext,
  namespace: string,
  remainingContent: NamespaceContent,
  sinceDeletionMs: number,
): boolean {
  if (remainingContent.countsByFinalizer.size > 0) return false;
  const pods = context.informer<Pod>(podKind, { isOptional: true }).inNamespace(namespace);
  return (
    pods.length > 0 &&
    pods.every(({ spec }) => (spec?.terminationGracePeriodSeconds ?? 0) * 1_000 <= sinceDeletionMs)
  );
}

/** Returns the number of deleted objects. */
async function deleteContent(
  context: ControllerContext,
  namespace: Namespace,
  nonPodKinds: readonly KindInfo[],
  remainingContent: NamespaceContent,
  callContext: CallContext,
): Promise<number> {
  // Delete pods first, so that policies and quotas stay in force while they run (KEP-5080).
  let deletedCount = await deleteObjectsOfKind(context, namespace, podKind, remainingContent, callContext);
  if (remainingContent.countsByKind.size > 0) return deletedCount;
  for (const kind of nonPodKinds)
    deletedCount += await deleteObjectsOfKind(context, namespace, kind, remainingContent, callContext);
  return deletedCount;
}

/** Deletes the objects of one kind. Errors are recorded, so that the other kinds are still deleted. */
async function deleteObjectsOfKind(
  context: ControllerContext,
  { metadata: { name: namespace, uid } }: Namespace,
  kind: KindInfo,
  remainingContent: NamespaceContent,
  callContext: CallContext,
): Promise<number> {
  const client = context.client.for(kind);
  const increment = (counts: Map<string, number>, key: string) => counts.set(key, (counts.get(key) ?? 0) + 1);
  // A user may remove the finalizer and create the namespace again while this pass is running.
  const deleteUnlessReplaced = async (objects: readonly KubeObject[]) => {
    if ((await getNamespace(context, namespace, callContext))?.metadata.uid !== uid)
      throw statusErrors.modified(namespaceKind, namespace);
    await deleteAll(client, namespace, objects, callContext);
  };
  try {
    if (!kind.verbs.includes('list')) {
      await deleteUnlessReplaced([]);
      return 0;
    }
    const { items } = await client.list({ namespace }, callContext);
    const liveObjects = items.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
    if (liveObjects.length > 0) await deleteUnlessReplaced(liveObjects);
    const remainingObjects =
      liveObjects.length === 0 ? items : (await client.list({ namespace }, callContext)).items;
    for (const { metadata } of remainingObjects) {
      increment(remainingContent.countsByKind, `${kind.resource}.${kind.group}`);
      for (const finalizerName of metadata.finalizers ?? [])
        increment(remainingContent.countsByFinalizer, finalizerName);
    }
    return liveObjects.length;
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    if (error.code !== 404 || !(await isKindRemoved(context, kind, callContext)))
      remainingContent.failures.push(error);
    return 0;
  }
}

/**
 * Deletes the objects one by one if the API does not support deletecollection, as is the case for some
 * aggregated APIs.
 */
async function deleteAll(
  client: KindClient<KubeObject>,
  namespace: string,
  objects: readonly KubeObject[],
  callContext: CallContext,
): Promise<void> {
  if (client.kind.verbs.includes('deletecollection')) return client.deleteCollection(namespace, callContext);
  for (const { metadata } of objects) {
    const options = { propagationPolicy: 'Background', preconditions: { uid: metadata.uid } };
    await ignoringNotFound(client.delete(metadata, options, callContext));
  }
}

/**
 * Whether a kind is not served. A 404 from a list request does not prove that, because it can also occur
 * while a CRD is being updated.
 */
async function isKindRemoved(
  { client }: ControllerContext,
  kind: KindInfo,
  callContext: CallContext,
): Promise<boolean> {
  if (!isFromCrd(kind)) return !(await isKindServed(client, kind, callContext));
  const definition = client.for(crdKind).get(undefined, qualifiedResource(kind), callContext);
  return (await ignoringNotFound(definition)) === undefined;
}

/** Writes the conditions and returns the updated namespace. */
async function writeConditions(
  context: ControllerContext,
  namespace: Namespace,
  content: NamespaceContent,
  callContext: CallContext,
): Promise<Namespace> {
  const currentConditions = namespace.status?.conditions;
  const conditions = computeNamespaceConditions(currentConditions, content, context.world.clock.nowMs());
  if (deepEqual(conditions, currentConditions)) return namespace;
  const updatedNamespace = { ...namespace, status: { ...namespace.status, conditions } };
  return (
    (await ignoringNotFound(
      context.client.for<Namespace>(namespaceKind).updateStatus(updatedNamespace, callContext),
    )) ?? updatedNamespace
  );
}
