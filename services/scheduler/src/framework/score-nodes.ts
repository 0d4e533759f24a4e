import type { Snapshot } from '../cache/snapshot.js';
import type { NodeInfo } from './node-info.js';
import type { PodInfo } from './pod-info.js';
import type { Profile } from './profile.js';

/** The scores of each plugin. Each list of scores is in the same order as the scored nodes. */
export interface NodeScores {
  readonly plugins: readonly {
    readonly name: string;
    readonly weight: number;
    /** From 0 to 100, before the weight is applied. */
    readonly scores: readonly number[];
  }[];
  readonly totals: readonly number[];
}

/** Runs preScore, score and normalize of every plugin, and adds the weighted scores. */
export function scoreNodes(
  profile: Profile,
  pod: PodInfo,
  nodes: readonly NodeInfo[],
  snapshot: Snapshot,
): NodeScores {
  const totals: number[] = new Array(nodes.length).fill(0);
  const plugins: NodeScores['plugins'][number][] = [];
  for (const plugin of profile.plugins.preScore) {
    if (!profile.plugins.score.includes(plugin)) continue;
    const scorer = plugin.preScore?.(pod, nodes, snapshot);
    if (scorer === undefined) continue;
    const weight = profile.weights.get(plugin.name) ?? 1;
    const scores = nodes.map((node) => scorer.score(node));
    scorer.normalize?.(scores);
    for (let index = 0; index < scores.length; index += 1)
      totals[index] = (totals[index] ?? 0) + weight * (scores[index] ?? 0);
    plugins.push({ name: plugin.name, weight, scores });
  }
  return { plugins, totals };
}

/**
 * Scales the scores so that the highest becomes 100. With `reverse`, the scale is inverted, so that the
 * highest becomes 0.
 */
export function normalizeToMax(scores: number[], reverse = false): void {
  let max = 0;
  for (const score of scores) if (score > max) max = score;
  for (let index = 0; index < scores.length; index += 1) {
    const scaledScore = max === 0 ? 0 : Math.trunc((100 * (scores[index] ?? 0)) / max);
    scores[index] = reverse ? 100 - scaledScore : scaledScore;
  }
}
