import { createHash } from 'node:crypto';
import { messageOf } from '@kubelab/world/helpers';
import { Violation } from '../invariants.js';
import { type Action, type Bounds, RaftGroup, type RaftUnderTest } from './group.js';

/** The result of a model-checking search. A run is one sequence of actions. */
export interface Exploration {
  readonly states: number;
  readonly transitions: number;
  /** All runs with at most this many steps were searched. */
  readonly depth: number;
  /**
   * Whether every run within the bounds was explored. False if the search stopped at the state limit or at a
   * violation.
   */
  readonly complete: boolean;
  /** The first violation found. `story` lists the steps that lead to it. */
  readonly violation:
    | { readonly property: string; readonly message: string; readonly story: readonly string[] }
    | undefined;
}

export interface ExploreOptions extends RaftUnderTest {
  readonly statesMax: number;
  readonly progress?: (states: number, depth: number) => void;
}

interface SearchNode {
  readonly parent: SearchNode | undefined;
  readonly action: Action | undefined;
}

/**
 * Model-checks a Raft group by exploring all its executions within `bounds`. Messages and disk writes
 * complete in order, except for a limited number of losses and reorderings; timeouts, proposals and crashes
 * may happen at any moment (delay bounding: Emmi, Qadeer, Rakamaric, POPL 2011). The search is breadth-first,
 * up to `statesMax` states. Equivalent states are explored only once.
 */
export function explore(bounds: Bounds, options: ExploreOptions): Exploration {
  const { statesMax, progress } = options;
  const visitedStates = new Set<string>([stateHashOf(new RaftGroup(bounds, options))]);
  let frontier: SearchNode[] = [{ parent: undefined, action: undefined }];
  let transitions = 0;
  let depth = 0;
  const buildResult = (violation: Exploration['violation'], complete: boolean) => {
    return { states: visitedStates.size, transitions, depth, complete, violation };
  };
  while (frontier.length > 0) {
    const nextFrontier: SearchNode[] = [];
    for (const node of frontier) {
      const steps = stepsTo(node);
      const currentGroup = replay(bounds, options, steps);
      const actions = currentGroup.enabledActions();
      for (const action of actions) {
        // An action mutates the group, so every action except the last needs a freshly replayed copy.
        const group = action === actions.at(-1) ? currentGroup : replay(bounds, options, steps);
        const failure = tryApply(group, action);
        transitions += 1;
        if (failure !== undefined)
          return buildResult({ ...failure, story: timelineOf(bounds, options, [...steps, action]) }, false);
        const key = stateHashOf(group);
        if (visitedStates.has(key)) continue;
        visitedStates.add(key);
        nextFrontier.push({ parent: node, action });
        if (visitedStates.size >= statesMax) return buildResult(undefined, false);
      }
    }
    if (nextFrontier.length > 0) depth += 1;
    progress?.(visitedStates.size, depth);
    frontier = nextFrontier;
  }
  return buildResult(undefined, true);
}

function stateHashOf(group: RaftGroup): string {
  return createHash('sha1').update(group.stateKey).digest('base64');
}

function stepsTo(node: SearchNode): Action[] {
  const steps: Action[] = [];
  for (
    let ancestor: SearchNode | undefined = node;
    ancestor?.action !== undefined;
    ancestor = ancestor.parent
  )
    steps.push(ancestor.action);
  return steps.reverse();
}

function replay(bounds: Bounds, raftUnderTest: RaftUnderTest, steps: readonly Action[]): RaftGroup {
  const group = new RaftGroup(bounds, raftUnderTest);
  for (const step of steps) group.apply(step);
  return group;
}

/** An exception in the Raft core counts as a violation too. */
function tryApply(group: RaftGroup, action: Action): { property: string; message: string } | undefined {
  try {
    group.apply(action);
    return undefined;
  } catch (error) {
    const property = error instanceof Violation ? error.property : 'the core';
    return { property, message: messageOf(error) };
  }
}

/** Returns a readable description of each step. */
function timelineOf(bounds: Bounds, raftUnderTest: RaftUnderTest, steps: readonly Action[]): string[] {
  const group = new RaftGroup(bounds, raftUnderTest);
  const timeline: string[] = [];
  for (const step of steps) {
    timeline.push(group.describeAction(step));
    tryApply(group, step);
  }
  return [...timeline, group.describe()];
}
