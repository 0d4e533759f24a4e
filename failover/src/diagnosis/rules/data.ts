/** Distinguishes the causes of data loss by the times at which the lost writes were acknowledged. */
import { humanDuration } from '@kubelab/chaos';
import { type FaultPeriod, workloadKinds } from '../../contract.js';
import type { ObjectId, WorkloadRecord } from '../../evidence/contract.js';
import type { Hypothesis, Row } from '../model.js';
import { violates } from '../row.js';
import { dependenciesOf, endpointPropagationMs, isTargeted, nameOf, podsOf } from '../timeline.js';
import { hasPersistentVolume, statefulReason } from '../workload-settings.js';

/** Replication and flushing normally lag by less than this. */
const lagMsMax = 10_000;

/** By the product's name or port: the settings with which it acknowledges only safe writes. */
const durabilitySettings = [
  [
    /mysql|maria|percona|galera|\b3306\b/,
    'innodb_flush_log_at_trx_commit=1, sync_binlog=1 and synchronous replication in MySQL or MariaDB',
  ],
  [
    /postgres|patroni|spilo|\b5432\b/,
    'fsync=on, synchronous_commit=on and synchronous_standby_names in PostgreSQL',
  ],
  [/redis|valkey|\b6379\b/, 'appendonly yes, appendfsync always and the WAIT command in Redis'],
  [/mongo|\b27017\b/, 'the write concern { w: majority, j: true } in MongoDB'],
  [/kafka|\b9092\b/, 'acks=all, min.insync.replicas and flush.messages in Kafka'],
  [/rabbit|\b5672\b/, 'quorum queues and publisher confirms in RabbitMQ'],
  [/\bnats\b|\b4222\b/, 'sync_interval: always and replicated streams in NATS JetStream'],
] as const;

export function durabilityAdvice(stores: readonly WorkloadRecord[]): string {
  const description = stores
    .flatMap(({ name, spec }) => [
      name,
      ...spec.containers.flatMap(({ image, ports = [] }) => [
        image,
        ...ports.map((port) => port.containerPort),
      ]),
    ])
    .join(' ');
  const known = durabilitySettings.filter(([pattern]) => pattern.test(description)).map(([, text]) => text);
  const examples = known.join(', or ') || 'synchronous_commit, innodb_flush_log_at_trx_commit or appendfsync';
  return `Acknowledge a write only after it is on disk and, with replicas, on another replica. This is usually a setting, such as ${examples}.`;
}

interface Write {
  readonly timeMs: number;
  readonly isLost: boolean;
}

/** Returns no lost writes if the loss is within the limit, or if values in the saved log were redacted. */
export function parseWrites({ log, result }: Row): { writes: Write[]; lostWrites: Write[]; symptom: string } {
  const writes = log.lines.flatMap((line) => {
    const [, time = '', value] = /^(\S+)\s+kubelab\s+ok\s.*?write=(\S+)/.exec(line) ?? [];
    return value === undefined ? [] : { timeMs: Date.parse(time), isLost: !log.readBack?.values.has(value) };
  });
  const lost = writes.filter(({ isLost }) => isLost);
  const counts = lost.length > (result.limits.lostWrites ?? 0) && lost.length === result.figures?.lostWrites;
  const symptom = `${lost.length} of ${writes.length} acknowledged writes were lost.`;
  return { writes, lostWrites: counts ? lost : [], symptom };
}

