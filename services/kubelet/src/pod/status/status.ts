import {
  type Container,
  type ContainerState,
  hasRestartAllRule,
  type Pod,
  type PodCondition,
  type PodStatus,
  podResources,
  type ResourceRequirements,
  timestamp,
} from '@kubelab/api';
import { type ContainerStatus as RuntimeStatus, sandboxAttemptAnnotation } from '../../runtime/cri.js';
import { imageOfRun, isSidecar, shouldRestart } from '../containers/restart-policy.js';
import { unknownExit } from './lost-runs.js';

/** The kubelet's knowledge about one container, in addition to the runtime's status. */
export interface ContainerView {
  /** The container's runs (one per start), latest first. */
  readonly runs: readonly RuntimeStatus[];
  /** The latest run precedes a restart of all containers (restart-all.ts), or was stopped to be replaced. */
  readonly isOutdated?: boolean;
  /** The reason why no newer run exists: `CrashLoopBackOff`, `ErrImagePull`, ... */
  readonly waiting?: { readonly reason: string; readonly message?: string } | undefined;
  /** Whether the startup probe succeeded or, without one, whether the container runs. */
  readonly started: boolean;
  /** Whether the readiness probe succeeded or, without one, whether the container is started. */
  readonly ready: boolean;
  /**
   * The resources that the container runs with, and whether they still differ from
   * the allocated ones (KEP-1287).
   */
  readonly actuated?: Pick<ResourceRequirements, 'limits' | 'requests'> | undefined;
  readonly resizing?: boolean;
  readonly resizeError?: string | undefined;
}

/** The kubelet's current knowledge about a pod, from which the pod's status is computed. */
export interface PodView {
  readonly containers: ReadonlyMap<string, ContainerView>;
  readonly podIp: string | undefined;
  readonly hostIp: string;
  /** The addresses of the other IP family. Default: none. */
  readonly additionalPodIps?: readonly string[];
  readonly additionalHostIps?: readonly string[];
  readonly nowMs: number;
  /** The phase Succeeded or Failed, if the API already has it. It never changes again. */
  readonly terminalPhase?: string | undefined;
  /** Set if the node terminated the pod. */
  readonly failure?: { readonly reason: string; readonly message: string };
  /** Why the resources requested by an in-place resize are not allocated yet. */
  readonly resizePending?: { readonly reason: string; readonly message: string } | undefined;
  readonly isRestartingAll?: boolean;
  readonly reportsPodResources?: boolean;
}

/** These conditions are present only while they are true (KEP-1287). */
const resizeConditionTypes = ['PodResizePending', 'PodResizeInProgress'];

/**
 * Computes a pod's status, with the kubelet's own conditions, from the state of its containers. Pure.
 * Conditions keep their transition time while their status is unchanged.
 */
