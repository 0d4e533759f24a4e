import { ApiError, type Pod, podKind } from '@kubelab/api';
import { type FaultRecord, lend, liveMethods, type ScenarioEvent } from '@kubelab/chaos';
import { UsageError } from '@kubelab/terminal';
import { noBytes } from '@kubelab/wire';
import { ask } from '../../faults/engine.js';
import { eventOf } from '../../faults/scenario-events.js';
import { patchThrough } from '../../faults/user-patch.js';
import type { StepsCase } from '../contract.js';
import { isDisruptive } from '../file/cases.js';
import { hasFinished } from '../readiness.js';
import type { Session } from '../session.js';
import {
  type Findings,
  faultDefect,
  heldTimes,
  isHeld,
  stepFaultDefect,
  withoutPatchValues,
} from './findings.js';

const listDeadlineMs = 1_000;

/** Lets chaos-0 run the steps. It undoes them afterwards, also if this command is killed. */
export async function runSteps(
  session: Session,
  { text, files, scenario }: StepsCase,
  findings: Findings,
): Promise<void> {
  const { engine, api, signal, host } = session;
  let pods = await runningPods(session, []);
  const podsAtFaults: Pod[][] = [];
  const endsMs: number[] = [];
  const request = { head: { scenario: text, files, isFailoverTest: true }, payload: noBytes };
  // Taken before the request, so that no step can seem to start later than it did.
  const startedMs = host.world.clock.nowMs();
  const stream = engine.openStream(liveMethods.run, request, {
    deadlineMs: Number.POSITIVE_INFINITY,
    signal,
  });
  for await (const message of stream) {
    const event = eventOf(message.head);
    if ('done' in event)
      return addFaults(
        session,
        event.faults,
        { pods: podsAtFaults, heldMs: heldTimes(scenario.steps, endsMs) },
        findings,
      );
    const step = scenario.steps[event.step - 1];
    if ('loan' in event && event.loan !== undefined) {
      await lend(
        { call: (method, body) => ask(engine, method, body), patch: patchThrough(api.transport) },
        event.loan,
      );
    } else if (event.state !== 'running') {
      endsMs.push(event.atMs);
      reportStep(session, { ...event, text: withoutPatchValues(event.text, step) }, findings);
    } else if (step?.do === 'fault') {
      pods = await runningPods(session, pods);
      podsAtFaults.push(pods);
    } else if (step !== undefined && isDisruptive(step)) {
      const change = withoutPatchValues(step.text, step);
      findings.faults.push({ text: change, fromMs: startedMs + event.atMs, toMs: startedMs + event.atMs });
    }
  }
  throw new UsageError('chaos-0 went down during the steps');
}

function reportStep(
  { progress }: Session,
  { state, text }: Extract<ScenarioEvent, { step: number }>,
  findings: Findings,
): void {
  progress(`${state === 'failed' ? 'FAILED' : 'ok'}  ${text}`);
  if (state === 'failed') findings.failures.push(text);
}

function addFaults(
  { host, test }: Session,
  records: readonly FaultRecord[],
  { pods, heldMs }: { readonly pods: readonly Pod[][]; readonly heldMs: readonly number[] },
  findings: Findings,
): void {
  for (const [index, record] of records.entries()) {
    const period = { fromMs: record.injectedAtMs, toMs: record.healedAtMs ?? host.world.clock.nowMs() };
    findings.faults.push({ text: record.text, ...period });
    if (isHeld(record)) findings.held.push(period);
    findings.notes.push(...(record.warnings ?? []));
    if (test.client === undefined) continue;
    const before = pods[index] ?? [];
    // Injecting and healing take time themselves, so only the steps in between count.
    const lastedMs = Math.min(period.toMs - period.fromMs, heldMs[index] ?? 0);
    const defect = faultDefect(record, before, test) ?? stepFaultDefect(record, before, lastedMs);
    if (defect !== undefined) findings.failures.push(defect);
  }
  findings.faults.sort((a, b) => a.fromMs - b.fromMs);
}

/** Returns `known` while a fault keeps the API down. No pod can move in that time. */
async function runningPods({ api }: Session, known: Pod[]): Promise<Pod[]> {
  try {
    const { items } = await api
      .for<Pod>(podKind)
      .list({}, known.length > 0 ? { deadlineMs: listDeadlineMs } : {});
    return items.filter((pod) => !hasFinished(pod));
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    return known;
  }
}
