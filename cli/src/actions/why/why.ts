import type { DecisionRecord, DecisionsAnswer } from '@kubelab/scheduler';
import { columns, styled, type Terminal, UsageError } from '@kubelab/terminal';
import { clusterOf } from '../../cluster/running-cluster.js';
import { ask, type Cluster, keptDecision, noDecision, whatIfDecision } from '../../features/why/decisions.js';
import { binderText, readBindingEvidence } from '../../features/why/why-binder.js';
import type { CommandHost } from '../../host/command-host.js';
import { volumeLines } from './why-volumes.js';

export interface WhyOptions {
  /** NAME or NAMESPACE/NAME. */
  readonly pod?: string | undefined;
  /** The path of a manifest, which is not applied. `-` is standard input. */
  readonly file?: string | undefined;
  readonly namespace: string;
  readonly output: 'text' | 'json';
  /** Prints all stored decisions, not only the latest. */
  readonly all: boolean;
}

/**
 * Explains why a pod is on its node, or not scheduled: the results of each plugin for each node,
 * as the scheduler recorded them.
 */
export async function why(host: CommandHost, dataDirectory: string, options: WhyOptions): Promise<number> {
  if ((options.pod === undefined) === (options.file === undefined))
    throw new UsageError('specify a pod, or a manifest with -f', 2);
  const cluster = { dataDirectory, ...(await clusterOf(host, dataDirectory)) };
  const records =
    options.file === undefined
      ? await recordedDecisions(host, cluster, options)
      : [await whatIfDecision(host, cluster, options.file, options.namespace)];
  if (options.output === 'json') host.terminal.print(JSON.stringify(records, null, 2));
  else
    records.forEach((record, at) => {
      if (at > 0) host.terminal.print('');
      for (const line of whyLines(host.terminal, record, options.file !== undefined))
        host.terminal.print(line);
    });
  if (options.file === undefined) await printVolumes(host, cluster, options);
  return records[0]?.outcome === 'scheduled' ? 0 : 1;
}

function podKeyOf({ pod = '', namespace }: WhyOptions): string {
  return pod.includes('/') ? pod : `${namespace}/${pod}`;
}

/** A pod may wait for its volumes, both before and after it has got its node. */
async function printVolumes(host: CommandHost, cluster: Cluster, options: WhyOptions): Promise<void> {
  const lines = options.output === 'json' ? [] : await volumeLines(host, cluster, podKeyOf(options));
  if (lines.length > 0) for (const line of ['', ...lines]) host.terminal.print(line);
}

async function recordedDecisions(
  host: CommandHost,
  cluster: Cluster,
  options: WhyOptions,
): Promise<DecisionRecord[]> {
  const name = podKeyOf(options);
  const { decisions, pod } = await ask<DecisionsAnswer>(host, cluster, 'debug.decisions', { pod: name });
  if (pod !== null && pod.node !== '' && pod.node !== decisions[0]?.node) {
    const kept = await keptDecision(host, cluster, pod.uid);
    if (kept !== undefined) return options.all ? [kept, ...decisions] : [kept];
    const evidence = await readBindingEvidence(host, cluster, name);
    const text = evidence === undefined ? noDecision(name, null) : binderText(evidence);
    if (!options.all || decisions.length === 0) {
      await printVolumes(host, cluster, options);
      throw new UsageError(text);
    }
    host.terminal.progress(text);
  }
  if (decisions.length === 0) throw new UsageError(noDecision(name, pod));
  return options.all ? [...decisions] : decisions.slice(0, 1);
}

/**
 * Formats a decision as text: the result, the nodes that were filtered out,
 * grouped by reason, and the scores.
 */
export function whyLines(terminal: Terminal, record: DecisionRecord, isWhatIf: boolean): string[] {
  const { pod, node, nominatedNode, attempt, nodes, looked, feasible } = record;
  const title =
    node === undefined
      ? styled(terminal, 'red', `${pod} ${isWhatIf ? 'would not fit on any node' : 'was not scheduled'}`)
      : styled(terminal, 'green', `${pod} ${isWhatIf ? 'would be' : 'was'} scheduled to ${node}`);
  const when = isWhatIf ? 'now' : `attempt ${attempt}, ${new Date(record.timeMs).toISOString()}`;
  const lines = [
    `${title} (${when}, profile ${record.profile}, ${record.tookMs.toFixed(2)} ms)`,
    `${feasible} of ${looked} checked nodes were feasible; the cluster has ${nodes}`,
  ];
  if (record.message !== '') lines.push(record.message);
  if (nominatedNode !== undefined) lines.push(`pods on ${nominatedNode} are deleted to make room for it`);
  const refused = record.refused.map((refusal) => [
    refusal.plugin,
    refusal.reasons.join(', '),
    nodeListText(refusal.nodes, refusal.more),
  ]);
  if (refused.length > 0) lines.push('', ...columns([['REFUSED BY', 'WHY', 'NODES'], ...refused]));
  return [...lines, ...scoreLines(terminal, record)];
}

function nodeListText(nodes: readonly string[], more: number): string {
  if (nodes.length === 0) return `${more} nodes`;
  return more === 0 ? nodes.join(', ') : `${nodes.join(', ')} and ${more} more`;
}

/**
 * Formats the scores with a column for each plugin and its weight in the header. The values are weighted,
 * so a row adds up to its total.
 */
function scoreLines(terminal: Terminal, { scores, node }: DecisionRecord): string[] {
  const [first] = scores;
  if (first === undefined) return [];
  const heads = first.plugins.map(({ name, weight }) => (weight === 1 ? name : `${name} x${weight}`));
  const rows = scores.map((score) => [
    score.node,
    String(score.total),
    ...score.plugins.map(({ score: points, weight }) => String(points * weight)),
  ]);
  const [head = '', ...lines] = columns([['NODE', 'TOTAL', ...heads], ...rows]);
  const painted = lines.map((line, at) =>
    scores[at]?.node === node ? styled(terminal, 'green', line) : line,
  );
  return ['', styled(terminal, 'bold', head), ...painted];
}
