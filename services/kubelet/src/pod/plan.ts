import type { Container, Pod } from '@kubelab/api';
import { type ContainerStatus, sandboxAttemptAnnotation } from '../runtime/cri.js';
import { triggersRestartAll } from './containers/restart-all.js';
import { isSidecar, shouldRestart } from './containers/restart-policy.js';
import { type ContainerView, unfinishedInitContainer } from './status/status.js';

/**
 * The number of runs (executions) retained per container: the latest, and the one before it for `kubectl logs
 * --previous`.
 */
const retainedRunsMax = 2;

/** An action that brings a pod closer to its spec. */
export type PodAction =
  /** Removes a run of the container that is no longer needed. */
  | { readonly do: 'remove'; readonly container: Container; readonly run: ContainerStatus }
  /** Starts the container. `after` is the previous run, from whose exit the restart back-off is measured. */
  | {
      readonly do: 'start';
      readonly container: Container;
      readonly attempt: number;
      readonly after?: ContainerStatus;
    }
  /** Resizes and probes the running container. */
  | { readonly do: 'check'; readonly container: Container; readonly run: ContainerStatus }
  /** The container has exited and will not be restarted. */
  | { readonly do: 'finish'; readonly container: Container; readonly run: ContainerStatus }
  /** Stops the sidecars of a pod whose containers have all exited and will not be restarted. */
  | { readonly do: 'complete' };

/**
 * Returns the next actions for the containers of a pod, in the order in which containers may start. `views`
 * is the state of all containers at one moment. `sandboxAttempt` is the attempt number of the pod's current
 * sandbox.
 */
export function planPod(
  pod: Pod,
  views: ReadonlyMap<string, ContainerView>,
  sandboxAttempt = 0,
): PodAction[] {
  const { initContainers = [], containers = [], ephemeralContainers = [] } = pod.spec ?? {};
  const runsOf = ({ name }: Container) => views.get(name)?.runs ?? [];
  // Leave out the containers that have not started since the last RestartAllContainers action.
  const currentViews = new Map([...views].filter(([, { isOutdated }]) => !isOutdated));
  const planGroup = (group: readonly Container[], validViews: typeof views = currentViews) =>
    group.flatMap((container) =>
      validViews.has(container.name)
        ? planContainer(pod, container, runsOf(container))
        : planFreshStart(container, runsOf(container)),
    );
  // Ephemeral containers may be added at any time, and no other container waits for their exit (KEP-277).
  const ephemeralActions = planGroup(ephemeralContainers);
  const isComplete = containers.every((container) =>
    isFinished(pod, container, currentViews.get(container.name)?.runs[0]),
  );
  // A new sandbox runs all init containers again, unless no regular container will start in it.
  const skipsReinit = isComplete || pod.spec?.restartPolicy === 'Never';
  const initViews = skipsReinit ? currentViews : withoutEarlierSandboxes(currentViews, sandboxAttempt);
  const nextInitContainer = unfinishedInitContainer(pod, initViews);
  if (nextInitContainer !== undefined) {
    const earlierInitContainers = initContainers.slice(0, initContainers.indexOf(nextInitContainer));
    return [
      ...ephemeralActions,
      ...planGroup(earlierInitContainers.filter(isSidecar)),
      ...planGroup([nextInitContainer], initViews),
    ];
  }
  // A completed pod stops its sidecars before it reports its completion.
  if (isComplete) return [...ephemeralActions, ...planGroup(containers), { do: 'complete' }];
  return [...ephemeralActions, ...planGroup([...initContainers.filter(isSidecar), ...containers])];
}

/** Leaves out the containers whose latest run exited in an earlier sandbox. */
function withoutEarlierSandboxes(
  views: ReadonlyMap<string, ContainerView>,
  sandboxAttempt: number,
): ReadonlyMap<string, ContainerView> {
  const exitedInEarlierSandbox = (run: ContainerStatus | undefined) =>
    run?.state === 'CONTAINER_EXITED' &&
    Number(run.annotations?.[sandboxAttemptAnnotation] ?? 0) < sandboxAttempt;
  return new Map([...views].filter(([, { runs }]) => !exitedInEarlierSandbox(runs[0])));
}

/**
 * Starts a container as in a new pod, regardless of its restart policy. A back-off applies only if this
 * container triggered RestartAllContainers.
 */
function planFreshStart(container: Container, runs: readonly ContainerStatus[]): PodAction[] {
  const [run] = runs;
  const backoffFields = run !== undefined && triggersRestartAll(container, run) ? { after: run } : {};
  return [
    ...planRemovals(container, runs),
    { do: 'start', container, attempt: (run?.attempt ?? -1) + 1, ...backoffFields },
  ];
}

function planContainer(pod: Pod, container: Container, runs: readonly ContainerStatus[]): PodAction[] {
  const [run] = runs;
  const removals = planRemovals(container, runs);
  if (run === undefined) return [{ do: 'start', container, attempt: 0 }];
  if (run.state === 'CONTAINER_RUNNING') return [...removals, { do: 'check', container, run }];
  // The previous kubelet created the container, but exited before it could start it.
  if (run.state === 'CONTAINER_CREATED')
    return [...removals, { do: 'start', container, attempt: run.attempt }];
  if (isFinished(pod, container, run)) return [...removals, { do: 'finish', container, run }];
  return [...removals, { do: 'start', container, attempt: run.attempt + 1, after: run }];
}

const planRemovals = (container: Container, runs: readonly ContainerStatus[]): PodAction[] =>
  runs.slice(retainedRunsMax).map((run) => ({ do: 'remove', container, run }));

/** Whether the container has exited and is not restarted. */
function isFinished(pod: Pod, container: Container, run: ContainerStatus | undefined): boolean {
  return run?.state === 'CONTAINER_EXITED' && !shouldRestart(pod, container, run);
}
