import type { RaftElectionTimer } from '@kubelab/telemetry/recording';
import { useEffect, useState } from 'preact/hooks';
import { clusterNowMs } from '../../cluster-clock.js';
import type { RaftHistory } from '../../model/raft-history.js';

const frameMs = 50;
/**
 * Below this remaining fraction, a timer is drawn as a warning. Heartbeats normally reset it much earlier.
 */
const warningFraction = 0.45;

interface ElectionTimerProps {
  readonly history: RaftHistory;
  readonly name: string;
  /** The point in the Raft history to show. */
  readonly momentMs: number;
  /**
   * True if `momentMs` is the current time. The timer then counts down between the member's status reports.
   */
  readonly isLive: boolean;
}

/**
 * Returns an etcd member's election timer, or undefined if the member has no timer or the timer is unknown.
 */
export function useElectionTimer({
  history,
  name,
  momentMs,
  isLive,
}: ElectionTimerProps): RaftElectionTimer | undefined {
  const [frame, setFrame] = useState({ momentMs, elapsedMs: 0 });
  useEffect(() => {
    if (!isLive || matchMedia('(prefers-reduced-motion: reduce)').matches) return undefined;
    const startMs = clusterNowMs();
    const interval = setInterval(() => setFrame({ momentMs, elapsedMs: clusterNowMs() - startMs }), frameMs);
    return () => clearInterval(interval);
  }, [momentMs, isLive]);
  return history.timerAt(name, momentMs + (frame.momentMs === momentMs ? frame.elapsedMs : 0));
}

export function isTimerLow({ leftMs, timeoutMs }: RaftElectionTimer): boolean {
  return leftMs < warningFraction * timeoutMs;
}

/** Shows the time until a member starts an election. */
export function ElectionTimer(props: ElectionTimerProps) {
  const timer = useElectionTimer(props);
  if (timer === undefined) return null;
  const remainingFraction = Math.min(1, timer.leftMs / timer.timeoutMs);
  return (
    <div class={`raft-timer ${isTimerLow(timer) ? 'raft-timer-low' : ''}`}>
      <span class="raft-timer-label">Election timer ({formatSeconds(timer.timeoutMs)} s)</span>
      <span class="number raft-timer-left">{formatSeconds(timer.leftMs)} s remaining</span>
      <span class="raft-timer-track" aria-hidden="true">
        <span class="raft-timer-bar" style={{ width: `${100 * remainingFraction}%` }} />
      </span>
    </div>
  );
}

export function formatSeconds(ms: number): string {
  return (ms / 1_000).toFixed(2);
}
