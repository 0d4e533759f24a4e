// The oracle of composition.test.ts: what each fault does according to the manual. It uses no engine code.
import type { SimulatedCluster } from './cluster.js';

/**
 * The observable effects of faults. A key names a component and a property, and the value is the effect's
 * size, as in `{ 'node-1 skew': 500 }`. A healthy cluster has no facts.
 */
export type Facts = Readonly<Record<string, number>>;

/** A fault, and the facts that it should cause. */
export interface FaultSample {
  readonly fault: object;
  /**
   * A key such as "node-1 has ID" means that the component lists this fault. `ID` is replaced by the fault's
   * ID.
   */
  readonly facts: Facts;
}

export const componentNames = ['apiserver-0', 'dns-0', 'node-1', 'kube-proxy-1'];
/** The values of `process` and `pods` facts. If faults overlap, the higher value wins. */
const pausedLevel = 1;
const downLevel = 2;

const wholeNodeFacts = (level: number): Facts => ({
  'node-1 process': level,
  'node-1 pods': level,
  'kube-proxy-1 process': level,
});
const linkFault = { kind: 'link', from: 'apiserver-0', to: 'node-1' };
const partitionFacts = { 'apiserver-0 blocks node-1': 1, 'node-1 blocks apiserver-0': 1 };
const podSelectors = { from: 'db-0', to: 'app=web' };

export const faultSamples: readonly FaultSample[] = [
  ...['node-1', 'kube-proxy-1'].flatMap((target): FaultSample[] => [
    { fault: { kind: 'stop', target }, facts: { [`${target} process`]: downLevel } },
    { fault: { kind: 'pause', target }, facts: { [`${target} process`]: pausedLevel } },
  ]),
  { fault: { kind: 'kill', target: 'node-1' }, facts: {} },
  { fault: { kind: 'restart', target: 'node-1', wholeNode: true }, facts: {} },
  { fault: { kind: 'certificate', target: 'node-1' }, facts: { 'node-1 expired': 1 } },
  { fault: { kind: 'kill', target: 'node-1', wholeNode: true }, facts: wholeNodeFacts(downLevel) },
  { fault: { kind: 'pause', target: 'node-1', wholeNode: true }, facts: wholeNodeFacts(pausedLevel) },
  { fault: { kind: 'powerOff', target: 'node-1' }, facts: wholeNodeFacts(downLevel) },
  { fault: { kind: 'pause', target: 'apiserver-0' }, facts: { 'apiserver-0 process': pausedLevel } },
  { fault: { kind: 'pause', target: 'pod/db-0' }, facts: { 'node-1 has ID': 1 } },
  { fault: { kind: 'isolate', target: 'pod/db-0' }, facts: { 'node-1 has ID': 1, 'kube-proxy-1 has ID': 1 } },
  { fault: { kind: 'partition', groups: [['node-1'], ['apiserver']] }, facts: partitionFacts },
  { fault: { ...linkFault, delayMs: 30 }, facts: { 'apiserver-0 delays node-1': 30 } },
  { fault: { ...linkFault, bandwidth: '1KB/s' }, facts: { 'apiserver-0 msPerByte node-1': 1 } },
  { fault: { kind: 'disk', target: 'node-1', full: true }, facts: { 'node-1 full': 1 } },
  { fault: { kind: 'disk', target: 'node-1', fsyncDelayMs: 20 }, facts: { 'node-1 fsync': 20 } },
  { fault: { kind: 'clock', target: 'node-1', skewMs: 500 }, facts: { 'node-1 skew': 500 } },
  { fault: { kind: 'dns', target: 'dns', delayMs: 7 }, facts: { 'dns-0 delays queries': 7 } },
  { fault: { kind: 'podPartition', ...podSelectors }, facts: { 'kube-proxy-1 has ID': 1 } },
  { fault: { kind: 'api', effect: 'fail', code: 500 }, facts: { 'apiserver-0 has ID': 1 } },
];

/**
 * Combines the facts of all active faults. Delays and clock skews add up; for other facts the highest value
 * wins.
 */
export function expectedFacts(faults: ReadonlyMap<string, FaultSample>): Facts {
  const allFacts: Record<string, number> = {};
  for (const [id, { facts }] of faults) {
    for (const [pattern, value] of Object.entries(facts)) {
      const key = pattern.replace('ID', id);
      allFacts[key] = /delays|skew/.test(key)
        ? (allFacts[key] ?? 0) + value
        : Math.max(allFacts[key] ?? 0, value);
    }
  }
  return visibleFacts(allFacts);
}

export function observeFacts({
  processStates,
  podStates,
  expiredCertificates,
  components,
}: SimulatedCluster): Facts {
  const levelsByState = {
    running: 0,
    asleep: pausedLevel,
    frozen: pausedLevel,
    down: downLevel,
    killed: downLevel,
    unknown: downLevel,
  };
  const allFacts: Record<string, number> = {};
  for (const name of componentNames) {
    const setFact = (key: string, value: number | boolean = 0): void => {
      allFacts[`${name} ${key}`] = Number(value);
    };
    const { faults, links, hits } = components.get(name) ?? {};
    setFact('process', levelsByState[processStates.get(name) ?? 'unknown']);
    setFact('pods', levelsByState[podStates.get(name) ?? 'running']);
    setFact('expired', expiredCertificates.has(name));
    setFact('full', faults?.disk?.full);
    setFact('fsync', faults?.disk?.fsyncDelayMs);
    setFact('skew', faults?.skewMs);
    setFact(
      'delays queries',
      faults?.dns?.reduce((sum, { delayMs = 0 }) => sum + delayMs, 0),
    );
    for (const id of hits?.keys() ?? []) setFact(`has ${id.split('_')[0]}`, true);
    for (const to of componentNames) {
      const { blocked, delayMs, bandwidthBytesPerSecond: rate } = links?.faultFor(to, 'GET') ?? {};
      setFact(`blocks ${to}`, blocked);
      setFact(`delays ${to}`, delayMs);
      setFact(`msPerByte ${to}`, rate && 1_000 / rate);
    }
  }
  return visibleFacts(allFacts);
}

/** Whether a component is stopped, paused or has an expired certificate. */
export const isUnavailable = (facts: Facts, name: string): boolean =>
  Boolean(facts[`${name} process`] || facts[`${name} expired`]);

/**
 * Whether a fact is about the state of a process, its pods or its certificate. Unlike in-process faults, such
 * a fact is not reset by a restart.
 */
export const isLifecycleFact = (key: string): boolean => /process|pods|expired/.test(key);

/**
 * Drops the facts that are zero, and the in-process facts of components that are stopped, paused or expired.
 */
function visibleFacts(facts: Facts): Facts {
  const isVisible = (key: string): boolean =>
    isLifecycleFact(key) || !isUnavailable(facts, key.split(' ')[0] ?? '');
  return Object.fromEntries(Object.entries(facts).filter(([key, value]) => value !== 0 && isVisible(key)));
}