export function computePodStatus(pod: Pod, view: PodView): PodStatus {
  const appContainers = pod.spec?.containers ?? [];
  const initContainers = pod.spec?.initContainers ?? [];
  const previousStatus = pod.status ?? {};
  const nextInitContainer = unfinishedInitContainer(pod, view.containers);
  const isPodInitialized = nextInitContainer === undefined;
  const phase = view.terminalPhase ?? computePodPhase(pod, view, isPodInitialized);
  const isTerminal = phase === 'Succeeded' || phase === 'Failed';
  const failure = isTerminal ? view.failure : undefined;
  const waitingReason = isPodInitialized ? 'ContainerCreating' : 'PodInitializing';
  const isDeleted = pod.metadata.deletionTimestamp !== undefined;
  const statusOf = (container: Container, reason: string, isDue: boolean) =>
    isTerminal && (isDeleted || failure !== undefined)
      ? computeFinalStatus(container, view.containers.get(container.name), reason, isDeleted && isDue)
      : computeContainerStatus(container, view.containers.get(container.name), reason);
  const appStatuses = appContainers.map((container) => statusOf(container, waitingReason, isPodInitialized));
  const initStatuses = initContainers.map((container) =>
    withInitReadiness(container, statusOf(container, 'PodInitializing', container === nextInitContainer)),
  );
  // The pod's readiness does not depend on ephemeral containers, so they always count as not ready.
  const ephemeralStatuses = (pod.spec?.ephemeralContainers ?? []).map((container) => ({
    ...computeContainerStatus(container, view.containers.get(container.name), 'ContainerCreating'),
    ready: false,
  }));
  const sidecarStatuses = initStatuses.filter(
    (_, index) => initContainers[index] !== undefined && isSidecar(initContainers[index]),
  );
  const unreadyNames = [...sidecarStatuses, ...appStatuses]
    .filter((status) => !status.ready)
    .map((status) => status.name);
  const incompleteInitNames = initContainers
    .filter((container) => !isInitialized(container, view.containers.get(container.name)))
    .map((container) => container.name);
  const notReadyReason =
    isTerminal && phase === 'Succeeded'
      ? { reason: 'PodCompleted' }
      : isTerminal
        ? { reason: 'PodFailed' }
        : {
            reason: 'ContainersNotReady',
            message: `containers with unready status: [${unreadyNames.join(' ')}]`,
          };
  const containersProblem = unreadyNames.length === 0 && !isTerminal ? undefined : notReadyReason;
  const podProblem = containersProblem ?? findReadinessGateProblem(pod);
  // Nothing is started in the sandbox of a pod that has terminated (KEP-3085).
  const hasSandbox = view.podIp !== undefined && !isTerminal;
  const conditions = [
    buildCondition('PodReadyToStartContainers', hasSandbox ? undefined : {}),
    buildCondition(
      'Initialized',
      isPodInitialized
        ? phase === 'Succeeded'
          ? { status: 'True', reason: 'PodCompleted' }
          : undefined
        : {
            reason: 'ContainersNotInitialized',
            message: `containers with incomplete status: [${incompleteInitNames.join(' ')}]`,
          },
    ),
    buildCondition('Ready', podProblem),
    buildCondition('ContainersReady', containersProblem),
    buildCondition('PodScheduled', undefined),
    ...disruptionConditionsOf(failure),
    ...(hasRestartAllRule(pod) ? [restartConditionOf(view, isTerminal ? notReadyReason : {})] : []),
    ...(isTerminal ? [] : resizeConditionsOf(view)),
  ];
  return {
    ...observedGenerationOf(pod),
    ...(previousStatus.qosClass === undefined ? {} : { qosClass: previousStatus.qosClass }),
    ...(failure === undefined ? {} : { reason: failure.reason, message: failure.message }),
    ...podResourceStatus(pod, view),
    phase,
    conditions: withTransitionTimes(conditions, pod, view.nowMs),
    hostIP: view.hostIp,
    hostIPs: addressList(view.hostIp, view.additionalHostIps),
    ...(view.podIp === undefined
      ? {}
      : { podIP: view.podIp, podIPs: addressList(view.podIp, view.additionalPodIps) }),
    startTime: previousStatus.startTime ?? timestamp(view.nowMs),
    ...(initContainers.length === 0 || isRejected(pod, view) ? {} : { initContainerStatuses: initStatuses }),
    ...(isRejected(pod, view) ? {} : { containerStatuses: appStatuses }),
    ...(ephemeralStatuses.length === 0 ? {} : { ephemeralContainerStatuses: ephemeralStatuses }),
  };
}

/**
 * Whether the node has failed the pod before it started anything. As in Kubernetes, such a pod reports no
 * containers, because kubectl would show their waiting reason instead of the pod's reason.
 */
function isRejected({ status }: Pod, { failure, podIp, containers }: PodView): boolean {
  if (failure === undefined || podIp !== undefined || status?.containerStatuses !== undefined) return false;
  return [...containers.values()].every(({ runs }) => runs.length === 0);
}

/** An init container is ready only when it has completed. */
function withInitReadiness<T extends { readonly state: ContainerState }>(container: Container, status: T): T {
  return isSidecar(container) || status.state.terminated !== undefined ? status : { ...status, ready: false };
}

function disruptionConditionsOf(failure: PodView['failure']): PodCondition[] {
  if (failure?.reason !== 'Evicted' && failure?.reason !== 'Terminated') return [];
  return [
    { type: 'DisruptionTarget', status: 'True', reason: 'TerminationByKubelet', message: failure.message },
  ];
}

