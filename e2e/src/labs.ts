import type { Test } from 'tap';
import type { TestCluster } from './cluster.js';

interface Event {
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

/** Runs a lab like a user. Every step must succeed, and the verdict must be clean. */
export async function runLab(t: Test, cluster: TestCluster, name: string): Promise<void> {
  await cluster.untilReady();
  const { code, stdout, stderr } = await cluster.kubelabResult('scenario', 'run', name, '-o', 'json');
  const events: Event[] = stdout
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => JSON.parse(line));
  for (const { state, text } of events) if (state === 'failed') t.fail(text ?? name);
  for (const { report } of events.at(-1)?.faults ?? [])
    for (const line of report?.text ?? []) t.comment(line);
  t.equal(code, 0, stderr);
  const end = events.at(-1);
  t.equal(end?.done, true, 'the lab reports that it is done');
  t.equal(end?.failed, 0);
  t.equal(end?.passed, new Set(events.flatMap(({ step }) => step ?? [])).size, 'every step passed');
  t.not(end?.verdict?.state, 'violated');
  const faults = end?.faults ?? [];
  t.ok(faults.length > 0, 'the lab injected a fault');
  for (const { text, report } of faults) t.ok(report !== undefined, `${text} has its report`);
}
