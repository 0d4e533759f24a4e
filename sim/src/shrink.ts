import { shrinkCandidates } from '@kubelab/checker';

/** The faults (by ID) and clients (by name) that a simulation run includes. */
export interface Schedule {
  readonly faults: readonly number[];
  readonly clients: readonly string[];
}

/** The maximum number of runs spent on shrinking one schedule. */
const runsMax = 300;

/**
 * Minimizes a failing run: omits faults, then clients, as long as the run still fails. `stillFails` runs a
 * schedule.
 */
export async function shrinkSchedule(
  fullSchedule: Schedule,
  stillFails: (schedule: Schedule) => Promise<boolean>,
  onProgress: (schedule: Schedule, runCount: number) => void,
): Promise<Schedule> {
  let smallestSchedule = fullSchedule;
  let runs = 0;
  const trySchedule = async (schedule: Schedule): Promise<void> => {
    if (runs >= runsMax) return;
    runs += 1;
    if (!(await stillFails(schedule))) return;
    smallestSchedule = schedule;
    onProgress(smallestSchedule, runs);
  };
  for (let previousSize = -1; previousSize !== scheduleSize(smallestSchedule); ) {
    previousSize = scheduleSize(smallestSchedule);
    for (const { rest } of shrinkCandidates(() => smallestSchedule.faults))
      await trySchedule({ ...smallestSchedule, faults: rest });
    for (const { rest } of shrinkCandidates(() => smallestSchedule.clients))
      await trySchedule({ ...smallestSchedule, clients: rest });
  }
  return smallestSchedule;
}

function scheduleSize({ faults, clients }: Schedule): number {
  return faults.length + clients.length;
}
