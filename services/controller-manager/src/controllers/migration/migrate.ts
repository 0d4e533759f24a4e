import {
  ApiError,
  type CustomResourceDefinition,
  convertedKinds,
  crdKind,
  type KindInfo,
  type KubeObject,
  kindsOf,
  qualifiedResource,
  type StorageVersionMigration,
} from '@kubelab/api';
import { type CallContext, ignoringNotFound, isConflict, isNotFound, keyOf } from '@kubelab/client';
import { discoverAggregatedKinds } from '../../aggregated-kinds.js';
import { isTrue, withCondition } from '../../common/conditions.js';
import type { ControllerContext } from '../../controller.js';
import { kindOfCrd } from '../../custom-kinds.js';
import { migrationKind } from '../../kinds.js';

/** How long to wait for a missing resource. A CRD may be applied together with its migration. */
const resourceWaitMsMax = 60_000;
const retryMs = 2_000;

interface MigrationPhase {
  readonly type: 'Running' | 'Succeeded' | 'Failed';
  readonly message: string;
}

const runningPhase: MigrationPhase = { type: 'Running', message: 'The migration is running' };

/**
 * Runs a StorageVersionMigration: rewrites all objects of a resource, so that they are stored in the current
 * storage version. Throws if the attempt must be repeated. A retry starts over, but the writes of objects
 * that are already migrated are no-ops.
 */
export async function migrate(
  context: ControllerContext,
  migration: StorageVersionMigration,
  callContext: CallContext,
): Promise<{ requeueAfterMs: number } | undefined> {
  const { client, world } = context;
  const name = qualifiedResource({ group: '', resource: '', ...migration.spec?.resource });
  const definition = await ignoringNotFound(
    client.for<CustomResourceDefinition>(crdKind).get(undefined, name, callContext),
  );
  // Besides the built-in and aggregated kinds, a migration may name a view: a kind whose objects are stored
  // as another kind.
  const knownKinds = [
    ...kindsOf(world),
    ...convertedKinds,
    ...(await discoverAggregatedKinds(context, callContext)).kinds,
  ];
  const kind = definition
    ? kindOfCrd(definition)
    : knownKinds.find((candidate) => qualifiedResource(candidate) === name);
  if (kind === undefined) {
    const ageMs = world.clock.nowMs() - Date.parse(migration.metadata.creationTimestamp ?? '');
    if (ageMs < resourceWaitMsMax) return { requeueAfterMs: retryMs };
    await updateMigrationStatus(
      context,
      migration,
      { type: 'Failed', message: 'resource does not exist in discovery' },
      callContext,
    );
    return undefined;
  }
  const { items, resourceVersion } = await client.for(kind).list({}, callContext);
  const runningMigration = await updateMigrationStatus(
    context,
    { ...migration, status: { resourceVersion, ...migration.status } },
    runningPhase,
    callContext,
  );
  if (definition) await updateCrdStatus(context, definition, runningPhase, callContext);
  const outcome = await rewriteObjects(context, kind, items, callContext);
  // Update the CRD first, so that a client which waits for the migration may remove old versions.
  if (definition) await updateCrdStatus(context, definition, outcome, callContext);
  await updateMigrationStatus(context, runningMigration, outcome, callContext);
  return undefined;
}

async function rewriteObjects(
  { client, stopSignal }: ControllerContext,
  kind: KindInfo,
  objects: readonly KubeObject[],
  callContext: CallContext,
): Promise<MigrationPhase> {
  for (const object of objects) {
    const patch = { metadata: { resourceVersion: object.metadata.resourceVersion } };
    try {
      await client.for(kind).patch(object, 'merge', patch, { ...callContext, signal: stopSignal });
    } catch (error) {
      // Another client has written or deleted the object since the list, which migrates it too.
      if (isConflict(error) || isNotFound(error)) continue;
      if (!(error instanceof ApiError) || error.code === 429 || error.code >= 500) throw error;
      return { type: 'Failed', message: `${keyOf(object)} cannot be written: ${error.message}` };
    }
  }
  return { type: 'Succeeded', message: 'The migration has succeeded' };
}

function updateMigrationStatus(
  { client, world }: ControllerContext,
  migration: StorageVersionMigration,
  { type, message }: MigrationPhase,
  callContext: CallContext,
): Promise<StorageVersionMigration> {
  const nowMs = world.clock.nowMs();
  const reason = type === 'Running' ? 'MigrationRunning' : `StorageVersionMigration${type}`;
  const condition = { type, status: 'True', reason, message, lastTransitionTime: '' };
  let conditions = withCondition(migration.status?.conditions, condition, nowMs);
  if (type !== 'Running' && isTrue(conditions, 'Running'))
    conditions = withCondition(conditions, { ...condition, type: 'Running', status: 'False' }, nowMs);
  const status = { ...migration.status, conditions };
  return client
    .for<StorageVersionMigration>(migrationKind)
    .updateStatus({ ...migration, status }, callContext);
}

/**
 * Old versions are removed from `storedVersions` only if the CRD has not changed since the migration started.
 */
async function updateCrdStatus(
  { client, world }: ControllerContext,
  { metadata: initialMetadata }: CustomResourceDefinition,
  { type, message }: MigrationPhase,
  callContext: CallContext,
): Promise<void> {
  const crdClient = client.for<CustomResourceDefinition>(crdKind);
  const definition = await crdClient.get(undefined, initialMetadata.name, callContext);
  const { uid, generation } = definition.metadata;
  const isUnchanged = uid === initialMetadata.uid && generation === initialMetadata.generation;
  const condition = {
    type: 'StorageMigrating',
    status: type === 'Running' ? 'True' : 'False',
    reason: `Migration${type}`,
    message: isUnchanged
      ? message
      : `${message}; the stored versions stay, because the definition has changed`,
    observedGeneration: generation,
  };
  const conditions = withCondition(definition.status?.conditions, condition, world.clock.nowMs());
  const status = { ...definition.status, conditions };
  if (type === 'Succeeded' && isUnchanged)
    status.storedVersions = definition.spec?.versions
      .filter(({ storage }) => storage)
      .map(({ name }) => name);
  await crdClient.updateStatus({ ...definition, status }, callContext);
}
