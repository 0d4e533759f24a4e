import { setTimeout as sleep } from 'node:timers/promises';

export async function eventually<T>(check: () => Promise<T | undefined | false> | T | false): Promise<T> {
  for (let attempt = 0; attempt < 1_200; attempt += 1) {
    const found = await check();
    if (found !== undefined && found !== false) return found;
    await sleep(50);
  }
  throw new Error(`never: ${check}`);
}
