import type { Container, Probe } from '@kubelab/api';
import type { Span, Traceparent } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';
import { timingsOf } from '@kubelab/world';
import type { ContainerRuntime } from '../runtime/cri.js';
import type { ProbeClient } from './client.js';
import { type HookTarget, type ProbeKind, probesOf } from './container.js';
import { ProbeCounter } from './counter.js';
import type { ProbeResult } from './probe.adapter.js';
import { probeOnce } from './probe-once.js';

/** The shortest delay until the next check while a probe is running. */
const checkMinMs = 10;
const retryMinMs = 10;
/** The retry delay grows slowly, so that it adds only about a tenth to a server's startup time. */
const retryGrowth = 1.2;

/** The average time from a container's start to the next relist of Kubernetes' kubelet. */
const relistDelayMs = 500;

/**
 * Kubernetes runs an extra readiness probe whenever it syncs an unready pod. That happens at the first relist
 * after a container's start, and usually again at the next one.
 */
const earlyReadinessDelaysMs = [relistDelayMs, 1_000];

interface ProbeState {
  readonly counter: ProbeCounter;
  nextAttemptAtMs: number;
  /** Delays for the first few attempts. When they are used up, periodSeconds applies. */
  readonly earlyDelaysMs?: number[];
  isRunning: boolean;
  /** Monotonic time at which the last successful attempt began. */
  lastPassedAtMs?: number;
}

/** The probe states for one execution of a container. `id` is the container id. */
export interface ProbeRun {
  readonly id: string;
  readonly probeStates: Map<ProbeKind, ProbeState>;
}

/**
 * Rebuilds a container's probe state after a kubelet restart. The probes in `passingKinds` start out as
 * successful.
 */
export function resumeProbes(id: string, container: Container, passingKinds: readonly ProbeKind[]): ProbeRun {
  const probeStates = new Map<ProbeKind, ProbeState>();
  for (const [kind, probe] of probesOf(container))
    if (passingKinds.includes(kind))
      probeStates.set(kind, { counter: new ProbeCounter(probe, true), nextAttemptAtMs: 0, isRunning: false });
  return { id, probeStates };
}

export interface ProberDependencies {
  readonly world: World;
  readonly runtime: ContainerRuntime;
  readonly probeClient?: ProbeClient;
  /** The monotonic time of each probe's last attempt, in any run of the container. */
  readonly lastAttemptTimesMs: Map<ProbeKind, number>;
  readonly recordWarning: (reason: 'Unhealthy' | 'ProbeWarning', message: string) => void;
  /**
   * Starts a span for an attempt of a probe that is not passing. The span ends only if the probe's verdict
   * (passing or failing) changes.
   */
  readonly span?: () => Span | undefined;
  /** Called when a verdict has changed, so that the pod is reconciled. */
  readonly onVerdictChange: (trace?: Traceparent) => void;
}

/**
 * The result of evaluating a container's probes: either the failed probe, for which the container must be
 * killed, or the delay until the next check.
 */
export type ProbeOutcome =
  | { readonly failed: ProbeKind; readonly probe: Probe }
  | { readonly failed: undefined; readonly waitMs: number };

/**
 * Starts the probes that are due, without waiting for their results. The other probes run only after
 * the startup probe has succeeded.
 */
export function runProbes(
  dependencies: ProberDependencies,
  target: HookTarget,
  run: ProbeRun,
  onlyKind?: ProbeKind,
): ProbeOutcome {
  const { container } = target;
  const nowMs = dependencies.world.clock.monotonicMs();
  const hasStartedUp =
    container.startupProbe === undefined || run.probeStates.get('startup')?.counter.isPassing === true;
  let waitMs = Number.POSITIVE_INFINITY;
  for (const [kind, probe] of probesOf(container)) {
    if (onlyKind !== undefined && kind !== onlyKind) continue;
    const state = run.probeStates.get(kind) ?? createProbeState(dependencies, kind, probe, nowMs);
    run.probeStates.set(kind, state);
    if (kind === 'startup' ? state.counter.isPassing === true : !hasStartedUp) continue;
    if (kind !== 'readiness' && state.counter.isPassing === false) return { failed: kind, probe };
    if (!state.isRunning && state.nextAttemptAtMs <= nowMs) {
      state.isRunning = true;
      dependencies.lastAttemptTimesMs.set(kind, nowMs);
      state.nextAttemptAtMs = nowMs + (state.earlyDelaysMs?.shift() ?? periodMsOf(probe));
      void runProbeAttempt(dependencies, kind, probe, target, state);
    }
    waitMs = Math.min(waitMs, Math.max(checkMinMs, state.nextAttemptAtMs - nowMs));
  }
  return { failed: undefined, waitMs };
}

