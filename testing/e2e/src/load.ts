import { messageOf } from '@kubelab/world/helpers';
import { curl } from './http.js';
import type { Kubectl } from './kubectl.js';
import { sleep } from './run.js';

export interface Attempt {
  readonly startedMs: number;
  readonly endedMs: number;
  readonly ok: boolean;
  /** The result of the attempt, or its error message. */
  readonly what: string;
}

/**
 * A background client that repeats an operation while a test injects faults, with the result of each attempt.
 */
export interface Load {
  readonly attempts: readonly Attempt[];
  stop(): Promise<void>;
}

export function startLoadLoop(operation: (round: number) => Promise<string>, pauseMs: number): Load {
  const attempts: Attempt[] = [];
  let isStopped = false;
  const loop = async () => {
    for (let round = 0; !isStopped; round += 1) {
      const startedMs = performance.now();
      try {
        const what = await operation(round);
        attempts.push({ startedMs, endedMs: performance.now(), ok: true, what });
      } catch (error) {
        const what = messageOf(error);
        attempts.push({ startedMs, endedMs: performance.now(), ok: false, what });
      }
      await sleep(pauseMs);
    }
  };
  const loopFinished = loop();
  return {
    attempts,
    stop: () => {
      isStopped = true;
      return loopFinished;
    },
  };
}

/** Sends requests to a Service, each on a new connection. */
export function startHttpLoad(url: string, pauseMs = 20): Load {
  return startLoadLoop(async () => {
    const { code, body } = await curl(url);
    if (code !== 200) throw new Error(`answered ${code}: ${body}`);
    return body;
  }, pauseMs);
}

/**
 * Creates objects named `PREFIX-0`, `PREFIX-1` and so on. Tests check afterwards that no acknowledged write
 * is lost.
 */
export function startWriteLoad(create: (name: string) => Promise<void>, prefix: string, pauseMs = 10): Load {
  return startLoadLoop(async (round) => {
    const name = `${prefix}-${round}`;
    await create(name);
    return name;
  }, pauseMs);
}

/** Returns the time from `sinceMs` to the end of the first successful attempt that started later. */
export function measureOutageMs(load: Load, sinceMs: number): number {
  const laterSuccesses = load.attempts.filter((attempt) => attempt.startedMs >= sinceMs && attempt.ok);
  const [firstSuccess] = laterSuccesses;
  return firstSuccess === undefined ? Number.POSITIVE_INFINITY : firstSuccess.endedMs - sinceMs;
}

export async function listNames(kubectl: Kubectl, ...args: readonly string[]): Promise<Set<string>> {
  const list = await kubectl.json('get', ...args);
  return new Set(list.items().map((item) => String(item.at('metadata.name'))));
}
