import { importWithBug } from '../planted/load.adapter.js';
import type { StoreBug } from '../planted/store-bugs.js';
import { type Exploration, explore } from './explore.js';
import type { Bounds } from './group.js';

/**
 * The limits of each search. A campaign is an election timeout, and a deviation is a lost message or a
 * reordered message or disk write. The first two searches take under a minute on an idle CPU, and the third
 * takes several minutes.
 */
const defaultBounds: readonly Bounds[] = [
  { members: 3, campaigns: 2, proposals: 1, crashes: 0, deviations: 0 },
  { members: 3, campaigns: 2, proposals: 1, crashes: 1, deviations: 0 },
  { members: 3, campaigns: 2, proposals: 0, crashes: 1, deviations: 1 },
];

/**
 * Model-checks the Raft core: runs one exhaustive search per entry of `defaultBounds` and prints its result.
 * Stops and returns false at the first safety violation.
 */
export async function runExplore(options: {
  readonly statesMax: number;
  readonly plantedBug: StoreBug | undefined;
  readonly json: boolean;
  readonly print: (line: string) => void;
  readonly progress: (line: string) => void;
}): Promise<boolean> {
  const { statesMax, plantedBug, json, print, progress } = options;
  // A planted bug is a deliberate defect in Raft, which checks that the search finds violations.
  const core = await importWithBug('@kubelab/etcd-raft/core', plantedBug);
  for (const bounds of defaultBounds) {
    const result = explore(bounds, {
      statesMax,
      core,
      plantedBug,
      progress: (states, depth) =>
        progress(`${formatBounds(bounds)}: ${states} states, ${depth} steps deep `),
    });
    progress('');
    if (json) print(JSON.stringify({ bounds, ...result }));
    else for (const line of formatResult(bounds, result)) print(line);
    if (result.violation !== undefined) return false;
  }
  return true;
}

function formatBounds({ members, campaigns, proposals, crashes, deviations }: Bounds): string {
  return `${members} members, ${campaigns} campaigns, ${proposals} proposals, ${crashes} crashes, ${deviations} deviations`;
}

function formatResult(
  bounds: Bounds,
  { states, transitions, depth, complete, violation }: Exploration,
): string[] {
  const sizeText = `${states} states, ${transitions} steps between them, runs of up to ${depth} steps`;
  // `story` lists the steps that lead to the violation.
  if (violation !== undefined)
    return [
      `${formatBounds(bounds)}: violated (${sizeText})`,
      ...violation.story.map((line) => `  ${line}`),
      violation.message,
    ];
  return [
    `${formatBounds(bounds)}: ${complete ? 'every run looked at' : 'not all runs looked at'}; ${sizeText}`,
  ];
}
