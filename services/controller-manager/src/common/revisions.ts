// Manages the ControllerRevisions in which StatefulSets and DaemonSets store their template history.

import {
  ApiError,
  type ControllerRevision,
  isObject,
  type KindInfo,
  type KubeObject,
  type PodTemplateSpec,
  stableHash,
} from '@kubelab/api';
import { type CallContext, ignoringNotFound } from '@kubelab/client';
import type { ControllerContext } from '../controller.js';
import { controllerRevisionKind, daemonSetKind } from '../kinds.js';
import { controllerReference, isOwnedBy } from '../owners.js';
import { claimObjects } from './claim.js';
import { isSameTemplate } from './templates.js';

/** The label with which pods name their revision. Revisions of DaemonSets have it too. */
export const revisionHashLabel = 'controller-revision-hash';
const statefulSetHashLabel = 'controller.kubernetes.io/hash';

export interface RevisionOwner extends KubeObject {
  spec?: { selector: object; template: PodTemplateSpec; revisionHistoryLimit?: number };
  status?: { collisionCount?: number; currentRevision?: string; updateRevision?: string };
}

/** Returns the patch that `kubectl rollout undo` applies to the owner in order to restore the template. */
function revisionDataOf(owner: RevisionOwner): unknown {
  return { spec: { template: { ...owner.spec?.template, $patch: 'replace' } } };
}

/** Returns the template that a revision contains. */
export function templateOf(revision: ControllerRevision | undefined): PodTemplateSpec | undefined {
  const spec = isObject(revision?.data) && isObject(revision.data.spec) ? revision.data.spec : undefined;
  if (spec === undefined || !isObject(spec.template)) return undefined;
  const { $patch: _patch, ...template } = spec.template;
  return template;
}

export function hashOf(revision: ControllerRevision): string {
  const { labels, name } = revision.metadata;
  return labels?.[revisionHashLabel] ?? labels?.[statefulSetHashLabel] ?? name;
}

/**
 * Returns the revisions of the owner's namespace. They come from the apiserver if the cache lacks one that
 * the owner needs. Otherwise a number could be used twice, or a StatefulSet could forget its current
 * revision.
 */
async function listRevisions(
  context: ControllerContext,
  owner: RevisionOwner,
  callContext: CallContext,
): Promise<ControllerRevision[]> {
  const { namespace, generation = 1 } = owner.metadata;
  const revisions = context.informer<ControllerRevision>(controllerRevisionKind).inNamespace(namespace);
  const ownedRevisions = revisions.filter((revision) => isOwnedBy(revision, owner));
  const isCached = (name: string | undefined) =>
    !name || ownedRevisions.some(({ metadata }) => metadata.name === name);
  const isComplete =
    isCached(owner.status?.currentRevision) &&
    isCached(owner.status?.updateRevision) &&
    ownedRevisions.some((revision) => isSameTemplate(templateOf(revision), owner.spec?.template));
  // The first generation has only had one template.
  if (isComplete || generation === 1) return revisions;
  const client = context.client.for<ControllerRevision>(controllerRevisionKind);
  return (await client.list({ namespace }, callContext)).items;
}

async function claimRevisions(
  context: ControllerContext,
  owner: RevisionOwner,
  ownerKind: KindInfo,
  callContext: CallContext,
): Promise<ControllerRevision[]> {
  const claim = {
    owner,
    ownerKind,
    selector: owner.spec?.selector,
    kind: controllerRevisionKind,
    candidates: await listRevisions(context, owner, callContext),
  };
  const claimedRevisions = await claimObjects<ControllerRevision>(context, claim, callContext);
  return claimedRevisions.sort(
    (a, b) => a.revision - b.revision || (a.metadata.name < b.metadata.name ? -1 : 1),
  );
}

export interface Revisions {
  /** All revisions including `update`, oldest first. */
  readonly allRevisions: readonly ControllerRevision[];
  /** The revision of the current template. */
  readonly updateRevision: ControllerRevision;
  readonly collisionCount: number;
}

/**
 * Ensures that the current template has a revision, and returns it with the history. If an old revision has
 * the same template (after a rollback), it gets the highest number; otherwise a new one is created. If the
 * name is already taken by another template, a new hash is computed.
 */
