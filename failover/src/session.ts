import { ApiError, type KubeObject } from '@kubelab/api';
import type { Client } from '@kubelab/client';
import { UsageError } from '@kubelab/terminal';
import { type WireClient, WireError } from '@kubelab/wire';
import type { FailoverTest } from './contract.js';
import type { ClusterAccess, TestHost } from './host.js';
import type { LoadMonitor } from './schedule/load.js';
import type { ProbeTiming } from './scope/contract.js';

export const pollMs = 500;
const noticeIntervalMs = 15_000;

/** The values that the test masks in its output (secrets.ts). */
interface Secrets {
  add(object: KubeObject): void;
  watch<T>(session: Session, work: () => Promise<T>): Promise<T>;
  readonly maskOutput: (text: string) => string;
  mask<T>(data: T): T;
}

/** The context of a running failover test: its definition, its cluster connections and its output. */
export interface Session {
  readonly host: TestHost;
  readonly access: ClusterAccess;
  readonly test: FailoverTest;
  readonly api: Client;
  /** The connection to chaos-0. */
  readonly engine: WireClient;
  /** Whether the archives and the local images were loaded while the cluster started. */
  readonly hasLocalImages?: boolean;
  /** All jobs share this object. The first check of a built-in probe sets `timing`. */
  readonly probe: { timing?: ProbeTiming };
  /** All jobs share this object. The first installation sets how long it took, without image pulls. */
  readonly startup?: { durationMs?: number };
  readonly load: LoadMonitor;
  /** All jobs share this object. */
  readonly secrets: Secrets;
  /** Aborted by Ctrl-C. Pending waits reject when that happens. */
  readonly signal: AbortSignal;
  readonly progress: (text: string) => void;
  /** Prints a note about the whole test, and adds it to the report. Repetitions are ignored. */
  readonly warn: (text: string) => void;
}

export function isSetupError(error: unknown): error is Error {
  return error instanceof UsageError || error instanceof ApiError || error instanceof WireError;
}

/** The longest wait for the application. A busy machine can make a start several times slower. */
export function waitLimitMs({ test, startup }: Session): number {
  return Math.max(test.timeoutMs, test.hasDefaultTimeout ? 3 * (startup?.durationMs ?? 0) : 0);
}

/** Returns a copy of the session that ignores Ctrl-C, for cleanup that must always run. */
export function withoutInterrupts(session: Session): Session {
  return { ...session, signal: new AbortController().signal };
}

/**
 * Polls until `findObstacle` returns no obstacle, that is, no reason to keep waiting. Returns the last
 * obstacle after a timeout. An unavailable API counts as an obstacle.
 */
export async function pollUntilClear(
  session: Session,
  findObstacle: () => Promise<string | undefined>,
  timeoutMs = waitLimitMs(session),
  intervalMsAfter: (waitedMs: number) => number = () => pollMs,
): Promise<string | undefined> {
  const { clock, timers } = session.host.world;
  const startedAtMs = clock.monotonicMs();
  let lastNoticeAtMs = startedAtMs;
  for (;;) {
    session.signal.throwIfAborted();
    const obstacle = await findObstacle().catch(describeUnavailable);
    const nowMs = clock.monotonicMs();
    if (obstacle === undefined || nowMs - startedAtMs >= timeoutMs) return obstacle;
    if (nowMs - lastNoticeAtMs >= noticeIntervalMs) {
      session.progress(`waiting: ${obstacle}`);
      lastNoticeAtMs = nowMs;
    }
    await timers.sleep(intervalMsAfter(nowMs - startedAtMs), session.signal);
  }
}

/** Repeats an idempotent request while the API is unavailable. */
export async function retryWhileUnavailable(
  session: Session,
  request: () => Promise<unknown>,
): Promise<void> {
  const obstacle = await pollUntilClear(session, () => request().then(() => undefined));
  if (obstacle !== undefined) throw new UsageError(obstacle);
}

function describeUnavailable(error: unknown): string {
  if (error instanceof ApiError && (error.code >= 500 || error.code === 429)) return error.message;
  throw error;
}
