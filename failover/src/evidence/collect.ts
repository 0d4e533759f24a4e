/**
 * Builds the evidence for a failed failover test case. Combines the recorded changes with workload specs, pod
 * logs and the findings of `kubelab why`.
 */
import {
  type Deployment,
  isLocallyProvisioned,
  knownKind,
  type PersistentVolume,
  type PersistentVolumeClaim,
  type PodDisruptionBudget,
} from '@kubelab/api';
import { keyOf } from '@kubelab/client';
import { backendsOf, formatRef, isProblem, servicesNamedBy } from '@kubelab/diagnosis';
import { printable } from '@kubelab/telemetry';
import { toSharedText } from '@kubelab/telemetry/redaction';
import { clientLabelKey } from '../contract.js';
import type { WhyAccess } from '../host.js';
import { kindInfo, rolloutObstacle } from '../readiness.js';
import type { Session } from '../session.js';
import type {
  BudgetRecord,
  ClaimRecord,
  EntryRecord,
  Evidence,
  PodRecord,
  ServiceRecord,
  WorkloadRecord,
} from './contract.js';
import { readLogs } from './logs.js';
import { createObserve } from './observe.js';
import type { RecordedPod, Recorder } from './recorder.js';
import { describePorts, idOf, ownerOf, toOperatedRecords, toWorkloadRecord } from './records.js';

const workloadKinds = ['Deployment', 'StatefulSet', 'DaemonSet'] as const;
const podsWithLogsMax = 40;

type PodLogs = Awaited<ReturnType<typeof readLogs>>;

/** Collects as much as possible. Anything that cannot be read is noted in the evidence's `gaps`. */
export async function collectEvidence(session: Session, recorder: Recorder): Promise<Evidence> {
  const { load, access, signal } = session;
  const { namespaces, endpoints, nodes, events } = recorder;
  const pods = [...recorder.pods.values()];
  const gaps = [...recorder.gaps];
  const observe = createObserve(signal, (sentence) => gaps.push(sentence));
  const readInNamespaces = async <T>(
    subject: string,
    read: (namespace: string) => Promise<T[]>,
  ): Promise<T[]> =>
    (await Promise.all(namespaces.map((name) => observe(subject, () => read(name))))).flatMap(
      (items) => items ?? [],
    );
  const logs = new Map<RecordedPod, PodLogs>();
  // Opens a session of `kubelab why`. Its `evidence` is a reader of the live cluster, not the record that
  // this function builds.
  const readLiveEvidence = async (why: WhyAccess): Promise<Pick<Evidence, 'services' | 'why'>> => {
    const { evidence, history } = why;
    const applicationPods = pods
      .filter((pod) => !isClient(pod))
      .sort((a, b) => b.changes.length - a.changes.length);
    if (applicationPods.length > podsWithLogsMax)
      gaps.push(`Only the logs of the ${podsWithLogsMax} pods that changed most were saved.`);
    for (const pod of applicationPods.slice(0, podsWithLogsMax)) {
      signal.throwIfAborted();
      const podLogs = await observe(`The logs of ${keyOf(pod.pod)}`, () =>
        readLogs(session, { history, observe }, pod),
      );
      if (podLogs !== undefined) logs.set(pod, podLogs);
    }
    const services = await readInNamespaces('Services', (name) =>
      readServices(session, evidence, pods, name),
    );
    return { services, why: await readInNamespaces('Findings', (name) => readFindings(why, name)) };
  };
  const liveEvidence = await observe('Logs and Services', () => access.withWhy(readLiveEvidence));
  return {
    entries: entriesOf(session.test),
    workloads: [
      ...(await readInNamespaces('Workloads', (name) => readWorkloads(session, name))),
      ...toOperatedRecords(pods.flatMap(({ pod, removedMs }) => (removedMs === undefined ? pod : []))),
    ],
    budgets: await readInNamespaces('PodDisruptionBudgets', (name) => readBudgets(session, name)),
    claims: await readInNamespaces('PersistentVolumeClaims', (name) => readClaims(session, name)),
    ...(liveEvidence ?? { services: [], why: [] }),
    pods: pods.map((pod) => toPodRecord(pod, logs.get(pod) ?? { logs: [] })),
    endpoints,
    nodes,
    events,
    busyPeriods: load.busyPeriods(),
    gaps,
  };
}

/** Converts `NAME[.NAMESPACE][:PORT]` to `NAMESPACE/NAME`. */
function serviceKey(test: Session['test'], service: string | undefined): string | undefined {
  const [name, namespace = test.namespace] = service?.split(':')[0]?.split('.') ?? [];
  return name && `${namespace}/${name}`;
}

function entriesOf(test: Session['test']): EntryRecord[] {
  const { client } = test;
  const entries = client?.entries ?? (client?.probe ? [{ ...client.probe, service: client.service }] : []);
  return entries.map(({ url, usesIngress, service }) => ({
    url,
    usesIngress,
    service: serviceKey(test, service),
  }));
}

function isClient({ pod }: RecordedPod): boolean {
  return pod.metadata.labels?.[clientLabelKey] !== undefined;
}

function toPodRecord(recordedPod: RecordedPod, logs: PodLogs): PodRecord {
  const { pod, addresses, changes, sockets, removedMs } = recordedPod;
  return {
    key: keyOf(pod),
    uid: pod.metadata.uid ?? '',
    isClient: isClient(recordedPod),
    owner: ownerOf(pod),
    node: pod.spec?.nodeName,
    address: pod.status?.podIP,
    formerAddresses: addresses?.filter((address) => address !== pod.status?.podIP),
    changes,
    sockets,
    removedMs,
    ...logs,
  };
}

