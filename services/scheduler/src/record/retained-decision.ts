import type { Journal } from '@kubelab/telemetry';
import type { DecisionRecord, RejectionGroup } from './decision-record.js';

/**
 * Earlier releases stored the decision that placed a pod in this annotation. The scheduler still reads the
 * annotation, but no longer writes it.
 */
export const decisionAnnotation = 'scheduler.kubelab.dev/decision';

/** The maximum number of node scores in a retained decision, and of node names per rejection reason. */
const retainedNodesMax = 5;
const retainedReasonsMax = 10;
/** The approximate size of a retained decision in memory. */
const retainedBytesMax = 2_000;
/** The latest time that a Date can represent. */
const timeMsMax = 8.64e15;

/**
 * The format of the annotation, in which the scores are a table: `plugins` names the columns of the rows in
 * `scores`.
 */
interface AnnotatedDecision extends Omit<DecisionRecord, 'pod' | 'outcome' | 'message' | 'scores'> {
  readonly plugins: readonly (readonly [name: string, weight: number])[];
  readonly scores: readonly (readonly [node: string, total: number, ...points: number[]])[];
}

/**
 * Writes a shortened scheduling decision to the journal, this process's telemetry buffer. The history service
 * collects the journal, so `kubelab why` can explain the placement even after this scheduler exits.
 */
export function journalDecision(journal: Journal, uid: string, record: DecisionRecord): void {
  const chosenNodeScores = record.scores.filter(({ node }) => node === record.node);
  const otherNodeScores = record.scores.filter(({ node }) => node !== record.node);
  const decision: DecisionRecord = {
    ...record,
    refused: record.refused.slice(0, retainedReasonsMax).map(truncateRejection),
    scores: [...chosenNodeScores, ...otherNodeScores].slice(0, retainedNodesMax),
  };
  writeDeferred(journal, { uid, decision });
}

/**
 * Adds a journal line that is serialized later. This function is separate so that its closure does not retain
 * the complete record.
 */
function writeDeferred(journal: Journal, line: object): void {
  journal.addLazy('decisions', () => JSON.stringify(line), retainedBytesMax);
}

/** Keeps the first few node names. `more` is the number of omitted nodes. */
function truncateRejection({ nodes, more, ...rest }: RejectionGroup): RejectionGroup {
  return {
    ...rest,
    nodes: nodes.slice(0, retainedNodesMax),
    more: more + Math.max(0, nodes.length - retainedNodesMax),
  };
}

/**
 * Decodes the annotation. Returns undefined if the text is invalid, because any client may write annotations.
 */
export function parseDecisionAnnotation(pod: string, text: string | undefined): DecisionRecord | undefined {
  if (text === undefined) return undefined;
  try {
    const storedDecision: AnnotatedDecision = JSON.parse(text);
    // `nodes`, `looked` and `feasible` are the numbers of all nodes, evaluated nodes and nodes that passed
    // the filters.
    const { timeMs, tookMs, attempt, nodes, looked, feasible } = storedDecision;
    const numericFields = { timeMs, tookMs, attempt, nodes, looked, feasible };
    if (!Object.values(numericFields).every((value) => Number.isFinite(value) && value < timeMsMax))
      return undefined;
    return {
      ...numericFields,
      pod,
      outcome: 'scheduled',
      message: '',
      nominatedNode: undefined,
      profile: String(storedDecision.profile),
      node: String(storedDecision.node),
      refused: storedDecision.refused.map((group) => ({
        plugin: String(group.plugin),
        reasons: group.reasons.map(String),
        nodes: group.nodes.map(String),
        more: Number(group.more),
      })),
      scores: storedDecision.scores.map(([node, total, ...pluginScores]) => ({
        node: String(node),
        total: Number(total),
        plugins: storedDecision.plugins.map(([name, weight], index) => ({
          name: String(name),
          weight: Number(weight),
          score: Number(pluginScores[index]),
        })),
      })),
    };
  } catch (error) {
    if (error instanceof SyntaxError || error instanceof TypeError) return undefined;
    throw error;
  }
}
