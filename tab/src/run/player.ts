import type { TimeState } from '@kubelab/dashboard/tab';
import type { Timer, Timers, World } from '@kubelab/world';
import { runLimits, TabError } from './inputs.js';
import type { SimulationRun } from './run.js';

/**
 * The real time between two ticks, each of which advances the simulation. Ticks are infrequent, because a
 * wakeup costs more CPU time than the events of an idle cluster.
 */
const tickMs = 100;
/** A tick stops simulating after this much real time, so that the dashboard stays responsive. */
const tickWorkMsMax = 100;
/**
 * Before it stops early, a tick runs at least this many events, so that the dashboard's polling cannot starve
 * the simulation.
 */
const eventsPerTickMin = 500;
/** The simulation does not catch up on a longer gap between two ticks, as after the machine has slept. */
const gapMsMax = 500;
const speedLimits = { min: 0.001, max: 100 };

export interface PlayerListener {
  /** `rate` is the actual speed, which is below the requested speed on a slow machine. */
  onTimeChanged(time: TimeState, rate: number): void;
  /** The run has reached its maximum duration. */
  onTimeLimit(): void;
  onError(error: unknown): void;
}

/**
 * Advances a simulation run at the chosen multiple of real time, and yields to other work between advances.
 */
export class Player {
  readonly #realWorld: Pick<World, 'clock' | 'timers'>;
  readonly #run: SimulationRun;
  readonly #listener: PlayerListener;
  /** `hidden` is true while the browser tab is not visible. */
  #settings = { paused: true, hidden: false, speed: 1 };
  #actualRate = 1;
  #reportedRate = 0;
  #tickedAtMs = 0;
  #timer: Timer | undefined;
  #queueTail: Promise<unknown> = Promise.resolve();

  constructor(realWorld: Pick<World, 'clock' | 'timers'>, run: SimulationRun, listener: PlayerListener) {
    this.#realWorld = realWorld;
    this.#run = run;
    this.#listener = listener;
  }

  /** Runs `work` while nothing else uses the run, and reports the time afterwards. */
  runExclusive<T>(work: () => Promise<T> | T): Promise<T> {
    return this.#enqueue(() =>
      Promise.resolve()
        .then(work)
        .finally(() => this.#reportTime()),
    );
  }

  /**
   * Returns real timers whose callbacks wait until the simulation is not advancing. An interval that becomes
   * due several times during that wait fires once.
   */
  timersBetweenAdvances(): Timers {
    const { timers } = this.#realWorld;
    const deferTimer =
      (startTimer: Timers['setTimeout']): Timers['setTimeout'] =>
      (callback, delayMs) => {
        let state: 'idle' | 'due' | 'cancelled' = 'idle';
        const fire = () => {
          if (state !== 'due') return;
          state = 'idle';
          callback();
        };
        const timer = startTimer(() => {
          state = 'due';
          void this.#queueTail.then(fire);
        }, delayMs);
        const cancel = () => {
          state = 'cancelled';
          timer.cancel();
        };
        return { cancel };
      };
    return {
      ...timers,
      setTimeout: deferTimer(timers.setTimeout),
      setInterval: deferTimer(timers.setInterval),
    };
  }

  #enqueue<T>(work: () => Promise<T> | T): Promise<T> {
    const result = this.#queueTail.then(work);
    this.#queueTail = Promise.allSettled([result]);
    return result;
  }

  updateSettings(changes: { paused?: boolean; hidden?: boolean; speed?: number }): Promise<void> {
    return this.runExclusive(() => {
      const settings = { ...this.#settings, ...changes };
      if (!(settings.speed >= speedLimits.min && settings.speed <= speedLimits.max))
        throw new TabError(`The speed must be between ${speedLimits.min} and ${speedLimits.max}.`);
      this.#settings = settings;
      this.#actualRate = settings.speed;
      this.#tickedAtMs = this.#realWorld.clock.monotonicMs();
      this.#scheduleTick();
    });
  }

  get #isPlaying(): boolean {
    return !this.#settings.paused && !this.#settings.hidden;
  }

  #scheduleTick(): void {
    const { clock, timers } = this.#realWorld;
    this.#timer?.cancel();
    if (!this.#isPlaying) return;
    const tick = () => this.#enqueue(() => this.#tick()).catch(this.#listener.onError);
    this.#timer = timers.setTimeout(tick, Math.max(0, this.#tickedAtMs + tickMs - clock.monotonicMs()));
  }

  async #tick(): Promise<void> {
    if (!this.#isPlaying) return;
    const { clock } = this.#realWorld;
    const { speed } = this.#settings;
    const beganAtMs = clock.monotonicMs();
    const gapMs = Math.min(gapMsMax, beganAtMs - this.#tickedAtMs);
    this.#tickedAtMs = beganAtMs;
    const fromUs = this.#run.nowUs;
    // Whole milliseconds make links shorter.
    const unitUs = speed >= 1 ? 1_000 : 1;
    const toUs = Math.round((fromUs + gapMs * speed * 1_000) / unitUs) * unitUs;
    const { simulation } = this.#run.cluster;
    const eventCountTarget = simulation.eventCount + eventsPerTickMin;
    const elapsedWorkMs = () => clock.monotonicMs() - beganAtMs;
    const ranOutOfTime = await this.#run.advanceTo(
      toUs,
      () => simulation.eventCount >= eventCountTarget && elapsedWorkMs() > tickWorkMsMax,
    );
    this.#actualRate = ranOutOfTime
      ? Math.min(speed, (this.#run.nowUs - fromUs) / 1_000 / elapsedWorkMs())
      : speed;
    if (this.#run.nowUs >= runLimits.runUsMax) {
      this.#settings.paused = true;
      this.#listener.onTimeLimit();
    }
    // At normal speed, reports only once a second: the dashboard can extrapolate the time, and each report
    // causes a redraw.
    if (
      this.#actualRate !== 1 ||
      this.#reportedRate !== 1 ||
      Math.floor(fromUs / 1e6) < Math.floor(toUs / 1e6)
    )
      this.#reportTime();
    this.#scheduleTick();
  }

  #reportTime(): void {
    const { cluster, nowUs, readyAtUs, messages } = this.#run;
    const { paused, speed } = this.#settings;
    const times = {
      startMs: cluster.simulation.startMs,
      elapsedMs: nowUs / 1_000,
      readyAtMs: readyAtUs / 1_000,
    };
    this.#reportedRate = this.#isPlaying ? this.#actualRate : 0;
    this.#listener.onTimeChanged({ ...times, paused, speed, hash: messages.hash }, this.#reportedRate);
  }
}
