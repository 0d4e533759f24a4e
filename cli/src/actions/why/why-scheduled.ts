import type { KubeObject } from '@kubelab/api';
import type { DecisionRecord } from '@kubelab/scheduler';
import { columns, styled, type Terminal, UsageError } from '@kubelab/terminal';
import {
  noDecisionMessage,
  queryRecordedDecision,
  querySchedulerDecisions,
  queryWhatIfDecision,
} from '../../features/why/decisions.js';
import { describeBinding, readBindingEvidence } from '../../features/why/pod-binding.js';
import type { WhySession } from '../../features/why/read-evidence.js';
import { explainVolumes } from './why-volumes.js';

export interface WhyOptions {
  readonly output: 'text' | 'json';
  /** Prints all stored decisions, not only the latest. */
  readonly all: boolean;
}

/**
 * Explains why the pod NAMESPACE/NAME is on its node, or not scheduled: the results of each plugin for each
 * node, as the scheduler recorded them.
 */
export async function explainScheduling(
  terminal: Terminal,
  session: WhySession,
  pod: string,
  options: WhyOptions,
): Promise<number> {
  // Volumes are always shown, because they can block a pod both before and after it is scheduled.
  const volumeReport = options.output === 'json' ? [] : await explainVolumes(session.client, pod);
  try {
    const decisions = await loadDecisions(terminal, session, pod, options);
    printDecisions(terminal, session, decisions, { ...options, isWhatIf: false });
    return decisions[0]?.outcome === 'scheduled' ? 0 : 1;
  } finally {
    if (volumeReport.length > 0) for (const line of ['', ...volumeReport]) terminal.print(line);
  }
}

/** Explains where a pod that does not exist would be scheduled. */
export async function predictScheduling(
  terminal: Terminal,
  session: WhySession,
  pod: KubeObject,
  options: WhyOptions,
): Promise<number> {
  const record = await queryWhatIfDecision(terminal, session, pod);
  printDecisions(terminal, session, [record], { ...options, isWhatIf: true });
  // `lastKnown` is set if the API is down. A prediction from such stale data does not count as a success.
  return record.outcome === 'scheduled' && session.evidence.lastKnown === undefined ? 0 : 1;
}

function printDecisions(
  terminal: Terminal,
  { evidence: { lastKnown } }: WhySession,
  decisions: readonly DecisionRecord[],
  { output, isWhatIf }: WhyOptions & { readonly isWhatIf: boolean },
): void {
  const lines =
    output === 'json'
      ? [
          JSON.stringify(
            decisions.map((record) => ({ ...record, lastKnown })),
            null,
            2,
          ),
        ]
      : decisions
          .flatMap((record) => [
            '',
            ...formatDecision(terminal, record, isWhatIf, lastKnown && 'last known state'),
          ])
          .slice(1);
  for (const line of lines) terminal.print(line);
}

async function loadDecisions(
  terminal: Terminal,
  session: WhySession,
  name: string,
  options: WhyOptions,
): Promise<DecisionRecord[]> {
  const { decisions, pod } = await querySchedulerDecisions(terminal, session, name);
  // The pod is bound, but the scheduler's latest decision does not name its node. Looks in the history
  // service instead.
  if (pod !== null && pod.node !== '' && pod.node !== decisions[0]?.node) {
    const storedDecision = await queryRecordedDecision(terminal, session, pod.uid);
    if (storedDecision !== undefined) return options.all ? [storedDecision, ...decisions] : [storedDecision];
    const evidence = await readBindingEvidence(session, name);
    const text = evidence === undefined ? noDecisionMessage(name, null) : describeBinding(evidence);
    if (!options.all || decisions.length === 0) throw new UsageError(text);
    terminal.progress(text);
  }
  if (decisions.length === 0 && pod === null && !session.evidence.lastKnown) {
    // The scheduler's cache may be behind the API.
    const evidence = await readBindingEvidence(session, name);
    if (evidence?.pod.spec?.nodeName) throw new UsageError(describeBinding(evidence));
    if (evidence)
      throw new UsageError(`pod ${name} has no scheduling decision: the scheduler has not seen it yet`);
  }
  if (decisions.length === 0) throw new UsageError(noDecisionMessage(name, pod));
  return options.all ? [...decisions] : decisions.slice(0, 1);
}

/**
 * Formats a decision as text: the result, the nodes that were filtered out,
 * grouped by reason, and the scores.
 */
export function formatDecision(
  terminal: Terminal,
  record: DecisionRecord,
  isWhatIf: boolean,
  whatIfTime = 'now',
): string[] {
  const { pod, node, nominatedNode, attempt, nodes, looked: checkedCount, feasible } = record;
  const title =
    node === undefined
      ? styled(terminal, 'red', `${pod} ${isWhatIf ? 'would not fit on any node' : 'was not scheduled'}`)
      : styled(terminal, 'green', `${pod} ${isWhatIf ? 'would be' : 'was'} scheduled to ${node}`);
  const timeLabel = isWhatIf ? whatIfTime : `attempt ${attempt}, ${new Date(record.timeMs).toISOString()}`;
  const lines = [
    `${title} (${timeLabel}, profile ${record.profile}, ${record.tookMs.toFixed(2)} ms)`,
    `${feasible} of ${checkedCount} checked nodes were feasible; the cluster has ${nodes}`,
  ];
  if (record.message !== '') lines.push(record.message);
  if (nominatedNode !== undefined) lines.push(`pods on ${nominatedNode} are deleted to make room for it`);
  const rejectionRows = record.refused.map((refusal) => [
    refusal.plugin,
    refusal.reasons.join(', '),
    nodeListText(refusal.nodes, refusal.more),
  ]);
  if (rejectionRows.length > 0)
    lines.push('', ...columns([['REFUSED BY', 'WHY', 'NODES'], ...rejectionRows]));
  return [...lines, ...formatScores(terminal, record)];
}

function nodeListText(nodes: readonly string[], omittedCount: number): string {
  if (nodes.length === 0) return `${omittedCount} nodes`;
  return omittedCount === 0 ? nodes.join(', ') : `${nodes.join(', ')} and ${omittedCount} more`;
}

/**
 * Formats the scores with a column for each plugin and its weight in the header. The values are weighted,
 * so a row adds up to its total.
 */
function formatScores(terminal: Terminal, { scores, node }: DecisionRecord): string[] {
  const [firstScore] = scores;
  if (firstScore === undefined) return [];
  const pluginHeaders = firstScore.plugins.map(({ name, weight }) =>
    weight === 1 ? name : `${name} x${weight}`,
  );
  const rows = scores.map((score) => [
    score.node,
    String(score.total),
    ...score.plugins.map(({ score: points, weight }) => String(points * weight)),
  ]);
  const [headerLine = '', ...lines] = columns([['NODE', 'TOTAL', ...pluginHeaders], ...rows]);
  const colouredLines = lines.map((line, index) =>
    scores[index]?.node === node ? styled(terminal, 'green', line) : line,
  );
  return ['', styled(terminal, 'bold', headerLine), ...colouredLines];
}
