import { createHash } from 'node:crypto';
import { messageOf } from '@kubelab/world/helpers';
import { Violation } from '../invariants.js';
import { type Action, type Bounds, Group, type Subject } from './group.js';

/** Result of a search. `complete`: all runs within the bounds were searched, not only the shortest ones. */
export interface Exploration {
  readonly states: number;
  readonly transitions: number;
  /** All runs with at most this many steps were searched. */
  readonly depth: number;
  readonly complete: boolean;
  readonly violation:
    | { readonly property: string; readonly message: string; readonly story: readonly string[] }
    | undefined;
}

export interface ExploreOptions extends Subject {
  readonly statesMax: number;
  readonly progress?: (states: number, depth: number) => void;
}

interface Node {
  readonly parent: Node | undefined;
  readonly action: Action | undefined;
}

/**
 * Searches all runs of a Raft group. Messages and disks keep their order, except for a limited
 * number of deviations; timeouts, proposals and crashes may happen at any moment (delay bounding: Emmi,
 * Qadeer, Rakamaric, POPL 2011). The search is breadth-first, up to `statesMax` states. States that are equal
 * in everything that affects their future are searched once.
 */
export function explore(bounds: Bounds, options: ExploreOptions): Exploration {
  const { statesMax, progress } = options;
  const known = new Set<string>([digest(new Group(bounds, options))]);
  let level: Node[] = [{ parent: undefined, action: undefined }];
  let transitions = 0;
  let depth = 0;
  const found = (violation: Exploration['violation'], complete: boolean) => {
    return { states: known.size, transitions, depth, complete, violation };
  };
  while (level.length > 0) {
    const next: Node[] = [];
    for (const node of level) {
      const steps = stepsTo(node);
      const here = replayed(bounds, options, steps);
      const actions = here.enabled();
      for (const action of actions) {
        const group = action === actions.at(-1) ? here : replayed(bounds, options, steps);
        const broken = attempt(group, action);
        transitions += 1;
        if (broken !== undefined)
          return found({ ...broken, story: timelineOf(bounds, options, [...steps, action]) }, false);
        const key = digest(group);
        if (known.has(key)) continue;
        known.add(key);
        next.push({ parent: node, action });
        if (known.size >= statesMax) return found(undefined, false);
      }
    }
    if (next.length > 0) depth += 1;
    progress?.(known.size, depth);
    level = next;
  }
  return found(undefined, true);
}

function digest(group: Group): string {
  return createHash('sha1').update(group.key).digest('base64');
}

function stepsTo(node: Node): Action[] {
  const steps: Action[] = [];
  for (let at: Node | undefined = node; at?.action !== undefined; at = at.parent) steps.push(at.action);
  return steps.reverse();
}

function replayed(bounds: Bounds, subject: Subject, steps: readonly Action[]): Group {
  const group = new Group(bounds, subject);
  for (const step of steps) group.apply(step);
  return group;
}

/** An exception in the Raft core counts as a violation too. */
function attempt(group: Group, action: Action): { property: string; message: string } | undefined {
  try {
    group.apply(action);
    return undefined;
  } catch (error) {
    const property = error instanceof Violation ? error.property : 'the core';
    return { property, message: messageOf(error) };
  }
}

/** Returns a readable description of each step. */
function timelineOf(bounds: Bounds, subject: Subject, steps: readonly Action[]): string[] {
  const group = new Group(bounds, subject);
  const timeline: string[] = [];
  for (const step of steps) {
    timeline.push(group.describeAction(step));
    attempt(group, step);
  }
  return [...timeline, group.describe()];
}
