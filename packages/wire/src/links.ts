import type { LinkFault, Links } from './contract.js';

const wildcard = '*';

/**
 * Creates the initially empty table of network faults that are injected into a component's outgoing links.
 */
export function createLinks(): Links {
  const faultsByPeer = new Map<string, readonly LinkFault[]>();
  const faultsTo = (to: string) =>
    faultsByPeer.size === 0 ? undefined : (faultsByPeer.get(to) ?? faultsByPeer.get(wildcard));
  return {
    set: (to, fault) => {
      const linkFaults = isList(fault) ? fault : [fault];
      if (linkFaults.length === 0) faultsByPeer.delete(to);
      else faultsByPeer.set(to, linkFaults);
    },
    clear: (to) => {
      if (to === undefined) faultsByPeer.clear();
      else faultsByPeer.delete(to);
    },
    list: () => Object.fromEntries(faultsByPeer),
    isFaulty: (to) => faultsTo(to) !== undefined,
    faultFor: (to, kind) => {
      const linkFaults = faultsTo(to);
      return linkFaults === undefined ? undefined : combineFaults(linkFaults, kind);
    },
  };
}

function isList(fault: LinkFault | readonly LinkFault[]): fault is readonly LinkFault[] {
  return Array.isArray(fault);
}

/** `watch pods ADDED` belongs to the kinds `watch pods` and `watch`. */
function matchesKind(kind: string, kindPrefix: string): boolean {
  return kind === kindPrefix || (kind.startsWith(kindPrefix) && kind[kindPrefix.length] === ' ');
}

/**
 * Combines all faults that affect this kind of message, as if they were consecutive parts of the
 * link: delays are added, probabilities are combined, and the smallest bandwidth counts. `kinds` is
 * kept if only some kinds are affected.
 */
function combineFaults(linkFaults: readonly LinkFault[], kind: string): LinkFault | undefined {
  const matchingFaults = linkFaults.filter(
    ({ kinds }) => kinds === undefined || kinds.some((kindPrefix) => matchesKind(kind, kindPrefix)),
  );
  const [firstFault, ...otherFaults] = matchingFaults;
  if (firstFault === undefined || otherFaults.length === 0) return firstFault;
  const sum = (field: 'delayMs' | 'jitterMs') =>
    matchingFaults.reduce((ms, fault) => ms + (fault[field] ?? 0), 0);
  const combinedRate = (field: 'lossRate' | 'duplicateRate' | 'reorderRate') =>
    1 - matchingFaults.reduce((passRate, fault) => passRate * (1 - (fault[field] ?? 0)), 1);
  const bandwidths = matchingFaults.flatMap(({ bandwidthBytesPerSecond: rate }) =>
    rate === undefined ? [] : [rate],
  );
  const blockingFaults = matchingFaults.filter(({ blocked }) => blocked === true);
  const affectsAllKinds = (blockingFaults.length > 0 ? blockingFaults : matchingFaults).some(
    ({ kinds }) => kinds === undefined,
  );
  return {
    blocked: blockingFaults.length > 0,
    delayMs: sum('delayMs'),
    jitterMs: sum('jitterMs'),
    lossRate: combinedRate('lossRate'),
    duplicateRate: combinedRate('duplicateRate'),
    reorderRate: combinedRate('reorderRate'),
    ...(bandwidths.length === 0 ? {} : { bandwidthBytesPerSecond: Math.min(...bandwidths) }),
    ...(affectsAllKinds ? {} : { kinds: [kind] }),
  };
}
