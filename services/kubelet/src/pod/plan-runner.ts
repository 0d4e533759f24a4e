import type { World } from '@kubelab/world';
import type { ContainerRuntime } from '../runtime/cri.js';
import type { ContainerManager, PreparedPod } from './containers/containers.js';
import { isAwaitingImage } from './containers/image-puller.js';
import { currentRoundOf } from './containers/restart-all.js';
import type { PodStopper, PodStopperDependencies } from './containers/stop.js';
import { planPod } from './plan.js';
import { buildContainerViews, type StatusReporter } from './status/report.js';
import { listRuns, type Runs } from './status/runs.js';

interface PlanRunnerDependencies {
  readonly world: World;
  readonly runtime: ContainerRuntime;
  readonly containerManager: ContainerManager;
  readonly stopper: PodStopper;
  readonly reporter: StatusReporter;
  readonly recordEvent: PodStopperDependencies['recordEvent'];
}

/** Performs the actions that planPod() chooses for the containers of a pod. */
export class PlanRunner {
  readonly #dependencies: PlanRunnerDependencies;

  constructor(dependencies: PlanRunnerDependencies) {
    this.#dependencies = dependencies;
  }

  /**
   * Performs the actions in order. While a container waits for its image, the later ones are only probed:
   * they start after it has started, or after its pull has failed. Returns the delay until the next check.
   */
  async sync(preparedPod: PreparedPod): Promise<number> {
    const { containerManager, stopper } = this.#dependencies;
    const { pod, podState, sandbox } = preparedPod;
    const runs = await this.#applyRestartAll(preparedPod);
    let waitMs = Number.POSITIVE_INFINITY;
    let isPulling = false;
    for (const action of planPod(pod, buildContainerViews(pod, podState, runs), sandbox.attempt)) {
      if (action.do === 'complete') {
        await stopper.stopAll(pod, sandbox);
        continue;
      }
      if (isPulling && action.do === 'start') continue;
      const delayMs: number = await (isPulling && action.do === 'check'
        ? containerManager.probe(preparedPod, action.container, action.run)
        : containerManager.perform(preparedPod, action));
      isPulling ||= isAwaitingImage(podState.containers.get(action.container.name), delayMs);
      waitMs = Math.min(waitMs, delayMs);
    }
    return waitMs;
  }

  /**
   * Does the part of sync() that starts no container: runs the probes, and stops the sidecars of a
   * completed pod. Returns the delay until the next check.
   */
  async supervise(stalledPod: Omit<PreparedPod, 'volumes'>): Promise<number> {
    const { pod, podState, sandbox } = stalledPod;
    const runs = await listRuns(this.#dependencies, stalledPod);
    let waitMs = Number.POSITIVE_INFINITY;
    for (const action of planPod(pod, buildContainerViews(pod, podState, runs), sandbox.attempt))
      if (action.do === 'complete') await this.#dependencies.stopper.stopAll(pod, sandbox);
      else if (action.do === 'check')
        waitMs = Math.min(
          waitMs,
          await this.#dependencies.containerManager.probe(stalledPod, action.container, action.run),
        );
    return waitMs;
  }

  /**
   * Records the exits of containers that ended after the last sync, but before the pod was reported as
   * terminal.
   */
  async finish(preparedPod: PreparedPod): Promise<void> {
    const { pod, podState, sandbox } = preparedPod;
    const runs = await listRuns(this.#dependencies, { pod, podState, sandbox });
    for (const action of planPod(pod, buildContainerViews(pod, podState, runs), sandbox.attempt))
      if (action.do === 'finish') await this.#dependencies.containerManager.perform(preparedPod, action);
  }

  /**
   * Kills all containers if a RestartAllContainers rule has matched (see restart-all.ts). Returns the
   * resulting container statuses.
   */
  async #applyRestartAll({ pod, podState, sandbox }: PreparedPod): Promise<Runs> {
    const runs = await listRuns(this.#dependencies, { pod, podState, sandbox });
    // Each restart of all containers begins a new numbered round. A run is one execution of a container.
    const { roundNumber, outdatedRuns, isNew } = currentRoundOf(pod, podState, runs);
    const isRoundReported = podState.restartAllCount === roundNumber;
    podState.restartAllCount = roundNumber;
    if (!isNew) return runs;
    for (const run of outdatedRuns.filter(({ state }) => state === 'CONTAINER_RUNNING')) {
      this.#dependencies.recordEvent(
        pod,
        'Normal',
        'Killing',
        `Stopping container ${run.name} to restart all containers`,
      );
      await this.#dependencies.stopper.stop(pod, run, sandbox, 0);
    }
    if (!isRoundReported) await this.#dependencies.reporter.reportWithoutBlocking(pod, podState, sandbox);
    return listRuns(this.#dependencies, { pod, podState, sandbox });
  }
}
