import {
  ApiError,
  type EndpointSlice,
  endpointSliceKind,
  type Ingress,
  type IngressClass,
  type KindInfo,
  type KubeObject,
  type Namespace,
  type NetworkPolicy,
  type Node,
  namespaceKind,
  networkPolicyKind,
  nodeKind,
  type Pod,
  podKind,
  type Service,
  serviceKind,
} from '@kubelab/api';
import { ingressClassKind, ingressKind } from '@kubelab/cloud-controller-manager';
import {
  allowed,
  type Decision,
  PolicyIndex,
  packetFilterCondition,
  type Verdict,
} from '@kubelab/network-policy';
import { withApiClient } from '@kubelab/supervisor/api-client';
import { styled, type Terminal, UsageError } from '@kubelab/terminal';
import { clusterOf } from '../../cluster/running-cluster.js';
import type { CommandHost } from '../../command-line/command-host.js';
import { findNamed, findSource, type SourceWorld } from './why-source.js';
import {
  addressDestination,
  type Destination,
  type Destinations,
  parseTarget,
  podDestination,
  serviceDestinations,
  type Target,
} from './why-target.js';

export interface WhyConnectionOptions {
  /** The pod that opens the connection, or the Ingress whose controller does. See findSource. */
  readonly from: string;
  /** See parseTarget. An Ingress needs none: the answer is about its backends. */
  readonly to?: string | undefined;
  readonly namespace: string;
  /** The namespace of the target. Default: that of the source. */
  readonly toNamespace?: string | undefined;
  readonly output: 'text' | 'json';
}

/** The objects that decide about connections. */
export interface ConnectionWorld extends SourceWorld {
  readonly namespaces: readonly Namespace[];
  readonly policies: readonly NetworkPolicy[];
  readonly services: readonly Service[];
  readonly slices: readonly EndpointSlice[];
  readonly nodes: readonly Node[];
}

/** The answer for one pod or address that the connection can reach. */
export interface ConnectionAnswer extends Destination {
  readonly open: boolean;
  readonly verdict: Verdict;
}

export interface ConnectionReport {
  readonly from: string;
  readonly to: string;
  readonly open: boolean;
  /** The reason why there is nothing to connect to. */
  readonly problem: string | undefined;
  readonly answers: readonly ConnectionAnswer[];
  /** Nodes that should block the connection, but cannot filter packets between pods. */
  readonly unfiltered: readonly string[];
}

/**
 * Explains whether a pod can connect to another pod, a Service or an address: what the NetworkPolicies say,
 * and what else is in the way. Returns 0 if at least one endpoint can be reached.
 */
export async function whyConnection(
  host: CommandHost,
  dataDirectory: string,
  options: WhyConnectionOptions,
): Promise<number> {
  const { cluster, tls } = await clusterOf(host, dataDirectory);
  return withApiClient(host.wireContext('kubelab'), { cluster, tls }, async (client) => {
    const list = async <T extends KubeObject>(kind: KindInfo) => (await client.for<T>(kind).list()).items;
    const [pods, namespaces, policies, services, slices, nodes, ingresses, classes] = await Promise.all([
      list<Pod>(podKind),
      list<Namespace>(namespaceKind),
      list<NetworkPolicy>(networkPolicyKind),
      list<Service>(serviceKind),
      list<EndpointSlice>(endpointSliceKind),
      list<Node>(nodeKind),
      list<Ingress>(ingressKind),
      list<IngressClass>(ingressClassKind),
    ]);
    const found = { pods, namespaces, policies, services, slices, nodes };
    const world = { ...found, ingresses, ingressClasses: classes };
    const report = explainConnection(world, options);
    if (options.output === 'json') host.terminal.print(JSON.stringify(report, null, 2));
    else for (const line of connectionLines(host.terminal, report)) host.terminal.print(line);
    return report.open ? 0 : 1;
  }).catch((error: unknown) => {
    if (!(error instanceof ApiError)) throw error;
    throw new UsageError(`the apiserver did not answer: ${error.message}`);
  });
}

