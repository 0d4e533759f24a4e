import type { Test } from 'tap';
import type { StoreBug } from '../src/planted/bugs.js';
import { runSeed } from '../src/run.js';

/**
 * For each bug, a seed that exposes it, and the violated property. A code change that affects the simulated
 * messages or random numbers may change which seed exposes a bug; the test then tries the following seeds,
 * and `npm run sim -- --planted all` prints new values.
 */
const exposingSeeds: Readonly<Record<StoreBug, { seed: number; property: string }>> = {
  ackBeforeFsync: { seed: 13, property: 'leader completeness' },
  voteWithoutPersisting: { seed: 22, property: 'election safety' },
  commitOlderTermByCounting: { seed: 2, property: 'leases' },
  readWithoutQuorum: { seed: 9, property: 'linearizability' },
  followerReadsLocally: { seed: 2, property: 'order of revisions' },
  leaseReadWithoutCheck: { seed: 14, property: 'linearizability' },
  snapshotWithoutLastEntry: { seed: 4, property: 'same state' },
  staleMembership: { seed: 9, property: 'availability' },
  applyTwiceAfterRestart: { seed: 2, property: 'same state' },
  leasesLostOnLeaderChange: { seed: 2, property: 'leases' },
  watchGapOnReconnect: { seed: 4, property: 'watch' },
};
const triesMax = 60;

/**
 * Runs the simulation with a deliberate etcd bug and asserts that the expected property is violated.
 * Violations of other properties do not count, because a bug in the simulation itself could cause them.
 */
export async function assertBugDetected(t: Test, plantedBug: StoreBug): Promise<void> {
  const { seed: firstSeed, property } = exposingSeeds[plantedBug];
  for (let seed = firstSeed; seed < firstSeed + triesMax; seed += 1) {
    const { violation } = await runSeed({ seed, plantedBug });
    if (violation?.property !== property) continue;
    t.pass(`seed ${seed} violates ${property}: ${violation.message}`);
    return;
  }
  t.fail(`none of ${triesMax} seeds from ${firstSeed} on violates ${property}`);
}
