import { omissions } from '@kubelab/checker';

/** The faults (by ID) and clients (by name) that a simulation run includes. */
export interface Schedule {
  readonly faults: readonly number[];
  readonly clients: readonly string[];
}

/** The maximum number of runs spent on shrinking one schedule. */
const runsMax = 300;

/**
 * Minimizes a failing run: omits faults, then clients, as long as the run still fails. `fails` runs a
 * schedule.
 */
export async function shrinkSchedule(
  whole: Schedule,
  fails: (schedule: Schedule) => Promise<boolean>,
  progress: (schedule: Schedule, runCount: number) => void,
): Promise<Schedule> {
  let best = whole;
  let runs = 0;
  const attempt = async (schedule: Schedule): Promise<void> => {
    if (runs >= runsMax) return;
    runs += 1;
    if (!(await fails(schedule))) return;
    best = schedule;
    progress(best, runs);
  };
  for (let previousSize = -1; previousSize !== size(best); ) {
    previousSize = size(best);
    for (const { rest } of omissions(() => best.faults)) await attempt({ ...best, faults: rest });
    for (const { rest } of omissions(() => best.clients)) await attempt({ ...best, clients: rest });
  }
  return best;
}

function size({ faults, clients }: Schedule): number {
  return faults.length + clients.length;
}
