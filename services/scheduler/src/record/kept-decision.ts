import type { DecisionRecord, Refusal } from './decision-record.js';

/**
 * The annotation with the decision that placed the pod on its node, so that later schedulers can
 * explain it too. It is sent with the Binding, whose annotations the apiserver copies to the pod,
 * so no further request is needed.
 */
export const decisionAnnotation = 'scheduler.kubelab.dev/decision';

/** Limit of stored nodes, and of names per reason. The annotation has a few hundred bytes. */
const nodesKept = 5;
const reasonsKept = 10;
/** The latest time that a Date can represent. */
const timeMsMax = 8.64e15;

/** A record whose scores are stored as a table: `plugins` names the columns of the rows in `scores`. */
interface KeptDecision extends Omit<DecisionRecord, 'pod' | 'outcome' | 'message' | 'scores'> {
  readonly plugins: readonly (readonly [name: string, weight: number])[];
  readonly scores: readonly (readonly [node: string, total: number, ...points: number[]])[];
}

/** Encodes a decision that found a node. Pure. */
export function keepDecision(record: DecisionRecord): string {
  const { pod, outcome, message, scores, refused, ...rest } = record;
  const kept: KeptDecision = {
    ...rest,
    tookMs: Math.round(record.tookMs * 100) / 100,
    refused: refused.slice(0, reasonsKept).map(shortened),
    plugins: (scores[0]?.plugins ?? []).map(({ name, weight }) => [name, weight]),
    scores: scores
      .slice(0, nodesKept)
      .map(({ node, total, plugins }) => [node, total, ...plugins.map(({ score }) => score)]),
  };
  return JSON.stringify(kept);
}

function shortened({ nodes, more, ...rest }: Refusal): Refusal {
  return { ...rest, nodes: nodes.slice(0, nodesKept), more: more + Math.max(0, nodes.length - nodesKept) };
}

/**
 * Decodes the annotation. Returns undefined if the text is invalid, because any client may write annotations.
 */
export function keptDecision(pod: string, text: string | undefined): DecisionRecord | undefined {
  if (text === undefined) return undefined;
  try {
    const kept: KeptDecision = JSON.parse(text);
    const { timeMs, tookMs, attempt, nodes, looked, feasible } = kept;
    const numbers = { timeMs, tookMs, attempt, nodes, looked, feasible };
    if (!Object.values(numbers).every((value) => Number.isFinite(value) && value < timeMsMax))
      return undefined;
    return {
      ...numbers,
      pod,
      outcome: 'scheduled',
      message: '',
      nominatedNode: undefined,
      profile: String(kept.profile),
      node: String(kept.node),
      refused: kept.refused.map((group) => ({
        plugin: String(group.plugin),
        reasons: group.reasons.map(String),
        nodes: group.nodes.map(String),
        more: Number(group.more),
      })),
      scores: kept.scores.map(([node, total, ...points]) => ({
        node: String(node),
        total: Number(total),
        plugins: kept.plugins.map(([name, weight], at) => ({
          name: String(name),
          weight: Number(weight),
          score: Number(points[at]),
        })),
      })),
    };
  } catch (error) {
    if (error instanceof SyntaxError || error instanceof TypeError) return undefined;
    throw error;
  }
}
