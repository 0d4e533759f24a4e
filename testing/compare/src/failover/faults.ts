/**
 * The faults of the failover comparison. Each function injects its fault into all applications, waits until
 * the fault is over, and returns the injections (rounds) per application.
 */
import type { Node, Pod } from '@kubelab/api';
import { type Connection, patchTypes } from '@kubelab/e2e/connection';
import { sleep, until } from '@kubelab/e2e/run';
import { type Application, isReady, pollOptions, restartsOf } from './application.js';
import type { ActiveFault, FailoverCluster, FaultName, Round } from './contract.js';

/** Fixed durations make the error counts comparable for applications that do not recover. */
const durationsMs = { freeze: 35_000, node: 70_000, api: 60_000 };
/**
 * Keeps the applications from starting their pods at the same moment, which would make the results CPU-bound.
 */
const staggerMs = { rollout: 7_300, other: 2_300 };
/** `kubectl drain` retries at the same interval. */
const evictionRetryMs = 5_000;
const evictionAttempts = 4;

export interface TestBed {
  readonly cluster: FailoverCluster;
  readonly api: Connection;
  readonly applications: readonly Application[];
}

export const faultInjectors: Readonly<Record<FaultName, (testBed: TestBed) => Promise<Round[][]>>> = {
  'rolling-restart': (testBed) =>
    injectStaggered(
      testBed,
      async (application) => [
        await timeOperation(application.restart()),
        await timeOperation(application.restart()),
      ],
      staggerMs.rollout,
    ),
  'pod-deletion': (testBed) =>
    injectStaggered(testBed, async (application, pod) => [await timeOperation(application.deletePod(pod))]),
  crash: (testBed) =>
    injectStaggered(testBed, async (application, pod) => {
      const fromMs = await testBed.cluster.crash(pod);
      const hasRestarted = (currentPod: Pod) =>
        currentPod.metadata.uid === pod.metadata.uid && restartsOf(currentPod) > restartsOf(pod);
      await until(
        `${application.name} restarts`,
        async () => (await application.listPods()).some(hasRestarted),
        pollOptions,
      );
      return [{ fromMs, toMs: Date.now() }];
    }),
  freeze: (testBed) =>
    injectStaggered(testBed, async (_, pod) => [
      await healAfter(await testBed.cluster.freeze(pod), durationsMs.freeze),
    ]),
  isolation: (testBed) => failNode(testBed, testBed.cluster.isolate),
  'power-off': (testBed) => failNode(testBed, testBed.cluster.powerOff),
  drain: async (testBed) => {
    await patchNode(testBed.api, testBed.cluster.victimNode, { unschedulable: true });
    const rounds = await injectStaggered(testBed, evictVictims);
    await patchNode(testBed.api, testBed.cluster.victimNode, { unschedulable: null });
    return rounds;
  },
  'api-outage': async ({ cluster, api, applications }) => {
    const round = await healAfter(await cluster.stopApi(), durationsMs.api);
    await until('the API responds', () => api.callOrThrow('GET', '/api/v1/nodes'), pollOptions);
    return applications.map(() => [round]);
  },
};

export function patchNode(api: Connection, name: string, spec: object): Promise<unknown> {
  return api.callOrThrow('PATCH', `/api/v1/nodes/${name}`, { body: { spec }, type: patchTypes.merge });
}

function injectStaggered(
  { applications }: TestBed,
  inject: (application: Application, victim: Pod) => Promise<Round[]>,
  intervalMs = staggerMs.other,
): Promise<Round[][]> {
  return Promise.all(
    applications.map(async (application, index) => {
      await sleep(index * intervalMs);
      return inject(application, (await application.podsOnVictimNode())[0]);
    }),
  );
}

async function timeOperation(operation: Promise<void>): Promise<Round> {
  const fromMs = Date.now();
  await operation;
  return { fromMs, toMs: Date.now() };
}

async function healAfter({ fromMs, heal }: ActiveFault, durationMs: number): Promise<Round> {
  await sleep(fromMs + durationMs - Date.now());
  const toMs = Date.now();
  await heal();
  return { fromMs, toMs };
}

async function failNode(
  { cluster, api, applications }: TestBed,
  inject: () => Promise<ActiveFault>,
): Promise<Round[][]> {
  const timeIfNotReady = async () =>
    !isReady((await api.callOrThrow('GET', `/api/v1/nodes/${cluster.victimNode}`)) as Node) && Date.now();
  // Throws if the fault would miss an application.
  await Promise.all(applications.map((application) => application.podsOnVictimNode()));
  const [round, detectedMs] = await Promise.all([
    healAfter(await inject(), durationsMs.node),
    until('the node is NotReady', timeIfNotReady, { timeoutMs: durationsMs.node, everyMs: 500 }),
  ]);
  return applications.map(() => [{ ...round, detectedMs }]);
}

async function evictVictims(application: Application): Promise<Round[]> {
  const evict = async (pod: Pod, attemptsLeft: number): Promise<boolean> =>
    (await application.evict(pod)) ||
    (attemptsLeft > 1 && sleep(evictionRetryMs).then(() => evict(pod, attemptsLeft - 1)));
  const pods = await application.podsOnVictimNode();
  const fromMs = Date.now();
  const wasEvicted = await Promise.all(pods.map((pod) => evict(pod, evictionAttempts)));
  await application.waitUntilReady(pods.filter((_, index) => wasEvicted[index]));
  const blocked = wasEvicted.includes(false) ? 'a disruption budget forbids an eviction' : undefined;
  return [{ fromMs, toMs: Date.now(), blocked }];
}