const periodMsOf = (probe: Probe): number => (probe.periodSeconds ?? 10) * 1000;

function createProbeState(
  { world, lastAttemptTimesMs }: ProberDependencies,
  kind: ProbeKind,
  probe: Probe,
  nowMs: number,
): ProbeState {
  const sinceLastAttemptMs = nowMs - (lastAttemptTimesMs.get(kind) ?? nowMs);
  const [firstDelayMs = 0, ...earlyDelaysMs] = firstDelaysMs(world, kind, probe, sinceLastAttemptMs);
  return {
    counter: new ProbeCounter(probe),
    nextAttemptAtMs: nowMs + firstDelayMs,
    earlyDelaysMs,
    isRunning: false,
  };
}

/**
 * Returns the delays before a probe's first attempts. Strict mode imitates the timing of Kubernetes' kubelet.
 */
function firstDelaysMs(
  { isStrict }: World,
  kind: ProbeKind,
  probe: Probe,
  sinceLastAttemptMs: number,
): readonly number[] {
  const initialDelayMs = (probe.initialDelaySeconds ?? 0) * 1000;
  if (!isStrict) return [initialDelayMs];
  if (kind === 'readiness' && initialDelayMs === 0) return earlyReadinessDelaysMs;
  // Kubernetes' ticker starts before the first container, and continues across restarts. It skips the ticks
  // within the initial delay, and those before the relist that finds the new container.
  const tickCount = Math.ceil(
    (sinceLastAttemptMs + Math.max(initialDelayMs, relistDelayMs)) / periodMsOf(probe),
  );
  return [tickCount * periodMsOf(probe) - sinceLastAttemptMs];
}

/**
 * Runs a probe and retries refused connections. A new process needs some time before it listens, and a whole
 * period would be a long wait. So until the first verdict, a refused attempt is repeated within the period,
 * with increasing delays. Only the last result counts.
 */
async function probeUntilListening(
  { runtime, world, probeClient }: ProberDependencies,
  probe: Probe,
  target: HookTarget,
  state: ProbeState,
): Promise<ProbeResult> {
  for (let waitMs = retryMinMs; ; waitMs *= retryGrowth) {
    const result = await probeOnce(world, runtime, probe, target, probeClient);
    if (!timingsOf(world).repeatsRefusedProbes) return result;
    const hasNoVerdict = state.counter.isPassing === undefined;
    if (
      result.refused !== true ||
      !hasNoVerdict ||
      world.clock.monotonicMs() + waitMs >= state.nextAttemptAtMs
    )
      return result;
    await world.timers.sleep(waitMs);
  }
}

async function runProbeAttempt(
  dependencies: ProberDependencies,
  kind: ProbeKind,
  probe: Probe,
  target: HookTarget,
  state: ProbeState,
): Promise<void> {
  const span = state.counter.isPassing === true ? undefined : dependencies.span?.();
  const startedAtMs = dependencies.world.clock.monotonicMs();
  const result = await probeUntilListening(dependencies, probe, target, state);
  if (result.ok) state.lastPassedAtMs = startedAtMs;
  state.isRunning = false;
  const previousVerdict = state.counter.isPassing;
  if (result.isUnknown !== true) state.counter.record(result.ok);
  const capitalizedKind = `${kind.charAt(0).toUpperCase()}${kind.slice(1)}`;
  const outcome = result.isUnknown === true ? 'errored and resulted in unknown state' : 'failed';
  if (!result.ok)
    dependencies.recordWarning('Unhealthy', `${capitalizedKind} probe ${outcome}: ${result.output}`);
  if (result.warning !== undefined)
    dependencies.recordWarning('ProbeWarning', `${capitalizedKind} probe warning: ${result.warning}`);
  if (state.counter.isPassing === previousVerdict) return;
  span?.rename(`probe ${kind}`);
  span?.set('k8s.container.ready', result.ok);
  span?.end(result.ok ? undefined : result.output);
  dependencies.onVerdictChange(span?.traceparent);
}