function restartConditionOf({ isRestartingAll }: PodView, fallbackReason: { reason?: string }): PodCondition {
  const message = 'container exited with restart policy rule';
  const restartingFields = { status: 'True', reason: 'RestartAllContainersStarted', message };
  return buildCondition('AllContainersRestarting', isRestartingAll ? restartingFields : fallbackReason);
}

/** Returns the allocated and the actuated amounts of a pod that sets pod-level resources (KEP-5419). */
function podResourceStatus({ spec, status }: Pod, { reportsPodResources, containers }: PodView): PodStatus {
  if (!reportsPodResources || spec?.resources === undefined) return {};
  const isResizing = [...containers.values()].some(({ resizing }) => resizing);
  const resources = (isResizing ? status?.resources : undefined) ?? spec.resources;
  return { allocatedResources: podResources(spec, 'requests'), resources };
}

/** A status and its conditions name the generation that they describe (KEP-5067). */
function observedGenerationOf({ metadata: { generation } }: Pod): { observedGeneration?: number } {
  return generation === undefined ? {} : { observedGeneration: generation };
}

function addressList(primaryIp: string, additionalIps: readonly string[] = []): { ip: string }[] {
  return [primaryIp, ...additionalIps].map((ip) => ({ ip }));
}

/**
 * Returns a strategic merge patch that sets this status but keeps conditions that others write. For example,
 * a readiness gate may be written while a container starts.
 */
export function statusPatch(status: PodStatus, previousStatus: PodStatus = {}): object {
  const { conditions = [], hostIPs = [], podIPs } = status;
  // A static pod runs again after a node shutdown.
  const isRevived = previousStatus.reason === 'Terminated' && status.phase !== 'Failed';
  const obsoleteTypes = [...resizeConditionTypes, ...(isRevived ? ['DisruptionTarget'] : [])].filter(
    (type) => !conditions.some((newCondition) => newCondition.type === type),
  );
  const replaceList = { $patch: 'replace' };
  return {
    ...(isRevived ? { reason: null, message: null } : {}),
    ...status,
    '$setElementOrder/conditions': conditions.map(({ type }) => ({ type })),
    conditions: [
      // Conditions are merged field by field, so a reason that no longer applies must be removed explicitly.
      ...conditions.map((newCondition) => ({ reason: null, message: null, ...newCondition })),
      ...obsoleteTypes.map((type) => ({ type, $patch: 'delete' })),
    ],
    hostIPs: [...hostIPs, replaceList],
    ...(podIPs === undefined ? {} : { podIPs: [...podIPs, replaceList] }),
  };
}

function resizeConditionsOf({ resizePending, containers }: PodView): PodCondition[] {
  const resizingViews = [...containers.values()].filter(({ resizing }) => resizing === true);
  const error = resizingViews.find(({ resizeError }) => resizeError !== undefined)?.resizeError;
  return [
    ...(resizePending === undefined
      ? []
      : [buildCondition('PodResizePending', { status: 'True', ...resizePending })]),
    ...(resizingViews.length === 0
      ? []
      : [
          buildCondition('PodResizeInProgress', {
            status: 'True',
            ...(error === undefined ? {} : { reason: 'Error', message: error }),
          }),
        ]),
  ];
}

/**
 * Returns why the pod's readiness gates are not met, or undefined. The pod is Ready only if external
 * controllers have set every gate's condition to True (KEP-580).
 */
function findReadinessGateProblem(pod: Pod): { reason: string; message: string } | undefined {
  const conditions = pod.status?.conditions ?? [];
  const unmetGates = (pod.spec?.readinessGates ?? []).flatMap(({ conditionType }) => {
    const gateCondition = conditions.find(({ type }) => type === conditionType);
    if (gateCondition?.status === 'True') return [];
    if (gateCondition === undefined)
      return [`corresponding condition of pod readiness gate "${conditionType}" does not exist.`];
    return [
      `the status of pod readiness gate "${conditionType}" is not "True", but ${gateCondition.status ?? 'Unknown'}`,
    ];
  });
  return unmetGates.length === 0
    ? undefined
    : { reason: 'ReadinessGatesNotReady', message: unmetGates.join(', ') };
}

