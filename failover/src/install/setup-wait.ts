import { type ContainerStateWaiting, type Pod, podKind } from '@kubelab/api';
import { UsageError } from '@kubelab/terminal';
import { hooksOf } from '../file/manifests.js';
import { pollMs, pollUntilClear, type Session, waitLimitMs } from '../session.js';
import { type Blocker, findBlockers } from './blockers.js';
import { findDiskBlockers } from './cloud-disks.js';
import { findProbeBlockers } from './failed-probes.js';
import type { TestImages } from './images.js';
import { containersOf, isWorkload, podTemplateOf, titleOf } from './objects.js';

/** The most time that pulling and unpacking images may add to the setup timeout. */
const imageWaitMsMax = 30 * 60_000;
const pollMsMin = 100;
const blockerCheckIntervalMs = 3_000;

/** Polls often at first, because a pod with a cached image can be ready within a second. */
const intervalMsAfter = (waitedMs: number): number => Math.min(pollMs, Math.max(pollMsMin, waitedMs / 10));

/**
 * Waits for a setup step of a failover test. `findObstacle` returns what is not ready yet, or undefined when
 * the step is done. Time spent pulling and unpacking images does not count towards the timeout, and an
 * unavailable image or a permanent blocker fails the wait. Rejects with UsageError.
 */
export async function awaitSetup(
  session: Session,
  images: TestImages,
  findObstacle: () => Promise<string | undefined>,
): Promise<void> {
  const { clock } = session.host.world;
  const timeoutMs = session.test.setupTimeoutMs ?? waitLimitMs(session);
  let remainingMs = timeoutMs;
  let checkedAtMs = clock.monotonicMs();
  let blockers: readonly Blocker[] = [];
  let blockersCheckedAtMs = checkedAtMs;
  const check = async (): Promise<string | undefined> => {
    const obstacle = await findObstacle();
    if (obstacle === undefined) return undefined;
    if (clock.monotonicMs() - blockersCheckedAtMs >= blockerCheckIntervalMs) {
      const earlierBlockers = blockers;
      blockers = [
        ...(await findBlockers(session, obstacle)),
        ...(await findDiskBlockers(session)),
        ...(await findProbeBlockers(session, obstacle)),
      ];
      blockersCheckedAtMs = clock.monotonicMs();
      rejectConfirmed(blockers, earlierBlockers);
    }
    const waitingStates = await listWaitingContainers(session, obstacle);
    const imageTransfer = waitingStates.find(({ message = '' }) =>
      /^(Still pulling|Unpacking) image/.test(message),
    );
    const countedMs = imageTransfer === undefined ? clock.monotonicMs() - checkedAtMs : 0;
    remainingMs -= countedMs;
    for (const state of waitingStates) await images.handleWaitingState(state.image, state);
    images.transferMs += clock.monotonicMs() - checkedAtMs - countedMs;
    checkedAtMs = clock.monotonicMs();
    if (remainingMs <= 0) throw notReadyError(obstacle, blockers);
    return imageTransfer?.message ?? obstacle;
  };
  const startedAtMs = checkedAtMs;
  for (;;) {
    const obstacle = await pollUntilClear(session, check, timeoutMs, intervalMsAfter);
    if (obstacle === undefined) return;
    const nowMs = clock.monotonicMs();
    // Enforce the timeout here too, because `check` never completes while the API is unavailable.
    if (nowMs - checkedAtMs >= remainingMs || nowMs - startedAtMs >= timeoutMs + imageWaitMsMax)
      throw notReadyError(obstacle, blockers);
  }
}

/** A blocker must be seen twice, because a Job can create an object and complete during one check. */
function rejectConfirmed(blockers: readonly Blocker[], earlierBlockers: readonly Blocker[]): void {
  const permanentTexts = (list: readonly Blocker[]): string[] =>
    list.filter(({ isPermanent }) => isPermanent).map(({ text }) => text);
  const texts = permanentTexts(blockers);
  if (permanentTexts(earlierBlockers).some((text) => texts.includes(text)))
    throw new UsageError(['the application cannot start:', ...texts].join('\n  '));
}

function notReadyError(obstacle: string, blockers: readonly Blocker[]): UsageError {
  const advice = blockers.some(({ isLikelyMistake }) => isLikelyMistake)
    ? ''
    : '. If it needs more time, set setupTimeout';
  const problem = `the application did not become ready: ${obstacle}${advice}`;
  return new UsageError([problem, ...blockers.map(({ text }) => text)].join('\n  '));
}

/**
 * Returns the waiting containers that use one of the application's images, or whose pod is named in
 * `obstacle`, such as a pod created by an operator.
 */
async function listWaitingContainers(
  { api, test }: Session,
  obstacle: string,
): Promise<(ContainerStateWaiting & { image: string })[]> {
  const awaitedObjects = test.objects.filter(
    (object) => isWorkload(object) || object.kind === 'Job' || hooksOf(object).length > 0,
  );
  const appImages = new Set(
    awaitedObjects
      .map(podTemplateOf)
      .flatMap(containersOf)
      .map(({ image }) => image),
  );
  // The pods of a workload in the manifests may still have the image of an earlier version.
  const isManifestObject = awaitedObjects.some((object) => obstacle.startsWith(`${titleOf(object)}:`));
  const pods: Pod[] = [];
  for (const namespace of new Set([
    test.namespace,
    ...awaitedObjects.map(({ metadata }) => metadata.namespace || test.namespace),
  ]))
    pods.push(...(await api.for<Pod>(podKind).list({ namespace })).items);
  return pods.flatMap((pod) => {
    const statuses = [...(pod.status?.initContainerStatuses ?? []), ...(pod.status?.containerStatuses ?? [])];
    const isBlockingPod = !isManifestObject && obstacle.includes(`pod ${pod.metadata.name}:`);
    return containersOf(pod).flatMap(({ name, image = '' }) => {
      const waiting = statuses.find((status) => status.name === name)?.state?.waiting;
      return waiting && (isBlockingPod || appImages.has(image)) ? [{ image, ...waiting }] : [];
    });
  });
}