export async function syncRevisions(
  context: ControllerContext,
  owner: RevisionOwner,
  ownerKind: KindInfo,
  callContext: CallContext,
): Promise<Revisions> {
  const existingRevisions = await claimRevisions(context, owner, ownerKind, callContext);
  const client = context.client.for<ControllerRevision>(controllerRevisionKind);
  const data = revisionDataOf(owner);
  const highestNumber = existingRevisions.at(-1)?.revision ?? 0;
  let collisionCount = owner.status?.collisionCount ?? 0;
  const matchingRevision = existingRevisions
    .filter((revision) => isSameTemplate(templateOf(revision), owner.spec?.template))
    .at(-1);
  if (matchingRevision !== undefined) {
    if (matchingRevision.revision === highestNumber)
      return { allRevisions: existingRevisions, updateRevision: matchingRevision, collisionCount };
    const updateRevision = await client.update(
      { ...matchingRevision, revision: highestNumber + 1 },
      callContext,
    );
    const otherRevisions = existingRevisions.filter(
      (revision) => revision.metadata.uid !== updateRevision.metadata.uid,
    );
    return { allRevisions: [...otherRevisions, updateRevision], updateRevision, collisionCount };
  }
  for (;;) {
    const createdRevision = await createRevision(
      context,
      { owner, ownerKind, data, collisionCount, revision: highestNumber + 1 },
      callContext,
    );
    if (createdRevision !== undefined)
      return {
        allRevisions: [...existingRevisions, createdRevision],
        updateRevision: createdRevision,
        collisionCount,
      };
    collisionCount += 1;
  }
}

/** Returns undefined if the name belongs to another template. */
async function createRevision(
  context: ControllerContext,
  revisionSpec: {
    readonly owner: RevisionOwner;
    readonly ownerKind: KindInfo;
    readonly data: unknown;
    readonly collisionCount: number;
    readonly revision: number;
  },
  callContext: CallContext,
): Promise<ControllerRevision | undefined> {
  const { owner, ownerKind, data, collisionCount, revision } = revisionSpec;
  const { namespace } = owner.metadata;
  const hash = stableHash(owner.spec?.template, collisionCount);
  const name = `${owner.metadata.name}-${hash}`;
  const client = context.client.for<ControllerRevision>(controllerRevisionKind);
  const hashLabel = ownerKind === daemonSetKind ? revisionHashLabel : statefulSetHashLabel;
  const newRevision: ControllerRevision = {
    apiVersion: 'apps/v1',
    kind: 'ControllerRevision',
    metadata: {
      name,
      ...(namespace === undefined ? {} : { namespace }),
      labels: { ...owner.spec?.template.metadata?.labels, [hashLabel]: hash },
      annotations: { ...owner.metadata.annotations },
      ownerReferences: [controllerReference(ownerKind, owner)],
    },
    data,
    revision,
  };
  try {
    return await client.create(newRevision, callContext);
  } catch (error) {
    if (!(error instanceof ApiError) || error.reason !== 'AlreadyExists') throw error;
    const existingRevision = await client.get(namespace, name, callContext);
    return isSameTemplate(templateOf(existingRevision), owner.spec?.template) ? existingRevision : undefined;
  }
}

/**
 * Deletes unused revisions, oldest first, to enforce revisionHistoryLimit. `revisionCount` is the number of
 * revisions that count towards the limit.
 */
export async function truncateHistory(
  context: ControllerContext,
  owner: RevisionOwner,
  {
    unusedRevisions,
    revisionCount,
  }: { readonly unusedRevisions: readonly ControllerRevision[]; readonly revisionCount: number },
  callContext: CallContext,
): Promise<void> {
  const excessRevisions = unusedRevisions.slice(
    0,
    Math.max(0, revisionCount - (owner.spec?.revisionHistoryLimit ?? 10)),
  );
  const client = context.client.for(controllerRevisionKind);
  // A rollback changes the revision's number, and makes it current again.
  for (const revision of excessRevisions)
    await ignoringNotFound(client.deleteIfUnchanged(revision, {}, callContext));
}