/**
 * The condition is True if `problem` is undefined. Otherwise it is False, unless `problem` sets its own
 * status.
 */
function buildCondition(
  type: string,
  problem: { status?: string; reason?: string; message?: string } | undefined,
): PodCondition {
  return { type, status: problem === undefined ? 'True' : 'False', ...problem };
}

function withTransitionTimes(conditions: readonly PodCondition[], pod: Pod, nowMs: number): PodCondition[] {
  return conditions.map((newCondition) => {
    const previousCondition = pod.status?.conditions?.find(({ type }) => type === newCondition.type);
    const transitionTime =
      previousCondition?.status === newCondition.status ? previousCondition.lastTransitionTime : undefined;
    return {
      ...newCondition,
      ...observedGenerationOf(pod),
      lastTransitionTime: transitionTime ?? timestamp(nowMs),
    };
  });
}

function computePodPhase(pod: Pod, view: PodView, isPodInitialized: boolean): string {
  const latestRunOf = (container: Container) => view.containers.get(container.name)?.runs[0];
  // The kubelet starts nothing in such a pod, so the pod ends with its last running container.
  if (view.failure !== undefined || pod.metadata.deletionTimestamp !== undefined) {
    // Controllers replace a Failed pod, so the phase must not change while containers still run.
    const isStopping = [...view.containers.values()].some(
      ({ runs }) => runs[0]?.state === 'CONTAINER_RUNNING',
    );
    if (isStopping) return isPodInitialized ? 'Running' : 'Pending';
    const hasSucceeded = (run: RuntimeStatus | undefined) =>
      run?.state === 'CONTAINER_EXITED' && run.exitCode === 0;
    const isComplete = pod.spec?.containers.map(latestRunOf).every(hasSucceeded) === true;
    return isComplete && view.failure === undefined ? 'Succeeded' : 'Failed';
  }
  const isOutdated = ({ name }: Container) => view.containers.get(name)?.isOutdated;
  const hasFailedInitContainer = (pod.spec?.initContainers ?? []).some((container) => {
    const run = isOutdated(container) ? undefined : latestRunOf(container);
    return run?.state === 'CONTAINER_EXITED' && run.exitCode !== 0 && !shouldRestart(pod, container, run);
  });
  if (hasFailedInitContainer) return 'Failed';
  if (!isPodInitialized) return 'Pending';
  if (pod.spec?.containers.some(isOutdated)) return 'Running';
  if (isInitializingAgain(pod, view)) return 'Pending';
  const runs = (pod.spec?.containers ?? []).map(latestRunOf);
  if (runs.some((run) => run === undefined || run.state === 'CONTAINER_CREATED')) return 'Pending';
  const exitedRuns = runs.filter((run) => run?.state === 'CONTAINER_EXITED');
  // The pod stays Running until its sidecars, which stop last, have exited too.
  const sidecarRuns = (pod.spec?.initContainers ?? []).filter(isSidecar).map(latestRunOf);
  const hasRunningSidecar = sidecarRuns.some((run) => run?.state === 'CONTAINER_RUNNING');
  if (hasRunningSidecar || exitedRuns.length < runs.length) return 'Running';
  const willRestart = (container: Container) => {
    const run = latestRunOf(container);
    return run !== undefined && shouldRestart(pod, container, run);
  };
  if (pod.spec?.containers.some(willRestart)) return 'Running';
  return exitedRuns.every((run) => run?.exitCode === 0) ? 'Succeeded' : 'Failed';
}

/**
 * Whether the init containers run again in a new sandbox, as after a reboot. Kubernetes then reports the
 * phase Pending, but keeps the condition Initialized.
 */
function isInitializingAgain({ spec }: Pod, { containers: views }: PodView): boolean {
  const sandboxAttemptOf = ({ name }: Container) =>
    Number(views.get(name)?.runs[0]?.annotations?.[sandboxAttemptAnnotation] ?? 0);
  return (spec?.initContainers ?? []).some((container) => {
    const view = views.get(container.name);
    if (view?.runs[0]?.state !== 'CONTAINER_RUNNING') return false;
    const precedesApp = spec?.containers.every((app) => sandboxAttemptOf(app) < sandboxAttemptOf(container));
    return !isSidecar(container) || (!view.started && precedesApp);
  });
}

