import type { StepRecord } from '@kubelab/telemetry';
import type { LiveState } from './live-state.js';
import type { Condition } from './model/conditions.js';
import { type Event, is, isExit } from './model/events.js';
import { lateReportMs, longestTimeoutMs, timingErrorMs } from './model/tolerances.js';
import { conditionText } from './report/open-problems.js';

/** Further conditions wait for a later round, so that a large outage does not flood the API with reads. */
const checksPerRoundMax = 20;

interface Dependencies {
  readonly instance: string;
  readonly nowMs: () => number;
  readonly readLiveState: () => Pick<LiveState, 'refutes'>;
  readonly store: (record: StepRecord) => Promise<void>;
}

/** A component may stay ready while it shuts down. */
const minimumAgeMs = (onset: Event) => (is(onset, 'component.stopping') ? longestTimeoutMs : lateReportMs);

const keyOf = ({ type, name, onset }: Condition) => `${type} ${name} ${onset.timeMs}`;

/**
 * Closes the conditions whose closing step was lost, for example with a process that died while history-0 was
 * paused. Two rounds must refute a condition, which gives the real step time to arrive.
 */
export class LiveCheck {
  readonly #dependencies: Dependencies;
  /** The latest check of each open condition. */
  #results = new Map<string, { readonly atMs: number; readonly isRefuted: boolean }>();
  #nextRoundAtMs = 0;

  constructor(dependencies: Dependencies) {
    this.#dependencies = dependencies;
  }

  /** Takes the open conditions of all incidents. Does nothing during a round, or shortly after it. */
  async run(open: readonly Condition[]): Promise<void> {
    const { nowMs, readLiveState, store } = this.#dependencies;
    const atMs = nowMs();
    if (atMs < this.#nextRoundAtMs) return;
    this.#nextRoundAtMs = Number.POSITIVE_INFINITY;
    const openKeys = new Set(open.map(keyOf));
    this.#results = new Map([...this.#results].filter(([key]) => openKeys.has(key)));
    // An injected partition spares history-0, so the cluster may look healthier from here than it is.
    const isFaultActive = open.some(({ type }) => type === 'faultActive');
    const checkedAtMs = (condition: Condition) => this.#results.get(keyOf(condition))?.atMs ?? 0;
    const dueConditions = open
      .filter(({ onset }) => atMs - onset.timeMs > minimumAgeMs(onset) && (!isFaultActive || isExit(onset)))
      .sort((a, b) => checkedAtMs(a) - checkedAtMs(b))
      .slice(0, checksPerRoundMax);
    const liveState = readLiveState();
    const check = async (condition: Condition) => {
      const previous = this.#results.get(keyOf(condition));
      const isRefuted = await liveState.refutes(condition);
      this.#results.set(keyOf(condition), { atMs: nowMs(), isRefuted });
      if (isRefuted && previous?.isRefuted) await store(this.#closingStep(condition, previous.atMs));
    };
    await Promise.all(dueConditions.map(check));
    this.#nextRoundAtMs = nowMs() + timingErrorMs;
  }

  #closingStep(condition: Condition, timeMs: number): StepRecord {
    const { type, name } = condition;
    const fields = { timeMs, inferred: true } as const;
    if (type === 'down' || type === 'unresponsive') {
      const text = 'is found running and ready';
      return { kind: 'component.ready', subject: `component/${name}`, instance: name, text, ...fields };
    }
    const { instance } = this.#dependencies;
    const text = `finds that this is no longer true: ${conditionText(condition)}`;
    return { kind: 'condition.cleared', subject: `condition/${type}/${name}`, instance, text, ...fields };
  }
}
