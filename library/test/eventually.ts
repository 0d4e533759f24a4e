import { setTimeout as sleep } from 'node:timers/promises';

/** Polls `check` until it returns a value other than undefined or false. Throws after about a minute. */
export async function eventually<T>(check: () => Promise<T | undefined | false> | T | false): Promise<T> {
  for (let attempt = 0; attempt < 1_200; attempt += 1) {
    const result = await check();
    if (result !== undefined && result !== false) return result;
    await sleep(50);
  }
  throw new Error(`never: ${check}`);
}
