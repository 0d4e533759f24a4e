import { isIP } from '@kubelab/api';
import type { Answer as ResourceRecord, SoaAnswer } from 'dns-packet';
import { type ClusterObjects, clusterIpsOf, parseQueriedIp } from './objects.js';
import { findPtrNames, parseReverseName } from './reverse.js';
import { findTargets, type Target } from './targets.js';

/**
 * How long clients may cache a response, including a negative response. This is the default of CoreDNS,
 * although kubeadm configures 30 s.
 */
export const ttlSeconds = 5;
const versionTtlSeconds = 28_800;
/** The version of Kubernetes' DNS specification. */
const specVersion = '1.1.0';
/** Limit of the length of a CNAME chain within the cluster. */
const aliasesMax = 8;

export interface Question {
  /**
   * The labels of the name in lower case, without the root: `['web', 'default', 'svc', 'cluster', 'local']`.
   */
  readonly labels: readonly string[];
  /** `A`, `AAAA`, `SRV`, ... Types without a name are called `UNKNOWN_64`. */
  readonly type: string;
}

/** The result of a lookup in the cluster's DNS zone. `noName` corresponds to NXDOMAIN. */
export type Answer =
  | {
      readonly kind: 'records';
      readonly answers: readonly ResourceRecord[];
      readonly additionals: readonly ResourceRecord[];
    }
  /** The name exists, but has no records of this type. */
  | { readonly kind: 'noData' }
  | { readonly kind: 'noName' }
  /**
   * The CNAME chain ends at `target`, a name outside the cluster. The caller resolves that name upstream and
   * appends its records.
   */
  | { readonly kind: 'alias'; readonly answers: readonly ResourceRecord[]; readonly target: string }
  /** The question is not about this cluster. */
  | { readonly kind: 'outside' };

const noData: Answer = { kind: 'noData' };
const noName: Answer = { kind: 'noName' };

/**
 * Answers a question from the cluster's objects; README.md lists the rules. `zone` is the cluster domain,
 * such as `cluster.local`.
 */
export function answerQuestion(objects: ClusterObjects, zone: string, question: Question): Answer {
  return resolve(objects, zone, question, 0);
}

/**
 * Whether the response may depend on the cluster's objects. Every PTR query may concern a cluster address.
 */
export function isAboutCluster(zone: string, { labels, type }: Question): boolean {
  return type === 'PTR' || stripZone(labels, zone) !== undefined;
}

function resolve(objects: ClusterObjects, zone: string, question: Question, aliasDepth: number): Answer {
  const { labels, type } = question;
  const relativeLabels = stripZone(labels, zone);
  if (relativeLabels === undefined)
    return type === 'PTR' ? answerPtr(objects, zone, labels) : { kind: 'outside' };
  // The remaining labels are read from right to left: `svc`, the namespace, the Service.
  const [kind, ...remainingLabels] = relativeLabels.toReversed();
  const name = labels.join('.');
  if (kind === undefined) return answerZone(objects, zone, type);
  if (kind === 'dns-version' && remainingLabels.length === 0)
    return type === 'TXT' ? answerVersion(name) : noData;
  if (kind === 'dns') return answerNameServer(objects, remainingLabels, question);
  if (kind === 'pod') return answerPod(objects, remainingLabels, question);
  if (kind !== 'svc') return noName;
  if (remainingLabels.length === 0) return noData;
  const lookup = findTargets(objects, remainingLabels);
  if (lookup === 'noName') return noName;
  const targetRecords = answerTargets(lookup.targets, { name, type, zone });
  // A name can have only one CNAME, and no other records beside it.
  const alias = lookup.targets.find(({ address }) => isIP(address) === 0)?.address;
  if (alias === undefined || aliasDepth === aliasesMax) return targetRecords;
  const resolveTarget = (recordType: string) =>
    resolve(objects, zone, { labels: alias.split('.'), type: recordType }, aliasDepth + 1);
  if (targetRecords.kind !== 'records') return answerAlias({ name, type, alias }, resolveTarget);
  const targetAddresses = type === 'SRV' ? resolveTarget('A') : noData;
  return targetAddresses.kind === 'records'
    ? recordsAnswer(targetRecords.answers, [...targetRecords.additionals, ...targetAddresses.answers])
    : targetRecords;
}

/**
 * As in CoreDNS, a CNAME that points into the cluster is omitted if its target has no records or the chain is
 * a loop.
 */
function answerAlias(
  { name, type, alias }: { readonly name: string; readonly type: string; readonly alias: string },
  resolveTarget: (type: string) => Answer,
): Answer {
  const cname: ResourceRecord = { type: 'CNAME', name, ttl: ttlSeconds, data: alias };
  if (type === 'CNAME') return recordsAnswer([cname]);
  const targetAnswer = ['A', 'AAAA', 'TXT'].includes(type) ? resolveTarget(type) : noData;
  if (targetAnswer.kind === 'outside') return { kind: 'alias', answers: [cname], target: alias };
  return 'answers' in targetAnswer ? { ...targetAnswer, answers: [cname, ...targetAnswer.answers] } : noData;
}

/** Returns the labels in front of the zone, or undefined if the name is not in the zone. */
function stripZone(labels: readonly string[], zone: string): readonly string[] | undefined {
  const zoneLabels = zone.split('.');
  const zoneStart = labels.length - zoneLabels.length;
  return zoneStart >= 0 && zoneLabels.every((label, index) => label === labels[zoneStart + index])
    ? labels.slice(0, zoneStart)
    : undefined;
}

