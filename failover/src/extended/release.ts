import type { KubeObject, Pod } from '@kubelab/api';
import { ignoreNotFound } from '@kubelab/supervisor/api-client';
import { UsageError } from '@kubelab/terminal';
import { valueAt } from '@kubelab/world/helpers';
import { resolveKind } from 'kubelab/for-commands';
import type { ObjectChange, VersionFault, Versions } from '../contract.js';
import { idOf } from '../evidence/records.js';
import type { TestImages } from '../install/images.js';
import { allObjectsOf, titleOf, withDefaultNamespace } from '../install/objects.js';
import { groupIntoPhases } from '../install/order.js';
import { checkProbe } from '../install/probe-check.js';
import { withProbeQuota } from '../install/quota.js';
import { awaitSetup } from '../install/setup-wait.js';
import { listApplicationPods, workloadText } from '../run/application.js';
import { Installation } from '../run/installation.js';
import { SetupJobs } from '../run/jobs.js';
import { isCrashLooping } from '../run/recovery.js';
import { toObjectId } from '../scope/inventory.js';
import type { Session } from '../session.js';
import { findRemoved, isComparable, isUnchanged } from './versions.js';

/** An installation that starts with the previous version, and changes its version as Helm does. */
export class Release {
  /** Its test always has the objects of the version that was applied last. */
  readonly session: Session;
  readonly installation: Installation;
  readonly #versions: Versions;
  readonly #isChart: boolean;
  readonly #test: Omit<Session['test'], 'objects'> & { objects: readonly KubeObject[] };

  constructor(session: Session, options: { isTemporary: boolean; images: TestImages }) {
    const { test } = session;
    const { versions, namespace } = test;
    if (versions === undefined) throw new Error('expected the test to have a previous version');
    const workloads = test.workloads.filter((workload) =>
      isComparable(versions, toObjectId(workload), namespace),
    );
    for (const workload of test.workloads.filter((item) => !workloads.includes(item)))
      session.warn(
        `Upgrades do not probe ${workloadText(workload)} directly, because its address differs between the versions.`,
      );
    this.#isChart = [...(test.origins?.values() ?? [])].some(({ chart }) => chart);
    this.#versions = versions;
    this.#test = {
      ...test,
      workloads,
      workload: workloads[0],
      objects: versions.previous,
      origins: undefined,
    };
    this.session = { ...session, test: this.#test };
    this.installation = new Installation(this.session, options);
  }

  /** Rejects with UsageError. */
  async installPrevious(): Promise<void> {
    const { session } = this;
    session.progress('installing the previous version');
    try {
      await this.installation.install();
      await checkProbe(session);
    } catch (error) {
      throw error instanceof UsageError ? new UsageError(`in the previous version, ${error.message}`) : error;
    }
  }

  /**
   * Resolves when the other version is ready, and appends to `changes` as it goes. As without Helm's
   * `--wait`, deletions and post hooks do not wait for the rollout. Rejects with UsageError.
   */
  async change(operation: VersionFault, changes: ObjectChange[]): Promise<void> {
    const { session, installation } = this;
    const { namespace, objects: installed } = this.#test;
    const next = this.#versions[operation];
    const record = (action: ObjectChange['action'], object: KubeObject): void => {
      changes.push({
        ...idOf(withDefaultNamespace(object, namespace)),
        action,
        timeMs: session.host.world.clock.nowMs(),
      });
    };
    const areReady = async () => (await installation.describeUnreadyWorkload()) === undefined;
    const { first, preHooks, main, postHooks } = groupIntoPhases(next, namespace, operation);
    const jobs = new SetupJobs(session);
    this.#test.objects = next;
    for (const object of first) await installation.apply(object);
    await installation.runHooks(
      preHooks,
      async () => true,
      (hook) => record('applied', hook),
    );
    for (const object of main.filter(
      (item) => this.#runsAgain(item) || !isUnchanged(installed, item, namespace),
    )) {
      // A Job's template cannot be updated, so deployment tools replace the Job.
      if (object.kind === 'Job') await installation.discard(object);
      record('applied', object);
      await installation.apply(withProbeQuota(object, this.#test), jobs);
    }
    for (const object of findRemoved({ installed, next }, namespace)) {
      record('deleted', object);
      await installation.discard(object);
    }
    await installation.runHooks(postHooks, areReady, (hook) => record('applied', hook));
    await this.#awaitRollout(jobs);
    await jobs.restoreTtls();
  }

  /**
   * An unchanged Job runs again if its TTL would have deleted it, or if its name has the release's revision,
   * which is always 1 in `helm template`.
   */
  #runsAgain({ kind, metadata, spec }: KubeObject): boolean {
    const hasRevision = this.#isChart && /[a-z]-(r|rev)?1$/.test(metadata.name);
    return kind === 'Job' && (hasRevision || valueAt(spec, 'ttlSecondsAfterFinished') !== undefined);
  }

  async #awaitRollout(jobs: SetupJobs): Promise<void> {
    const { session, installation } = this;
    // Restarts count only after the Jobs, because a pod may exit until its migration has run.
    const firstSeen = new Map<string | undefined, Pod>();
    await awaitSetup(session, installation.images, async () => {
      const obstacle = await installation.describeUnreadyWorkload();
      const jobObstacle = await jobs.findObstacle({ areWorkloadsReady: obstacle === undefined });
      if (obstacle === undefined || jobObstacle !== undefined) return jobObstacle;
      for (const pod of await listApplicationPods(session))
        if (!firstSeen.has(pod.metadata.uid)) firstSeen.set(pod.metadata.uid, pod);
      if (await isCrashLooping(session, [...firstSeen.values()])) throw new UsageError(obstacle);
      return obstacle;
    });
  }
}

/** Rejects with UsageError if an upgrade row would put the previous version over the user's own objects. */
export async function requireNotInstalled({ api, test }: Session): Promise<void> {
  for (const object of allObjectsOf(test)) {
    if (['Namespace', 'StorageClass', 'ServiceAccount'].includes(object.kind)) continue;
    const { name, namespace = test.namespace } = object.metadata;
    const kind = await resolveKind(api, object).catch(ignoreNotFound);
    const existing =
      kind &&
      (await api
        .for(kind)
        .get(kind.namespaced ? namespace : undefined, name)
        .catch(ignoreNotFound));
    if (existing !== undefined && existing.metadata.deletionTimestamp === undefined)
      throw new UsageError(
        `${titleOf(object)} already exists, and the test would replace it with the previous version; use another namespace, or a temporary cluster`,
      );
  }
}