/**
 * Returns the first init container that still has to complete or, for a sidecar, to start. Initialization is
 * final once a regular container has run, even if a sidecar exits later.
 */
export function unfinishedInitContainer(
  pod: Pod,
  views: ReadonlyMap<string, ContainerView>,
): Container | undefined {
  const { initContainers = [], containers = [] } = pod.spec ?? {};
  if (containers.some(({ name }) => (views.get(name)?.runs.length ?? 0) > 0)) return undefined;
  return initContainers.find((container) => !isInitialized(container, views.get(container.name)));
}

/** A sidecar is initialized once it has started, other init containers once they exited successfully. */
function isInitialized(container: Container, view: ContainerView | undefined): boolean {
  const run = view?.isOutdated ? undefined : view?.runs[0];
  if (isSidecar(container)) return run?.state === 'CONTAINER_RUNNING' && view?.started === true;
  return run?.state === 'CONTAINER_EXITED' && run.exitCode === 0;
}

/**
 * Returns the status of a container whose pod the kubelet has stopped, so that it waits for no restart. As in
 * Kubernetes, a container that was next to start when its pod was deleted (`hasMissedStart`) counts as
 * failed.
 */
function computeFinalStatus(
  container: Container,
  view: ContainerView | undefined,
  waitingReason: string,
  hasMissedStart: boolean,
) {
  const finalView = view?.runs[0]?.state === 'CONTAINER_EXITED' ? { ...view, waiting: undefined } : view;
  const status = computeContainerStatus(container, finalView, waitingReason);
  if (!hasMissedStart || status.state.waiting === undefined) return status;
  return { ...status, state: { terminated: { ...unknownExit } } };
}

function computeContainerStatus(
  container: Container,
  view: ContainerView | undefined,
  waitingReason: string,
) {
  const run = view?.runs[0];
  const previousRun = view?.runs[1];
  const waitingState =
    view?.waiting ??
    (run === undefined || run.state === 'CONTAINER_CREATED' ? { reason: waitingReason } : undefined);
  const isRunning = run?.state === 'CONTAINER_RUNNING' && view?.waiting === undefined;
  const lastStateRun = waitingState !== undefined && run?.state === 'CONTAINER_EXITED' ? run : previousRun;
  const hasSucceeded = run?.state === 'CONTAINER_EXITED' && run.exitCode === 0;
  const state: ContainerState =
    waitingState === undefined && run !== undefined ? stateOf(run) : { waiting: { ...waitingState } };
  return {
    name: container.name,
    image: imageOfRun(container, waitingState === undefined ? run : undefined),
    imageID: run === undefined ? '' : (run.imageRef ?? `kubelab://${run.image.replace(/@.*/, '')}`),
    ...(run === undefined ? {} : { containerID: `kubelab://${run.id}` }),
    ready: isRunning
      ? view?.ready === true
      : hasSucceeded && waitingState === undefined && waitingReason === 'PodInitializing',
    started: isRunning && view?.started === true,
    restartCount: run?.attempt ?? 0,
    ...(run === undefined ? {} : containerResourceStatus(container, view)),
    state,
    lastState:
      lastStateRun === undefined || lastStateRun.state !== 'CONTAINER_EXITED' ? {} : stateOf(lastStateRun),
  };
}

/** Returns the allocated resources and those that the container runs with. */
function containerResourceStatus({ resources }: Container, view: ContainerView | undefined): object {
  const { requests = {}, limits = {} } = resources ?? {};
  if (Object.keys(requests).length + Object.keys(limits).length === 0) return { resources: {} };
  return { allocatedResources: requests, resources: view?.actuated ?? { requests, limits } };
}

function stateOf(run: RuntimeStatus): ContainerState {
  const startedAt = timestamp(run.startedAtMs);
  if (run.state !== 'CONTAINER_EXITED') return { running: { startedAt } };
  return {
    terminated: {
      exitCode: run.exitCode,
      reason: run.reason,
      ...(run.message === '' ? {} : { message: run.message }),
      startedAt,
      finishedAt: timestamp(run.finishedAtMs),
      containerID: `kubelab://${run.id}`,
    },
  };
}
