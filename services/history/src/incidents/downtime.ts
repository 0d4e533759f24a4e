// Records what history-0 finds after its own downtime. model/periods/downtime.ts draws the conclusions.

import type { Step } from '@kubelab/telemetry';
import type { RecorderContext } from '../recorder.js';
import { heartbeatIntervalMs, type LastRun } from './last-run.js';
import { componentKindOf } from './model/names.js';
import type { Observation } from './model/observation.js';
import { unwatchedExitText } from './model/periods/downtime.js';

export type Finding = Omit<Observation, 'kind' | 'subject' | 'instance' | 'timeMs'> & {
  readonly timeMs?: number;
};
export type RecordStep = (instance: string, step: Step | Finding) => Promise<void>;

/** A process has disappeared between history-0's last heartbeat and `beforeMs`. */
export function absenceOf({ lastHeartbeatAtMs }: LastRun, beforeMs: number, timeMs = beforeMs - 1): Finding {
  const earliestMs = lastHeartbeatAtMs ?? timeMs;
  const loss = { how: 'unwatched', earliestMs, timeMs, latestMs: beforeMs - 1 } as const;
  return { result: 'absent', loss, timeMs, text: unwatchedExitText };
}

/** Returns undefined at the first start. */
export function ownExitOf(
  { telemetry, sources }: RecorderContext,
  lastRun: LastRun,
  wasRunning: (name: string) => boolean,
): Finding | undefined {
  const { wasGraceful, lastHeartbeatAtMs, stoppedWithoutDownCommand: isUnplanned } = lastRun;
  if (wasGraceful && lastHeartbeatAtMs === undefined) return undefined;
  const { run: atMs } = telemetry.journal;
  const timeMs = Math.min(
    (lastHeartbeatAtMs ?? atMs) + (wasGraceful ? 0 : heartbeatIntervalMs / 2),
    atMs - 1,
  );
  const names = sources.list().map(({ name }) => name);
  const running = names.filter(
    (name) => name !== telemetry.instance && componentKindOf(name) && wasRunning(name),
  );
  return {
    ...absenceOf(lastRun, atMs, timeMs),
    ...(wasGraceful && {
      loss: { how: 'leaving', earliestMs: lastHeartbeatAtMs ?? timeMs, timeMs, latestMs: timeMs },
    }),
    text: `${wasGraceful ? 'has stopped' : 'goes down'}; the components buffer their records until it is back`,
    restart: { atMs, isUnplanned, running, componentCount: names.length },
  };
}