/** Pure. Throws UsageError if one of the named objects does not exist. */
export function explainConnection(
  world: ConnectionWorld,
  { from, to, namespace, toNamespace }: WhyConnectionOptions,
): ConnectionReport {
  const index = new PolicyIndex(world);
  const source = findSource(world, index, { from, namespace });
  const targetNamespace = toNamespace ?? source.namespace;
  const usesDefaultTargets = to === undefined && source.usual !== undefined;
  const targets = usesDefaultTargets ? source.usual.targets : [parseTarget(to ?? '')];
  const found = targets.map((target) => {
    const isMissing =
      usesDefaultTargets && !world.services.some((service) => isNamed(service, target.name, targetNamespace));
    if (isMissing) return { all: [], problem: `there is no Service ${target.name}` };
    return destinationsOf(world, index, { target, namespace: targetNamespace });
  });
  const problems = found.flatMap(({ problem }) => problem ?? []);
  const unfiltered = new Set<string>();
  const isDirect = targets.some(({ kind }) => kind !== 'service');
  const answers = found
    .flatMap(({ all }) => all)
    .map((destination): ConnectionAnswer => {
      const { protocol } = destination;
      const pod = world.pods.find(
        ({ metadata }) => `${metadata.namespace}/${metadata.name}` === destination.name,
      );
      const at =
        pod === undefined
          ? index.targetAt(destination.address, destination.port)
          : { to: { pod }, port: destination.port };
      const verdict = allowed(index, { from: { pod: source.pod }, ...at, protocol });
      const node = verdict.egress.allowed ? pod?.spec?.nodeName : source.pod.spec?.nodeName;
      const isDropped = isDirect && !verdict.allowed;
      if (isDropped && node !== undefined && !canFilter(world.nodes, node)) unfiltered.add(node);
      return { ...destination, open: verdict.allowed && destination.problem === undefined, verdict };
    });
  return {
    from: source.name,
    to: usesDefaultTargets
      ? source.usual.name
      : targets[0]?.kind === 'address'
        ? `${to}`
        : `${to} in ${targetNamespace}`,
    open: source.problem === undefined && answers.some(({ open }) => open),
    problem: problems.length > 0 ? problems.join('; ') : source.problem,
    answers: withoutRepeats(answers),
    unfiltered: [...unfiltered],
  };
}

/** Merges answers that differ only in the address, as those for a dual-stack endpoint usually do. */
function withoutRepeats(answers: readonly ConnectionAnswer[]): ConnectionAnswer[] {
  const textOf = ({ address: _, ...rest }: ConnectionAnswer) => JSON.stringify(rest);
  return [...new Map([...answers].reverse().map((answer) => [textOf(answer), answer])).values()].reverse();
}

function isNamed({ metadata }: KubeObject, name: string, namespace: string): boolean {
  return metadata.name === name && metadata.namespace === namespace;
}

function canFilter(nodes: readonly Node[], name: string): boolean {
  const node = nodes.find(({ metadata }) => metadata.name === name);
  return node?.status?.conditions?.find(({ type }) => type === packetFilterCondition)?.status === 'True';
}

function destinationsOf(
  { pods, services, slices }: ConnectionWorld,
  index: PolicyIndex,
  { target, namespace }: { readonly target: Target; readonly namespace: string },
): Destinations {
  const { kind, name } = target;
  switch (kind) {
    case 'pod':
      return podDestination(findNamed(pods, { what: 'pod', name, namespace }), target);
    case 'service':
      return serviceDestinations(findNamed(services, { what: 'service', name, namespace }), slices, target);
    case 'address':
      return addressDestination(index, target);
    default:
      return kind satisfies never;
  }
}

/** Endpoints beyond this number are only counted. */
const answersMax = 10;

export function connectionLines(terminal: Terminal, report: ConnectionReport): string[] {
  const { from, to, open, problem, answers, unfiltered } = report;
  const isPartly = open && answers.some((answer) => !answer.open);
  const [style, word] = open
    ? isPartly
      ? (['yellow', 'can connect to some endpoints of'] as const)
      : (['green', 'can connect to'] as const)
    : (['red', 'cannot connect to'] as const);
  const lines = [styled(terminal, style, `${from} ${word} ${to}`)];
  if (problem !== undefined) lines.push(`  ${problem}`);
  for (const answer of answers.slice(0, answersMax)) lines.push(...answerLines(terminal, from, answer));
  if (answers.length > answersMax) lines.push(`  and ${answers.length - answersMax} more endpoints`);
  for (const node of unfiltered)
    lines.push(
      `  ${node} does not filter packets between pods, so this works here, but not in other clusters`,
    );
  return lines;
}

function answerLines(terminal: Terminal, from: string, answer: ConnectionAnswer): string[] {
  const { name, port, protocol, open, problem, verdict } = answer;
  const state = open ? styled(terminal, 'green', 'open') : styled(terminal, 'red', 'closed');
  const { always, egress, ingress } = verdict;
  return [
    `  ${name} port ${port}/${protocol}: ${state}`,
    ...(problem === undefined ? [] : [`    ${problem}`]),
    ...(always === 'itself' ? ['    a pod always reaches itself'] : []),
    ...(always === 'node' ? ['    a pod and its own node always reach each other'] : []),
    ...(always === undefined
      ? [`    egress of ${from}: ${decisionText(egress)}`, `    ingress of ${name}: ${decisionText(ingress)}`]
      : []),
  ];
}

function decisionText(decision: Decision): string {
  const { reason } = decision;
  switch (reason) {
    case 'notIsolated':
      return 'allowed, because no NetworkPolicy selects it';
    case 'notPod':
      return 'allowed, because NetworkPolicies select only pods with a network of their own';
    case 'rule':
      return `allowed by rule ${decision.rule + 1} of NetworkPolicy ${decision.policy}`;
    case 'noRule':
      return decision.policies.length === 1
        ? `blocked by NetworkPolicy ${decision.policies[0]}, which has no rule for this connection`
        : `blocked: no rule of the NetworkPolicies ${decision.policies.join(', ')} allows it`;
    default:
      return reason satisfies never;
  }
}
