import type { ClusterModel } from '../model/cluster-model.js';
import { is } from '../model/events.js';
import { type Disturbance, downtimeOf, type Failure } from '../model/failures.js';
import { isComponentKind } from '../model/names.js';
import { covers, overlap, subtractSpans, widenSpan } from '../model/spans.js';
import { timingErrorMs } from '../model/tolerances.js';
import type { PodDisturbance } from './backends.js';

/**
 * A period in which a node's pods were running without its kube-proxy, so they could not reach cluster IPs,
 * including the DNS Service. Its `onset` is the event that began the outage.
 */
export interface ProxyOutage extends Disturbance {
  readonly node: string;
}

export const nodeOfProxy = (proxy: string): string => proxy.replace('kube-proxy', 'node');

/**
 * Returns the kube-proxy outages that affected pods. There are none with nftables, whose rules keep working
 * without kube-proxy, or on a shared network, where another kube-proxy takes over.
 */
export function proxyOutagesIn(model: ClusterModel, disturbances: readonly PodDisturbance[]): ProxyOutage[] {
  const { isCompose, hasNodeNetworks, isProxyInKernel } = model.evidence;
  if (isProxyInKernel || !(isCompose || hasNodeNetworks)) return [];
  return model.failures
    .filter((failure) => isComponentKind(failure.component, 'kube-proxy') && stopsForwarding(failure, model))
    .flatMap(downtimeOf)
    .flatMap((downtime) => {
      const node = nodeOfProxy(downtime.onset.name);
      const nodeFailures = disturbances.filter(
        (span) => span.places.includes(node) && overlap(span, downtime),
      );
      // When a whole node fails, its components go down and recover at slightly different times. Ignore these
      // short differences.
      const lengthMinMs = nodeFailures.length === 0 ? 0 : timingErrorMs;
      return subtractSpans([downtime], nodeFailures)
        .filter(({ fromMs, toMs }) => Math.min(toMs, model.evidence.nowMs) - fromMs >= lengthMinMs)
        .map((span) => ({ ...span, node, onset: downtime.onset }));
    });
}

/** A kube-proxy that is only partitioned from other components keeps forwarding. */
function stopsForwarding(
  { component, mode, onset }: Failure,
  { actions, briefPauses }: ClusterModel,
): boolean {
  if (mode === 'down') return true;
  // An injected fault that sends no signal to the process leaves it running.
  const isPartitioned = actions.some(
    (action) =>
      is(action.onset, 'fault.injected') &&
      !action.onset.sendsSignals &&
      action.targets.includes(component) &&
      covers(widenSpan(action, timingErrorMs, 0), onset.timeMs),
  );
  return !isPartitioned && !onset.starvedBy && !briefPauses.has(onset);
}
