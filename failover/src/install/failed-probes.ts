/** Finds the HTTP status with which a probe keeps a pod of the installation from becoming ready. */
import { type Event, eventKind } from '@kubelab/api';
import { namespacesOf } from '../scope/inventory.js';
import type { Session } from '../session.js';
import type { Blocker } from './blockers.js';

/** `obstacle` is what the installation currently waits for. Other output of a probe may hold a credential. */
export async function findProbeBlockers({ api, test }: Session, obstacle: string): Promise<Blocker[]> {
  const [, podName] = /\bpod (\S+):/.exec(obstacle) ?? [];
  if (podName === undefined) return [];
  const events: Event[] = [];
  for (const namespace of namespacesOf(test))
    events.push(
      ...(await api.for<Event>(eventKind).list({ namespace, fieldSelector: 'reason=Unhealthy' })).items,
    );
  const latest = events
    .filter(({ involvedObject }) => involvedObject.name === podName)
    .sort((a, b) => (a.lastTimestamp ?? '').localeCompare(b.lastTimestamp ?? ''))
    .at(-1);
  const [, type, status] =
    /(Readiness|Liveness|Startup) probe failed: HTTP probe failed with statuscode: (\d{3})\b/.exec(
      latest?.message ?? '',
    ) ?? [];
  if (type === undefined || status === undefined) return [];
  const text = `The ${type.toLowerCase()} probe of pod ${podName} gets the HTTP status ${status}`;
  // Some servers also respond with 404 while they start, so the wait continues.
  return Number(status) < 500
    ? [
        {
          text: `${text}. Check the probe's path, port and headers`,
          isPermanent: false,
          isLikelyMistake: true,
        },
      ]
    : [{ text, isPermanent: false }];
}
