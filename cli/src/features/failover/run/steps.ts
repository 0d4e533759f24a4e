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
import { type Findings, faultDefect } from './findings.js';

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
  const request = { head: { scenario: text, files, isFailoverTest: true }, payload: noBytes };
  // Taken before the request, so that no step can seem to start later than it did.
  const startedMs = host.world.clock.nowMs();
  const stream = engine.openStream(liveMethods.run, request, {
    deadlineMs: Number.POSITIVE_INFINITY,
    signal,
  });
  for await (const message of stream) {
    const event = eventOf(message.head);
    if ('done' in event) return addFaults(session, event.faults, podsAtFaults, findings);
    const step = scenario.steps[event.step - 1];
    if ('loan' in event && event.loan !== undefined) {
      await lend(
        { call: (method, body) => ask(engine, method, body), patch: patchThrough(api.transport) },
        event.loan,
      );
    } else if (event.state !== 'running') {
      reportStep(session, event, findings);
    } else if (step?.do === 'fault') {
      pods = await runningPods(session, pods);
      podsAtFaults.push(pods);
    } else if (step !== undefined && isDisruptive(step)) {
      // The text of a patch has its values, which may be secret.
      const change = step.do === 'patch' ? `patch ${step.target.kind.kind} ${step.target.name}` : step.text;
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
  pods: readonly Pod[][],
  findings: Findings,
): void {
  for (const [index, record] of records.entries()) {
    findings.faults.push({
      text: record.text,
      fromMs: record.injectedAtMs,
      toMs: record.healedAtMs ?? host.world.clock.nowMs(),
    });
    findings.notes.push(...(record.warnings ?? []));
    const defect = test.client && faultDefect(record, pods[index] ?? []);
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
