import {
  builtInIgnores,
  type Checkpoint,
  compareCheckpoints,
  type Difference,
  type Entry,
  type IgnoreRule,
  parseIgnore,
  StableNames,
  State,
} from '@kubelab/checker/objects';
import type { Operation, Plan, Run } from './contract.js';

/** These values show how long the cluster took, or how often it had to try. */
const timingIgnores = [
  '*/canary*',
  'endpointslices:.metadata.annotations',
  'pods:.status.conditions[*].lastProbeTime',
  'pods:.status.conditions[*].message',
];

export function ignoresOf({ ignores = [] }: Operation): IgnoreRule[] {
  return [...builtInIgnores, ...[...timingIgnores, ...ignores].flatMap((text) => parseIgnore(text) ?? [])];
}

/** When its containers die, a pod restarts or fails, and a Job replaces its failed pods. */
function followsFromDeadContainers({ object, path }: Difference): boolean {
  if (object.startsWith('pods/')) return path.startsWith('.status.') || object.includes(' of jobs.batch/');
  return object.startsWith('jobs.batch/') && /^\.status\.(failed|failedIndexes)$/.test(path);
}

/**
 * A recreated Deployment may find its predecessor's ReplicaSet still there, and then chooses another name.
 * The Deployment's status still shows whether it has the right pods.
 */
function followsFromNameCollision({ object, path }: Difference): boolean {
  return (
    /^(pods|replicasets\.apps)\//.test(object) ||
    /^\.status\.(collisionCount|conditions\[Progressing\]\.message)/.test(path)
  );
}

/** Fault-free runs of the same actions with different seeds. Fields in which they differ are not compared. */
export class Reference {
  readonly #runs: readonly Run[];
  readonly #ignores: readonly IgnoreRule[];
  readonly #stableNames: StableNames;
  readonly #checkpoints = new Map<number, Checkpoint[]>();

  constructor(operation: Operation, runs: readonly Run[]) {
    this.#runs = runs;
    this.#ignores = ignoresOf(operation);
    this.#stableNames = new StableNames(runs[0]?.entries, runs[1]?.entries);
  }

  /** Compares a run at the end of a stage, and omits the differences that the plan's fault may cause. */
  findDifferences(entries: readonly Entry[], stage: number, plan: Plan): Difference[] {
    const references =
      this.#checkpoints.get(stage) ?? this.#runs.map((run) => this.#checkpointOf(run.entries, stage));
    this.#checkpoints.set(stage, references);
    const actual = this.#checkpointOf(entries, stage);
    const killsContainers = /^(lose-disk|reboot)/.test(plan.kind);
    const recreatesDeployment = 'object' in plan && plan.object.startsWith('deployments.apps/');
    // As in Kubernetes, such a scheduler binds pods to a lost Node, and their ReplicaSet replaces them.
    const missesNodes = 'resource' in plan && plan.resource === 'nodes' && plan.host.startsWith('scheduler');
    return compareCheckpoints(references, actual).filter((difference) => {
      if (killsContainers && followsFromDeadContainers(difference)) return false;
      if (recreatesDeployment && followsFromNameCollision(difference)) return false;
      if (missesNodes && difference.in !== 'field' && difference.object.includes(' of replicasets'))
        return false;
      if (difference.in !== 'creations' && difference.in !== 'deletions') return true;
      if (plan.kind.startsWith('recreate')) return false;
      // A late component may skip an object that it would have deleted again, but must not create more.
      const creationsIn = ({ now }: Checkpoint) => now.counts(difference.object).creations;
      return creationsIn(actual) > Math.max(...references.map(creationsIn));
    });
  }

  #checkpointOf(entries: readonly Entry[], stage: number): Checkpoint {
    const stateAt = (step: number) => new State(entries, step, this.#stableNames, this.#ignores);
    return { now: stateAt(stage), before: stateAt(stage - 1) };
  }
}
