import type { Metrics } from '@kubelab/telemetry';
import { headOnly, implement, WireError, type WireService } from '@kubelab/wire';
import type { Timers } from '@kubelab/world';
import { defaultStopGraceMs, type RunningComponent } from './contract.js';
import { resetMethods } from './methods.js';

interface RunnerOptions {
  readonly timers: Timers;
  readonly metrics: Metrics;
  readonly start: (isReset: boolean) => Promise<RunningComponent>;
  /** Called if the component cannot continue, or cannot start again after a reset. */
  readonly onFailure: (error: unknown) => void;
}

/**
 * Runs the component of a process. A reset stops the component and starts a new one in the same process,
 * which has no state but its files. A restore uses it, because a container needs a second to restart.
 */
export class ComponentRunner {
  readonly #options: RunnerOptions;
  #component: RunningComponent | undefined;
  #isResetting = false;
  #isStopped = false;
  #removeMetrics: () => void = () => undefined;

  constructor(options: RunnerOptions) {
    this.#options = options;
  }

  /** Undefined during a start and a reset. */
  get current(): RunningComponent | undefined {
    return this.#isResetting ? undefined : this.#component;
  }

  async start(): Promise<RunningComponent> {
    const { metrics, start, onFailure } = this.#options;
    this.#removeMetrics = metrics.checkpoint();
    const component = await start(this.#isResetting);
    this.#component = component;
    this.#isResetting = false;
    void component.failed?.then(onFailure);
    return component;
  }

  /** Call this before the process exits. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#component?.stop();
  }

  service(): WireService {
    return implement(resetMethods, {
      reset: async () => {
        const component = this.current;
        if (component?.prepareReset === undefined)
          throw new WireError('failedPrecondition', 'only a restart can reset this component');
        this.#isResetting = true;
        await component.prepareReset();
        // The component's server sends the response before it closes.
        this.#options.timers.setTimeout(() => this.#replace(component).catch(this.#options.onFailure), 0);
        return headOnly(null);
      },
    });
  }

  async #replace(component: RunningComponent): Promise<void> {
    const { timers, onFailure } = this.#options;
    const giveUp = () => onFailure('the component did not stop for a reset');
    const timer = timers.setTimeout(giveUp, component.stopGraceMs ?? defaultStopGraceMs);
    await component.stop().finally(() => timer.cancel());
    this.#removeMetrics();
    if (!this.#isStopped) await this.start();
  }
}
