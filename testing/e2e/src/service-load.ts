import { fork } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import type { Test } from 'tap';
import type { Attempt } from './load.js';

export interface LoadConfig {
  readonly urls: readonly string[];
  /** The number of clients for each URL. Half of the clients use keep-alive. */
  readonly clients: number;
  /** The time between a response and the client's next request. */
  readonly pauseMs: number;
}

/**
 * A report from the load generator: the number of successful requests so far, or a failed request with
 * wall-clock timestamps.
 */
export type LoadMessage = { readonly answered: number } | { readonly failed: Attempt };

/** A load generator: a child process whose clients send HTTP requests to Services in parallel. */
export interface ServiceLoad {
  /** The failed attempts that are known so far, in the order in which they started. */
  failures(): Attempt[];
  responseCount(): number;
  /** Stops the clients. Afterwards, all failures are known. */
  stop(): Promise<void>;
}

const generatorPath = fileURLToPath(new URL('service-load-main.js', import.meta.url));

export function startServiceLoad(urls: readonly string[], options: Omit<LoadConfig, 'urls'>): ServiceLoad {
  const child = fork(generatorPath);
  const exited = once(child, 'exit');
  const failures: Attempt[] = [];
  let responseCount = 0;
  child.on('message', (message: LoadMessage) => {
    if ('answered' in message) responseCount = message.answered;
    else {
      const { startedMs, endedMs } = message.failed;
      const { timeOrigin } = performance;
      failures.push({
        ...message.failed,
        startedMs: startedMs - timeOrigin,
        endedMs: endedMs - timeOrigin,
      });
    }
  });
  const config: LoadConfig = { urls, ...options };
  child.send(config);
  // The clients must not keep the test's process alive. The child process exits when its parent does.
  child.unref();
  child.channel?.unref();
  return {
    failures: () => [...failures].sort((a, b) => a.startedMs - b.startedMs),
    responseCount: () => responseCount,
    stop: async () => {
      child.ref();
      child.channel?.ref();
      if (child.connected) child.send('stop');
      const [code] = await exited;
      if (code !== 0) throw new Error(`the clients ended with ${code}`);
    },
  };
}

export function expectNoFailures(t: Test, load: ServiceLoad, phaseDescription: string): void {
  const errors = load.failures().map(({ what }) => what);
  t.strictSame(errors, [], `no request failed ${phaseDescription} (${load.responseCount()} were answered)`);
}