export function detectLostWrites(row: Row): Hypothesis[] {
  const { faults } = row.result;
  const { writes, lostWrites, symptom } = parseWrites(row);
  const nearestFault = ({ timeMs }: Write): FaultPeriod | undefined =>
    faults.find(({ toMs }) => toMs + endpointPropagationMs >= timeMs) ?? faults.at(-1);
  const lastLostWrite = lostWrites.at(-1);
  const fault = lastLostWrite && nearestFault(lastLostWrite);
  if (fault === undefined) return [];
  const writesBeforeFault = writes.filter(({ timeMs }) => timeMs < fault.fromMs);
  const isTotalLoss = writesBeforeFault.every(({ isLost }) => isLost);
  // An age is how long before the fault a lost write was acknowledged. It is negative for a write during the
  // fault.
  const agesMs = lostWrites
    .map((write) => ((isTotalLoss ? fault : nearestFault(write))?.fromMs ?? 0) - write.timeMs)
    .sort((a, b) => b - a);
  const [oldestAgeMs = 0, newestAgeMs = 0] = [agesMs[0], agesMs.at(-1)];
  const statefulWorkloads = findStores(row, fault);
  const workload = statefulWorkloads.length === 1 ? statefulWorkloads[0] : undefined;
  const formatOffset = (ms: number): string =>
    `${humanDuration(Math.abs(ms))} ${ms >= 0 ? 'before' : 'after'}`;
  const timingText = `The lost writes were acknowledged between ${formatOffset(oldestAgeMs)} and ${formatOffset(newestAgeMs)} the start of ${isTotalLoss || faults.length === 1 ? `the fault (${fault.text})` : 'a fault'}.`;
  const base = {
    support: 'timing',
    workload: workload ?? findCustomResource(row, fault),
    damage: 'writes',
    symptom,
    evidence: `${timingText} ${isTotalLoss ? 'No write from before it' : 'Other writes from before it'} survived.`,
  } as const;
  // Replication lag cannot explain the loss of old writes, so the data itself was lost.
  if (isTotalLoss || oldestAgeMs > lagMsMax)
    return [{ ...base, ...explainLostData(base.evidence, workload, fault, isTotalLoss) }];
  // Writes that were acknowledged well into a temporary fault point to a replica that kept accepting writes
  // while it was cut off.
  if (fault.healedMs !== undefined && newestAgeMs < -endpointPropagationMs && workload?.replicas !== 1)
    return [
      { ...base, id: 'split-brain', advice: 'Acknowledge a write only after a majority has stored it.' },
    ];
  const advice = durabilityAdvice(statefulWorkloads);
  return [{ ...base, id: 'acknowledged-too-early', advice }];
}

/** The custom resource whose pod the fault hit. Its operator may have deleted the pod's direct owner. */
export function findCustomResource({ result }: Row, { pods = [] }: FaultPeriod): ObjectId | undefined {
  for (const { workload, tested } of result.replicas) {
    const [, kind, name] = /^([\w.-]+)\/(?:[\w-]+\/)?([\w.-]+)$/.exec(workload) ?? [];
    const [namespace] = pods.find((key) => tested.includes(nameOf({ key })))?.split('/') ?? [];
    const isBuiltIn = workloadKinds.some((item) => item.toLowerCase() === kind);
    if (kind && name && namespace && !isBuiltIn) return { kind, namespace, name };
  }
  return undefined;
}

/** The workloads that the fault hit, and that may have held the client's writes. */
function findStores(row: Row, fault: FaultPeriod): WorkloadRecord[] {
  const candidates = row.workloads.filter(
    (item) =>
      statefulReason(row, item) && podsOf(row, item).some((pod) => !fault.pods || isTargeted(fault, pod)),
  );
  // A server without a volume that calls another candidate probably passes the writes on, like a proxy.
  const stores = candidates.filter(
    (item) =>
      hasPersistentVolume(item) || !dependenciesOf(row, item).some((other) => candidates.includes(other)),
  );
  return stores.length > 0 ? stores : candidates;
}

function explainLostData(
  evidence: string,
  workload: WorkloadRecord | undefined,
  fault: FaultPeriod,
  isTotalLoss: boolean,
): Pick<Hypothesis, 'id' | 'advice' | 'evidence' | 'certainty'> {
  const targetedPodCount = fault.pods?.filter((key) => key.includes(`/${workload?.name}-`)).length ?? 1;
  if (workload !== undefined && workload.replicas > targetedPodCount) {
    const advice =
      'Raise the replication factor of the data, and wait for the copies before acknowledging a write.';
    return { evidence, id: 'data-not-replicated', advice };
  }
  if (workload === undefined || hasPersistentVolume(workload)) {
    const advice = `Check that the server keeps its data on a persistent volume. ${durabilityAdvice(workload ? [workload] : [])}`;
    return { evidence, id: 'data-not-persistent', advice };
  }
  const [mount] = workload.mounts;
  return {
    id: 'data-not-persistent',
    certainty: isTotalLoss ? 'observed' : 'likely',
    evidence: `${evidence} ${workload.name} has no persistent volume${mount ? `; ${mount.path} is an ${mount.type} volume` : ''}.`,
    advice: 'Save each write on a PersistentVolumeClaim, for example with volumeClaimTemplates.',
  };
}

export function detectAppliedFailedWrites({ result }: Row): Hypothesis[] {
  // `refusedValues` counts the values that were read back although their writes had failed.
  const count = result.figures?.refusedValues;
  if (!count || !violates(result, 'keeps-data')) return [];
  return [
    {
      id: 'failed-write-applied',
      support: 'mechanism',
      symptom: `Values that were read although their write had failed: ${count}.`,
      evidence: "The client printed 'kubelab fail' for these writes, which promises that they had no effect.",
      advice: "After a timeout or a broken connection, print 'kubelab unknown', and make retries idempotent.",
    },
  ];
}
