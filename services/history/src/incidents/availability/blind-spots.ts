import type { ClusterModel } from '../model/cluster-model.js';
import { is } from '../model/events.js';
import { isComponentKind, machineNameOf } from '../model/names.js';
import { covers, forever, type Span } from '../model/spans.js';
import { isNodeContainerFailure } from './backends.js';

/** A period in which failures could go unnoticed, so that successes do not prove that a target was up. */
export interface BlindSpot extends Span {
  /** The targets whose failures could go unnoticed. */
  readonly hides: 'api' | 'services' | 'everything';
  /** The component that should have recorded the failures. history-0 is the history service. */
  readonly observer: string;
  readonly reason: 'down' | 'unresponsive' | 'diskFull' | 'droppedRecords' | 'dataLost';
}

export function blindSpotsIn(model: ClusterModel): BlindSpot[] {
  const { notStoringSinceMs, recordingSinceMs, gaps = [] } = model.evidence;
  const spots = findObserverOutages(model);
  const ofHistory = { hides: 'everything', observer: 'history-0' } as const;
  if (notStoringSinceMs !== undefined)
    spots.push({ ...ofHistory, fromMs: notStoringSinceMs, toMs: forever, reason: 'diskFull' });
  if (recordingSinceMs !== undefined)
    spots.push({ ...ofHistory, fromMs: 0, toMs: recordingSinceMs, reason: 'dataLost' });
  for (const { source, timeMs } of gaps) {
    if (!isComponentKind(source, 'apiserver')) continue;
    const lastRetainedEvent = model.events.findLast(
      (event) => event.instance === source && event.timeMs < timeMs,
    );
    const period = { fromMs: lastRetainedEvent?.timeMs ?? 0, toMs: timeMs };
    spots.push({ ...period, hides: 'api', observer: source, reason: 'droppedRecords' });
  }
  return spots;
}

function findObserverOutages(model: ClusterModel): BlindSpot[] {
  const { failures, briefPauses, events } = model;
  const nodeLosses = events.filter((event) => is(event, 'node.lost'));
  return failures.flatMap((failure): BlindSpot[] => {
    const { component: observer, mode: reason, onset, fromMs, toMs } = failure;
    // `onset` is the event that began the failure. A brief pause of the process does not count as an outage.
    if (briefPauses.has(onset)) return [];
    if (isComponentKind(observer, 'history')) {
      return [{ fromMs, toMs: failure.restart?.timeMs ?? toMs, hides: 'everything', observer, reason }];
    }
    if (!isComponentKind(observer, 'kube-proxy', 'load-balancer') && !isNodeContainerFailure(failure, model))
      return [];
    // A node that has been declared lost receives no more traffic.
    const machine = machineNameOf(observer);
    const nodeLoss = nodeLosses.find(
      ({ name, timeMs }) =>
        covers(failure, timeMs) && machine !== undefined && machineNameOf(name) === machine,
    );
    return [{ fromMs, toMs: nodeLoss?.timeMs ?? toMs, hides: 'services', observer, reason }];
  });
}
