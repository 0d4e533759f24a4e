import { type Container, hasRestartAllRule, type Pod } from '@kubelab/api';
import { type ContainerStatus, restartAllCountAnnotation } from '../../runtime/cri.js';
import type { Runs } from '../status/runs.js';
import type { PodSyncState } from '../sync-state.js';
import { ruleActionOf, shouldRestart } from './restart-policy.js';

/*
 * The action RestartAllContainers (KEP-5532) begins a new *round* in the same sandbox. Each run (one
 * execution of a container) stores its round number in an annotation. Runs of earlier rounds are *outdated*:
 * they are killed, and their containers start as in a new pod. So a restarted kubelet can finish the action
 * from the runtime's records alone.
 */

export interface RestartRound {
  readonly roundNumber: number;
  /** The latest runs of the containers that have not started in this round. */
  readonly outdatedRuns: readonly ContainerStatus[];
  /** No container has been created in this round yet. */
  readonly isNew: boolean;
}

const firstRound: RestartRound = { roundNumber: 0, outdatedRuns: [], isNew: false };
const roundNumberOf = (run: ContainerStatus) => Number(run.annotations?.[restartAllCountAnnotation] ?? 0);

export function triggersRestartAll(container: Container, { state, exitCode }: ContainerStatus): boolean {
  return state === 'CONTAINER_EXITED' && ruleActionOf(container, exitCode) === 'RestartAllContainers';
}

/** Returns the pod's current round. Pure. */
export function currentRoundOf(pod: Pod, podState: PodSyncState, runs: Runs | undefined): RestartRound {
  const isTerminating = pod.metadata.deletionTimestamp !== undefined || podState.failure !== undefined;
  if (isTerminating || !hasRestartAllRule(pod)) return firstRound;
  const { initContainers = [], containers = [] } = pod.spec ?? {};
  const allContainers = [...initContainers, ...containers];
  const latestRuns = allContainers.flatMap(({ name }) => runs?.get(name)?.[0] ?? []);
  const latestRoundNumber = Math.max(podState.restartAllCount ?? 0, ...latestRuns.map(roundNumberOf));
  const exitedRunOf = ({ name }: Container) =>
    latestRuns.find(
      (run) =>
        run.name === name && run.state === 'CONTAINER_EXITED' && roundNumberOf(run) === latestRoundNumber,
    );
  // When a pod completes, the kubelet stops its sidecars. Those exits must not trigger a new round.
  const wasCompleteAt = (timeMs: number) =>
    containers.every((container) => {
      const run = exitedRunOf(container);
      return run !== undefined && run.finishedAtMs <= timeMs && !shouldRestart(pod, container, run);
    });
  const needsNewRound = allContainers.some((container) => {
    const run = exitedRunOf(container);
    return run !== undefined && triggersRestartAll(container, run) && !wasCompleteAt(run.finishedAtMs);
  });
  const roundNumber = needsNewRound ? latestRoundNumber + 1 : latestRoundNumber;
  const outdatedRuns = latestRuns.filter((run) => roundNumberOf(run) < roundNumber);
  return { roundNumber, outdatedRuns, isNew: roundNumber > 0 && outdatedRuns.length === latestRuns.length };
}
