/* Every time limit of the incident model. A rule picks one of these, and defines none of its own. */

/** The clocks of two processes differ by at most this much. */
export const clockErrorMs = 20;
/** The last messages of a failed process are handled within this time. */
export const inFlightMs = 250;
/** Events this close count as simultaneous. */
export const simultaneousMs = 500;
/** Peers react to a closed connection within this time. A shorter pause is not a failure by itself. */
export const reactionMs = 1_500;
/** Two samples with the same result vouch for the time between them if they are this close. */
export const sampleGapMs = 2_500;
/** Observers may date one event this far apart. */
export const timingErrorMs = 3_000;
/** A component may report a failure this long after it is over, for example because it was paused itself. */
export const lateReportMs = 5_000;
/** history-0 detects an unresponsive component within this time. A cluster starts or stops within it. */
export const detectionMs = 10_000;
/** Leases expire within this time after their last renewal. */
export const expiryMs = 30_000;
/** Every timeout of the cluster, including the grace period of nodes, fires within this time. */
export const longestTimeoutMs = 60_000;
/** Repeated failures of one workload form one incident if they are this close. */
export const recurrenceMs = 600_000;
/** A resolved incident waits this long for a successful connection that confirms its recovery. */
export const settlingMaxMs = 900_000;
