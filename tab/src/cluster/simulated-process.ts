import { type RunningComponent, recordCrash, sampleUsage, withLifecycleSteps } from '@kubelab/component';
import { wireAddressOf } from '@kubelab/sim/control-plane';
import type { ComponentStatus, ProcessState } from '@kubelab/supervisor/control';
import { backoffResetMs, recordExit, recordRestart, restartDelayMs } from '@kubelab/supervisor/processes';
import type { Telemetry } from '@kubelab/telemetry';
import type { WireContext } from '@kubelab/wire';
import type { Simulation, Timer, World } from '@kubelab/world';
import { messageOf } from '@kubelab/world/helpers';
import type { ComponentDefinition } from './components.js';
import type { DashboardNetwork } from './dashboard-network.js';
import { createProcessDependencies } from './process-dependencies.js';

const stopGraceMs = 4_000;
/** A failing process has this long to send its last log lines. */
const logFlushMs = 1;

export interface ProcessEnvironment {
  readonly simulation: Simulation;
  readonly dashboardNetwork: DashboardNetwork;
  readonly supervisor: WireContext;
  /** The expiry time of each expired certificate, by host. */
  readonly expiredCertificates: Map<string, string>;
  /** Starts a host. */
  boot(name: string): World;
  nextPid(): number;
}

/** One run of the process, from its start to its exit. */
interface ProcessRun {
  readonly pid: number;
  readonly startedAtMs: number;
  component?: RunningComponent;
}

/**
 * The process of one component in a cluster that is simulated in a browser tab. The process restarts after it
 * exits, unless it was stopped.
 */
export class SimulatedProcess {
  readonly definition: ComponentDefinition;
  state: ProcessState = 'stopped';
  /** The telemetry of the latest run. */
  telemetry: Telemetry | undefined;
  readonly #environment: ProcessEnvironment;
  #currentRun: ProcessRun | undefined;
  #restartTimer: Timer | undefined;
  #restarts = 0;
  #consecutiveExits = 0;
  #lastError: string | null = null;

  constructor(environment: ProcessEnvironment, definition: ComponentDefinition) {
    this.#environment = environment;
    this.definition = definition;
  }

  get isReady(): boolean {
    return this.#reachableComponent?.ready() === true;
  }

  get #reachableComponent(): RunningComponent | undefined {
    const isReachable =
      this.state === 'running' && !this.#environment.expiredCertificates.has(this.definition.name);
    return isReachable ? this.#currentRun?.component : undefined;
  }

  status(): ComponentStatus {
    const { name, kind } = this.definition;
    // The value is the time at which the certificate expired, or null if it is valid.
    const certificateExpired = this.#environment.expiredCertificates.get(name) ?? null;
    const stateWhileUnreachable = certificateExpired === null ? 'starting' : 'unresponsive';
    return {
      name,
      kind,
      pid: this.#currentRun?.pid ?? null,
      address: `${name}:${wireAddressOf(name).port}`,
      state:
        this.state === 'running' && this.#reachableComponent === undefined
          ? stateWhileUnreachable
          : this.state,
      role: this.#reachableComponent?.role() ?? '',
      ready: this.isReady,
      restarts: this.#restarts,
      memoryBytes: null,
      lastError: this.#lastError,
      certificateExpired,
    };
  }

  start(): void {
    if (this.#currentRun !== undefined) return;
    this.#restartTimer?.cancel();
    this.#currentRun = { pid: this.#environment.nextPid(), startedAtMs: this.#environment.simulation.nowMs };
    this.state = 'running';
    void this.#runComponent(this.#currentRun);
  }

  kill({ stayDown }: { readonly stayDown: boolean }): void {
    if (stayDown) this.#exit('by SIGKILL');
    else this.#exitAndRestart('by SIGKILL');
  }

  async stop(): Promise<void> {
    this.resume();
    const gracefulExit = this.#currentRun?.component?.stop().then(
      () => 'with exit code 0',
      (error: unknown) => this.#recordFailure(error),
    );
    const { timers } = this.#environment.supervisor.world;
    this.#exit((await Promise.race([gracefulExit, timers.sleep(stopGraceMs)])) ?? 'by SIGKILL');
  }

  pause(): void {
    if (this.state !== 'running') return;
    this.state = 'paused';
    this.#environment.simulation.pause(this.definition.name);
    this.#environment.dashboardNetwork.pause(this.definition.name);
  }

  resume(): void {
    if (this.state !== 'paused') return;
    this.state = 'running';
    this.#environment.simulation.resume(this.definition.name);
    this.#environment.dashboardNetwork.resume(this.definition.name);
  }

  async #runComponent(run: ProcessRun): Promise<void> {
    const { name, kind, start } = this.definition;
    const { world, config } = createProcessDependencies(this.#environment.boot(name), {
      component: kind,
      running: () => run.component,
      processInfo: () => ({ pid: run.pid, memoryBytes: 0 }),
    });
    const { telemetry } = config;
    this.telemetry = telemetry;
    try {
      run.component = await withLifecycleSteps(world, telemetry, () => start(world, config));
      sampleUsage(world, telemetry);
      // `failed` is a promise that resolves with the component's fatal error.
      if (run.component.failed !== undefined) throw await run.component.failed;
    } catch (error) {
      const exitReason = this.#recordFailure(error);
      telemetry.log.error({ error }, 'cannot continue');
      recordCrash(telemetry, this.#lastError ?? '');
      world.timers.setTimeout(() => this.#exitAndRestart(exitReason), logFlushMs);
    }
  }

  /** Saves the error message and returns the exit reason. */
  #recordFailure(error: unknown): string {
    this.#lastError = messageOf(error);
    return 'with exit code 1';
  }

  #exit(exitReason: string): void {
    const { simulation, dashboardNetwork, supervisor } = this.#environment;
    this.#restartTimer?.cancel();
    this.state = 'stopped';
    if (this.#currentRun === undefined) return;
    this.#currentRun = undefined;
    simulation.crash(this.definition.name);
    dashboardNetwork.crash(this.definition.name);
    recordExit(supervisor.telemetry.tracer, this.definition.name, exitReason);
  }

  #exitAndRestart(exitReason: string): void {
    if (this.#currentRun === undefined) return;
    const { simulation, supervisor } = this.#environment;
    this.#consecutiveExits =
      simulation.nowMs - this.#currentRun.startedAtMs >= backoffResetMs ? 1 : this.#consecutiveExits + 1;
    this.#exit(exitReason);
    this.state = 'restarting';
    const delayMs = restartDelayMs(this.#consecutiveExits);
    this.#restartTimer = supervisor.world.timers.setTimeout(() => {
      this.#restarts += 1;
      recordRestart(supervisor.telemetry.tracer, this.definition.name, delayMs);
      this.start();
    }, delayMs);
  }
}
