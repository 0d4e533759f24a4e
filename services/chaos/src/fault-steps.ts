import { describeHits, type FaultRecord, isTrafficFault, podKey } from '@kubelab/chaos';
import type { Tracer } from '@kubelab/telemetry';

/**
 * Returns a listener for the chaos engine. The listener records the injection and the end of each fault as
 * steps in the timeline of incident reports.
 */
export function createFaultStepRecorder(tracer: Tracer): (record: FaultRecord) => void {
  /**
   * The injection time of each unfinished fault. The engine calls the listener on every change of a fault,
   * but the injection must be recorded only once.
   */
  const injectionTimes = new Map<string, number>();
  return ({ id, fault, text, state, targets, error, report, hits, pods, nodes }) => {
    const subject = `fault/${id}` as const;
    const causes = [{ kind: 'fault.injected', subject } as const];
    if (state === 'injecting' && !injectionTimes.has(id)) {
      injectionTimes.set(id, tracer.nowMs());
      const sendsSignals = ['powerOff', 'kill', 'stop', 'pause', 'restart', 'certificate'].includes(
        fault.kind,
      );
      tracer.recordStep({
        kind: 'fault.injected',
        subject,
        text: `injects fault ${id}: ${text}`,
        // A fault on API requests or pod traffic lists no targets, because the components that enforce the
        // fault keep working.
        targets: isTrafficFault(fault) || pods !== undefined ? [] : targets,
        title: `fault ${id}: ${text}`,
        ...(pods && { pods: pods.map(podKey) }),
        ...(nodes && { includesPods: true }),
        ...(fault.kind === 'powerOff' && { isPowerOff: true }),
        sendsSignals,
      });
    }
    // The report is attached after a fault has ended, so the end of a fault with a report is already
    // recorded.
    if ((state !== 'healed' && state !== 'failed') || report !== undefined) return;
    for (const pod of fault.kind === 'podKill' && state === 'healed' ? targets : []) {
      const step = {
        subject: `pod/${pod}`,
        text: `deletes pod ${pod} without a grace period`,
        causes,
      } as const;
      tracer.recordStep({ kind: 'pod.deleted', ...step, timeMs: injectionTimes.get(id) });
    }
    injectionTimes.delete(id);
    const hitsText = hits === undefined ? '' : `, after ${describeHits({ hits })}`;
    const outcomeText =
      state === 'healed' ? `finds that fault ${id} is over${hitsText}` : `could not inject ${id}: ${error}`;
    tracer.recordStep({ kind: 'fault.healed', subject, text: outcomeText, causes });
  };
}