async function readWorkloads({ api }: Session, namespace: string): Promise<WorkloadRecord[]> {
  const lists = workloadKinds.map(async (kind) => {
    const resourceKind = kindInfo({ kind: { group: 'apps', version: 'v1', kind } });
    const { items } = await api.for<Deployment>(resourceKind).list({ namespace });
    return items.map((item) => toWorkloadRecord({ ...item, kind }));
  });
  return (await Promise.all(lists)).flat();
}

async function readBudgets({ api }: Session, namespace: string): Promise<BudgetRecord[]> {
  const resourceKind = kindInfo({ kind: { group: 'policy', version: 'v1', kind: 'PodDisruptionBudget' } });
  const { items } = await api.for<PodDisruptionBudget>(resourceKind).list({ namespace });
  return items.map((budget) => ({
    ...idOf(budget),
    spec: budget.spec ?? {},
    disruptionsAllowed: budget.status?.disruptionsAllowed,
  }));
}

async function readClaims({ api }: Session, namespace: string): Promise<ClaimRecord[]> {
  const claimKind = knownKind('', 'v1', 'PersistentVolumeClaim');
  const { items: claims } = await api.for<PersistentVolumeClaim>(claimKind).list({ namespace });
  if (claims.length === 0) return [];
  const { items: volumes } = await api.for<PersistentVolume>(knownKind('', 'v1', 'PersistentVolume')).list();
  return claims.map((claim) => {
    const volume = volumes.find(({ metadata }) => metadata.name === claim.spec?.volumeName);
    return {
      key: keyOf(claim),
      isShared: claim.spec?.accessModes?.some((mode) => mode.endsWith('Many')) ?? false,
      waitedForPod: claim.metadata.annotations?.['volume.kubernetes.io/selected-node'] !== undefined,
      isPinnedByKubelab: volume?.spec?.nodeAffinity !== undefined && isLocallyProvisioned(volume),
    };
  });
}

async function readServices(
  { test }: Session,
  evidence: WhyAccess['evidence'],
  recordedPods: readonly RecordedPod[],
  namespace: string,
): Promise<ServiceRecord[]> {
  const pods = recordedPods.filter(({ pod }) => pod.metadata.labels?.[clientLabelKey] !== 'direct');
  const directKeys = recordedPods.filter((item) => !pods.includes(item)).map(({ pod }) => keyOf(pod));
  const callerServerPairs = (await evidence.dependencies(namespace)).map(({ clientPod, server }) => [
    clientPod,
    server,
  ]);
  for (const { pod, sockets } of pods) {
    const referencedServices = (await servicesNamedBy(evidence, pod)).map(keyOf);
    const servers = new Set([...referencedServices, ...sockets.flatMap(({ connected }) => connected)]);
    callerServerPairs.push(...[...servers].map((server) => [keyOf(pod), server]));
  }
  const settingsText = JSON.stringify([
    pods.map(({ pod }) => pod.spec?.containers),
    test.objects.filter(({ kind }) => kind === 'ConfigMap'),
  ]);
  const entryKey = serviceKey(test, test.client?.service);
  const entryKeys = entriesOf(test).map(({ service }) => service);
  const areEntriesKnown = entryKeys.length > 0 && !entryKeys.includes(undefined);
  const ingressBackends = (await evidence.list('Ingress', namespace))
    .flatMap(backendsOf)
    .map(({ name }) => name);
  return (await evidence.list('Service', namespace)).map((service) => {
    const { metadata, spec } = service;
    const key = keyOf(service);
    return {
      key,
      selector: spec?.selector,
      ...describePorts(
        service,
        pods.map(({ pod }) => pod),
      ),
      isHeadless: spec?.clusterIP === 'None',
      publishesNotReady: spec?.publishNotReadyAddresses === true,
      address: spec?.clusterIP === 'None' ? undefined : spec?.clusterIP,
      isNodeLocal: spec?.internalTrafficPolicy === 'Local',
      isEntry:
        [entryKey, ...entryKeys].includes(key) ||
        (!areEntriesKnown && ingressBackends.includes(metadata.name)),
      httpPath:
        findHttpPath(metadata.name, settingsText) ??
        (key === entryKey
          ? findHttpPath('[^/:]+', JSON.stringify(test.client?.template.spec?.containers[0]?.args ?? ''))
          : undefined),
      callers: [
        ...new Set(callerServerPairs.flatMap(([caller = '', server]) => (server === key ? caller : []))),
      ].filter((caller) => !directKeys.includes(caller)),
    };
  });
}

/**
 * Finds a URL of the given host in `text`, and returns its path. Leaves out the query, and ignores long
 * paths, because both may hold a token.
 */
function findHttpPath(hostPattern: string, text: string): string | undefined {
  const urlMatch = new RegExp(
    String.raw`http://${hostPattern}(?:\.[\w.-]+)?(?::\d+)?((?:/[\w.-]{0,15}){0,4})[\s"'\\?;,]`,
  ).exec(text);
  return urlMatch === null ? undefined : urlMatch[1] || '/';
}

async function readFindings(
  { evidence, findingsOf }: WhyAccess,
  namespace: string,
): Promise<Evidence['why'][number][]> {
  const problems: Evidence['why'][number][] = [];
  for (const kind of workloadKinds) {
    for (const object of await evidence.list(kind, namespace)) {
      if (rolloutObstacle(object) === undefined) continue;
      const workload = { ...idOf(object), kind };
      const findings = await findingsOf(workload);
      for (const { links: causeChain } of findings.filter(isProblem)) {
        const sentences = causeChain.map((link) =>
          printable(`${toSharedText(`${formatRef(link)} ${link.text}`)}.`),
        );
        problems.push({ workload, sentences });
      }
    }
  }
  return problems;
}
