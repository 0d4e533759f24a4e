// Test helpers for labs: the guided fault scenarios that `kubelab scenario run` executes.

import { hasExpectedResult, splitComment } from '@kubelab/chaos';
import type { Test } from 'tap';
import type { TestCluster } from './cluster.js';
import type { RunLine } from './course.js';
import { reportRetry } from './report-retry.js';

interface ScenarioEvent {
  readonly step?: number;
  readonly state?: string;
  readonly text?: string;
  readonly done?: boolean;
  readonly passed?: number;
  readonly failed?: number;
  readonly faults?: readonly {
    readonly text: string;
    readonly report?: { readonly text: readonly string[] };
  }[];
  readonly verdict?: { readonly state: string };
}

/**
 * Runs a lab like a user. Every step must succeed, and the consistency checker (the verdict) must find no
 * violation.
 */
export async function runLab(t: Test, cluster: TestCluster, name: string): Promise<void> {
  await cluster.untilReady();
  const { code, stdout, stderr } = await cluster.kubelabResult('scenario', 'run', name, '-o', 'json');
  const events: ScenarioEvent[] = stdout
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => JSON.parse(line));
  for (const { state, text } of events) if (state === 'failed') t.fail(text ?? name);
  for (const { report } of events.at(-1)?.faults ?? [])
    for (const line of report?.text ?? []) t.comment(line);
  t.equal(code, 0, stderr);
  const finalEvent = events.at(-1);
  t.equal(finalEvent?.done, true, 'the lab reports that it is done');
  t.equal(finalEvent?.failed, 0);
  t.equal(finalEvent?.passed, new Set(events.flatMap(({ step }) => step ?? [])).size, 'every step passed');
  t.not(finalEvent?.verdict?.state, 'violated');
  const faults = finalEvent?.faults ?? [];
  t.ok(faults.length > 0, 'the lab injected a fault');
  for (const { text, report } of faults) t.ok(report !== undefined, `${text} has its report`);
}

export const outageLabs = [
  'stuck-namespace',
  'webhook-deadlock',
  'full-store',
  'new-priority',
  'removed-label',
  'ndots',
  'stale-kubelet',
  'overloaded-apiservers',
];

/** The maximum number of attempts, one per second, for a command to give its documented result. */
const attemptsMax = 15;

/** The output of `kubelab scenario run --step` ends like this while it waits. */
export const promptPattern = /press Enter.*\n$/i;

/** `kubelab scenario run LAB --step` in a terminal. */
export interface SteppedLab {
  /** Returns the new output up to the next prompt. `code` is set if the command has exited instead. */
  read(): Promise<{ readonly output: string; readonly code: number | undefined }>;
  pressEnter(): unknown;
}

/**
 * Runs a lab step by step. At each prompt, also runs the commands that the lab suggests for a second
 * terminal.
 */
export async function stepThroughLab(t: Test, lab: SteppedLab, runLine: RunLine): Promise<void> {
  for (;;) {
    const { output, code } = await lab.read();
    if (code !== undefined) {
      t.equal(code, 0, 'all steps pass', { output });
      break;
    }
    const commands = /second terminal:\n((?: {2}.*\n)+)/.exec(output)?.[1]?.match(/kube.*/g) ?? [];
    for (const command of commands) await expectDocumentedResult(t, runLine, command);
    await lab.pressEnter();
  }
  await expectNoLabLeftovers(t, runLine);
}

/** Retries a command until it gives the result that its trailing `#` comment describes. */
export async function expectDocumentedResult(t: Test, runLine: RunLine, command: string): Promise<void> {
  const { line, comment } = splitComment(command);
  let result = await runLine(line);
  for (let attempt = 1; attempt < attemptsMax && !hasExpectedResult(comment, result); attempt += 1) {
    reportRetry(line, attempt, result.output);
    result = await runLine(`sleep 1; ${line}`);
  }
  t.ok(hasExpectedResult(comment, result), command, result);
}

/**
 * Checks that a lab has removed its temporary permissions (`scenario-loan`) and its cluster-scoped objects,
 * whose names contain the word `lab`.
 */
export async function expectNoLabLeftovers(t: Test, runLine: RunLine): Promise<void> {
  const kinds = [
    'clusterroles,clusterrolebindings,roles,rolebindings,priorityclasses,apiservices',
    'validatingwebhookconfigurations,flowschemas,prioritylevelconfigurations',
  ];
  const { code, output } = await runLine(`kubectl get ${kinds.join()} -A -o name`);
  t.strictSame(
    { code, left: output.match(/.*(scenario-loan|\blab\b).*/g) },
    { code: 0, left: null },
    'no permissions or cluster-wide objects are left',
  );
}
