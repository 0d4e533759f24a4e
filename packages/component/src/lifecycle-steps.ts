import { failureCauseOf, type StepCause, type Telemetry } from '@kubelab/telemetry';
import type { Timer, World } from '@kubelab/world';
import type { RunningComponent } from './contract.js';
import { type CpuTimesReader, watchProcessStalls } from './stall-steps.js';

/** A command or a fault that is older than this is not taken as the reason for a start or a stop. */
const causeWindowMs = 10_000;
/** Readiness is polled this often at first. The interval grows if the component stays unready. */
const readyPollMinMs = 20;
const readyPollMaxMs = 1_000;

/**
 * Starts a component, and records its start, its readiness, its stalls and its stop as steps (timeline
 * entries) for incident reports. The process's exit is recorded by the history service instead.
 */
export async function withLifecycleSteps(
  world: Pick<World, 'timers' | 'clock'>,
  telemetry: Telemetry,
  start: () => Promise<RunningComponent>,
  cpuTimes?: CpuTimesReader,
): Promise<RunningComponent> {
  const { timers } = world;
  const { tracer, journal, instance } = telemetry;
  const subject = `component/${instance}` as const;
  // A cause refers to an earlier step. `inferred` marks it as assumed, and `otherwise` as a fallback that
  // counts only if no preceding cause is found.
  const inferredCause = (kind: StepCause['kind']): StepCause => ({
    kind,
    subject,
    withinMs: causeWindowMs,
    inferred: true,
    otherwise: true,
  });
  const failureCause = { ...failureCauseOf(instance), inferred: true, otherwise: true } as const;
  // `command.mended` is the step of a user's command that brings a component back.
  const causes = [inferredCause('component.restarted'), inferredCause('command.mended'), failureCause];
  tracer.recordStep({ kind: 'component.started', subject, text: 'starts', causes });
  const component = await start();
  const startedAtMs = tracer.nowMs();
  let readinessTimer: Timer | undefined;
  const pollReadiness = () => {
    // The interval grows by 5% of the time since the start.
    const pauseMs = Math.min(readyPollMaxMs, readyPollMinMs + (tracer.nowMs() - startedAtMs) / 20);
    if (!component.ready()) readinessTimer = timers.setTimeout(pollReadiness, pauseMs);
    else {
      const causes = [{ kind: 'component.started', subject } as const];
      tracer.recordStep({ kind: 'component.ready', subject, text: 'is ready', causes });
    }
  };
  pollReadiness();
  const stallWatch = watchProcessStalls(world, telemetry, cpuTimes);
  let isStopping = false;
  return {
    ...component,
    isShortOfCpu: stallWatch.isShortOfCpu,
    isThrottled: stallWatch.isThrottled,
    stop: async () => {
      readinessTimer?.cancel();
      stallWatch.cancel();
      const causes: StepCause[] = [
        inferredCause('command.given'),
        { ...inferredCause('fault.injected'), subject: `process/${instance}` },
      ];
      if (!isStopping)
        tracer.recordStep({ kind: 'component.stopping', subject, text: 'is told to stop', causes });
      isStopping = true;
      journal.flush();
      // Yields to the event loop, so that the step is sent even if the component stops synchronously.
      await new Promise<void>((resolve) => timers.setImmediate(resolve));
      return component.stop();
    },
  };
}

/** Records why the process is about to exit, and sends the journal with its last log lines. */
export function recordCrash({ tracer, journal, instance }: Telemetry, reason: string): void {
  const causes = [{ ...failureCauseOf(instance), inferred: true } as const];
  tracer.recordStep({
    kind: 'component.failed',
    subject: `component/${instance}`,
    text: `fails: ${reason}`,
    causes,
  });
  journal.flush();
}
