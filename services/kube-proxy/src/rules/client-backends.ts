import { type Cidr, containsIp, parseIp } from '@kubelab/api';
import type { Backend } from './endpoints.js';
import type { DesiredListener } from './rules.js';

/**
 * Returns the backends that a client may use, based on its source IP. If there are none, the client is
 * refused. Pure.
 */
export function backendsFor(listener: DesiredListener, client: string): readonly Backend[] {
  const { backends, bySource, sourceRanges } = listener;
  if (bySource === undefined && sourceRanges === undefined) return backends;
  if (sourceRanges !== undefined && !isWithin(sourceRanges, client)) return [];
  return bySource?.find(({ sources }) => isWithin(sources, client))?.backends ?? backends;
}

/** Whether any client has a backend. If not, the proxy need not open the listener's socket. */
export function hasBackends({ backends, bySource = [] }: DesiredListener): boolean {
  return (
    backends.length > 0 || bySource.some((group) => group.sources.length > 0 && group.backends.length > 0)
  );
}

function isWithin(ranges: readonly Cidr[], client: string): boolean {
  const address = parseIp(client);
  return address !== undefined && ranges.some((range) => containsIp(range, address));
}