function recordsAnswer(
  answers: readonly ResourceRecord[],
  additionals: readonly ResourceRecord[] = [],
): Answer {
  return answers.length === 0 ? noData : { kind: 'records', answers, additionals };
}

function answerTargets(
  targets: readonly Target[],
  { name, type, zone }: { readonly name: string; readonly type: string; readonly zone: string },
): Answer {
  if (type === 'A' || type === 'AAAA') {
    const addresses = new Set(targets.map(({ address }) => address));
    return recordsAnswer([...addresses].flatMap((address) => addressRecord(name, address, type)));
  }
  if (type !== 'SRV') return noData;
  const weight = Math.max(1, Math.floor(100 / targets.length));
  const srvRecords = new Map<string, ResourceRecord>();
  const addressRecords = new Map<string, ResourceRecord>();
  for (const { labels, address, port } of targets) {
    if (port === undefined) continue;
    const target = isIP(address) === 0 ? address : `${labels.join('.')}.svc.${zone}`;
    const data = { priority: 0, weight, port, target };
    srvRecords.set(`${target} ${port}`, { type: 'SRV', name, ttl: ttlSeconds, data });
    for (const host of addressRecord(target, address)) addressRecords.set(`${target} ${address}`, host);
  }
  return recordsAnswer([...srvRecords.values()], [...addressRecords.values()]);
}

/**
 * Returns the A or AAAA record for an address. The list is empty if `address` is a host name, or if `type`
 * asks for the other IP family.
 */
function addressRecord(name: string, address: string, type?: string): ResourceRecord[] {
  if (isIP(address) === 0) return [];
  const addressType = isIP(address) === 6 ? 'AAAA' : 'A';
  return type === undefined || type === addressType
    ? [{ type: addressType, name, ttl: ttlSeconds, data: address }]
    : [];
}

function answerPtr(objects: ClusterObjects, zone: string, labels: readonly string[]): Answer {
  const address = parseReverseName(labels);
  const names = address === undefined ? [] : findPtrNames(objects, address);
  if (names.length === 0) return { kind: 'outside' };
  const name = labels.join('.');
  return recordsAnswer(
    names.map((serviceLabels) => ({
      type: 'PTR',
      name,
      ttl: ttlSeconds,
      data: `${serviceLabels.join('.')}.svc.${zone}`,
    })),
  );
}

/**
 * `1-2-3-4.default.pod.ZONE`. No pod needs to have the address, as in kubeadm's CoreDNS (`pods insecure`).
 */
function answerPod(
  objects: ClusterObjects,
  remainingLabels: readonly string[],
  { labels, type }: Question,
): Answer {
  const [namespace, host, ...extraLabels] = remainingLabels;
  if (namespace === undefined) return noData;
  if (!objects.hasNamespace(namespace) || extraLabels.length > 0) return noName;
  if (host === undefined) return noData;
  const address = parseQueriedIp(host.replaceAll('-', '.')) ?? parseQueriedIp(host.replaceAll('-', ':'));
  return address === undefined ? noName : recordsAnswer(addressRecord(labels.join('.'), address, type));
}

function answerVersion(name: string): Answer {
  return recordsAnswer([{ type: 'TXT', name, ttl: versionTtlSeconds, data: specVersion }]);
}

function answerZone(objects: ClusterObjects, zone: string, type: string): Answer {
  if (type === 'SOA') return recordsAnswer([soaRecord(zone)]);
  if (type !== 'NS') return noData;
  const name = `ns.dns.${zone}`;
  return recordsAnswer(
    [{ type: 'NS', name: zone, ttl: ttlSeconds, data: name }],
    serverAddresses(objects).flatMap((address) => addressRecord(name, address)),
  );
}

/** `ns.dns.ZONE`, the server that SOA and NS records name. */
function answerNameServer(
  objects: ClusterObjects,
  remainingLabels: readonly string[],
  { labels, type }: Question,
): Answer {
  if (remainingLabels.length === 0) return noData;
  if (remainingLabels.length > 1 || remainingLabels[0] !== 'ns') return noName;
  const name = labels.join('.');
  return recordsAnswer(serverAddresses(objects).flatMap((address) => addressRecord(name, address, type)));
}

function serverAddresses(objects: ClusterObjects): readonly string[] {
  const service = objects.service('kube-system', 'kube-dns');
  return service === undefined ? [] : clusterIpsOf(service);
}

/**
 * The zone's SOA record, which negative responses include. Its `minimum` limits how long clients cache such
 * responses (RFC 2308).
 */
export function soaRecord(zone: string, ttl = ttlSeconds): SoaAnswer {
  return {
    type: 'SOA',
    name: zone,
    ttl,
    data: {
      mname: `ns.dns.${zone}`,
      rname: `hostmaster.${zone}`,
      serial: 1,
      refresh: 7_200,
      retry: 1_800,
      expire: 86_400,
      minimum: ttl,
    },
  };
}

/** Overrides the TTL of a response's records. */
export function withTtl(answer: Answer, ttl = ttlSeconds): Answer {
  if (ttl === ttlSeconds || !('answers' in answer)) return answer;
  const overrideTtl = (record: ResourceRecord) =>
    'ttl' in record && record.ttl === ttlSeconds ? { ...record, ttl } : record;
  const answers = answer.answers.map(overrideTtl);
  return answer.kind === 'records'
    ? { ...answer, answers, additionals: answer.additionals.map(overrideTtl) }
    : { ...answer, answers };
}
