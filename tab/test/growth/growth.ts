import { type Census, takeCensus } from './heap-census.js';

/** Bounded collections rise and fall, so they are measured twice in each of these parts of the run. */
const earlyShares = [1 / 6, 1 / 3];
const lateShares = [5 / 6, 1];
/** A leak is at least 2.5 times as large in the late part, and V8 at most doubles a collection's storage. */
const growthFactorMax = 1.25;
/** Less than one reference for each etcd leader that is killed between the two parts of a day. */
const slackBytes = 2_048;

export interface Growth {
  readonly name: string;
  readonly earlyBytes: number;
  readonly lateBytes: number;
}

/**
 * Returns everything in this process that still grows late in a run, largest growth first. `runUntil` does the
 * work up to a share of the run, from 0 to 1.
 */
export async function findGrowth(runUntil: (share: number) => Promise<void>): Promise<Growth[]> {
  // Buffers are outside of the heap, and the counts of one census would show as growth in the next.
  const saved: Buffer[] = [];
  for (const share of [...earlyShares, ...lateShares]) {
    await runUntil(share);
    saved.push(await savedCensus());
  }
  const censuses = saved.map((bytes): Census => new Map(JSON.parse(bytes.toString())));
  const early = censuses.slice(0, earlyShares.length);
  const late = censuses.slice(earlyShares.length);
  return [...(late[0]?.keys() ?? [])]
    .map((name) => ({
      name,
      earlyBytes: Math.max(...early.map((census) => census.get(name) ?? 0)),
      lateBytes: Math.min(...late.map((census) => census.get(name) ?? 0)),
    }))
    .filter(({ earlyBytes, lateBytes }) => lateBytes > earlyBytes * growthFactorMax + slackBytes)
    .sort((a, b) => b.lateBytes - b.earlyBytes - (a.lateBytes - a.earlyBytes));
}

async function savedCensus(): Promise<Buffer> {
  return Buffer.from(JSON.stringify([...(await takeCensus())]));
}
