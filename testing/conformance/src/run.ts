import { setTimeout as sleep } from 'node:timers/promises';
import type { Connection } from '@kubelab/e2e/connection';
import { messageOf } from '@kubelab/world/helpers';
import type { ConformanceCheck, Outcome } from './contract.js';
import { Lab, type LabSettings } from './lab.js';
import type { ClusterFacts } from './needs.js';
import { WebhookServer } from './webhook-server.js';

export interface RunOptions extends Pick<LabSettings, 'usesBuiltInImages'> {
  readonly jobs: number;
  /** Distinguishes the namespaces of this run from those of other runs. */
  readonly runId: string;
  readonly report: (outcome: Outcome) => void;
  /** Called with a failure before the check is retried. */
  readonly onRetry?: (outcome: Outcome) => void;
  /** Whether a failure is expected. Such a check is not retried. */
  readonly isKnownFailure?: (outcome: Outcome) => boolean;
}

/**
 * The timeout of checks that require a newer Kubernetes version. It is short because they are expected to
 * fail, but long enough to start four pods.
 */
const newerVersionTimeoutMs = 30_000;

/**
 * Runs conformance checks, `jobs` at a time and each in a separate namespace. Checks with the longest timeout
 * start first. A check that fails unexpectedly is retried once at the end, with no other check running.
 */
export async function runConformanceChecks(
  connection: Connection,
  facts: ClusterFacts,
  checks: readonly ConformanceCheck[],
  { jobs, runId, usesBuiltInImages, report, onRetry, isKnownFailure = () => false }: RunOptions,
): Promise<Outcome[]> {
  const outcomes = new Map<ConformanceCheck, Outcome>();
  const settings = { connection, usesBuiltInImages, webhooks: await WebhookServer.start() };
  let attemptCount = 0;
  const runAttempt = async (check: ConformanceCheck) => {
    attemptCount += 1;
    const latestOutcome = await runCheck(settings, facts, check, `conformance-${runId}-${attemptCount}`);
    const outcome = mergeAttempts(outcomes.get(check), latestOutcome);
    outcomes.set(check, outcome);
    return outcome;
  };
  const queue = [...checks].sort((a, b) => b.limitMs - a.limitMs);
  const retryQueue: ConformanceCheck[] = [];
  const runWorker = async () => {
    for (let nextCheck = queue.shift(); nextCheck !== undefined; nextCheck = queue.shift()) {
      const outcome = await runAttempt(nextCheck);
      if (outcome.state === 'fails' && !isKnownFailure(outcome)) {
        retryQueue.push(nextCheck);
        onRetry?.(outcome);
      } else report(outcome);
    }
  };
  await Promise.all(Array.from({ length: jobs }, runWorker));
  for (const check of retryQueue) report(await runAttempt(check));
  settings.webhooks.stop();
  return checks.flatMap((check) => outcomes.get(check) ?? []);
}

/** A check that passes only when it is repeated keeps the reason of its first failure. */
export function mergeAttempts(firstOutcome: Outcome | undefined, latestOutcome: Outcome): Outcome {
  if (firstOutcome === undefined || latestOutcome.state !== 'passes') return latestOutcome;
  return { ...latestOutcome, state: 'second try', note: firstOutcome.note };
}

async function runCheck(
  settings: LabSettings,
  facts: ClusterFacts,
  { area, title, needs, sinceMinorVersion, limitMs, run }: ConformanceCheck,
  id: string,
): Promise<Outcome> {
  const skipReason = needs.map((need) => facts.unmetNeeds.get(need)).find((reason) => reason !== undefined);
  if (skipReason !== undefined) return { area, title, state: 'not run', note: skipReason, tookMs: 0 };
  const startedAtMs = performance.now();
  // A `Lab` gives the check an API client and a namespace with the name `id`.
  const lab = new Lab(settings, id);
  const timerAbort = new AbortController();
  const needsNewerVersion = sinceMinorVersion > facts.minorVersion;
  const checkTimeoutMs = needsNewerVersion ? Math.min(limitMs, newerVersionTimeoutMs) : limitMs;
  const timeout = sleep(checkTimeoutMs, undefined, { signal: timerAbort.signal }).then(() => {
    throw new Error(`timed out after ${checkTimeoutMs / 1000} s`);
  });
  try {
    await Promise.race([lab.setUp().then(() => run(lab)), timeout]);
    return { area, title, state: 'passes', note: '', tookMs: performance.now() - startedAtMs };
  } catch (error) {
    const message = messageOf(error);
    // Masks the random namespace name, so that the recorded message is the same in every run.
    const note = message.replaceAll(id, 'NAME').replace(/\s+/g, ' ').slice(0, 240);
    const tookMs = performance.now() - startedAtMs;
    return needsNewerVersion
      ? { area, title, state: 'not applicable', note: `requires Kubernetes 1.${sinceMinorVersion}`, tookMs }
      : { area, title, state: 'fails', note, tookMs };
  } finally {
    timerAbort.abort();
    await Promise.allSettled([timeout, lab.tearDown()]);
  }
}
