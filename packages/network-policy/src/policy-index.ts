import {
  containsIp,
  formatIp,
  type IpAddress,
  matchesAll,
  type Namespace,
  type Pod,
  parseIp,
  type Requirement,
} from '@kubelab/api';
import { type CompiledPolicy, compilePolicy, type Peer, type Ports, type Rule } from './compile.js';
import type { Direction, Party, PolicyInputs, Protocol } from './contract.js';
import { dnsServers, ingressServers, type ServerPod } from './server-pods.js';

type Labels = Readonly<Record<string, string>>;

/** A pod's labels and addresses, prepared for comparisons. */
export interface PodFacts {
  readonly namespace: string;
  readonly labels: Labels;
  readonly namespaceLabels: Labels;
  readonly addresses: readonly IpAddress[];
  /** The pod's addresses of each IP family, as text. */
  readonly ipv4: readonly string[];
  readonly ipv6: readonly string[];
  readonly ports: readonly { readonly name: string; readonly protocol: string; readonly number: number }[];
}

/** A policy that selects a pod for a direction, with its rules of that direction. */
export interface SelectingPolicy {
  readonly key: string;
  readonly rules: readonly Rule[];
}

/**
 * An immutable snapshot of NetworkPolicies, pods and namespaces, against which connections are evaluated. It
 * is cheap to create, because each pod's policies are computed on first use. Create a new index after any
 * change.
 */
export class PolicyIndex {
  readonly #policiesByNamespace = new Map<string, CompiledPolicy[]>();
  readonly #namespaces: ReadonlyMap<string, Namespace>;
  readonly #podsByAddress = new Map<string, Pod>();
  readonly #facts = new WeakMap<Pod, PodFacts>();
  readonly #selectingPolicies = {
    ingress: new WeakMap<Pod, readonly SelectingPolicy[]>(),
    egress: new WeakMap<Pod, readonly SelectingPolicy[]>(),
  };
  /** Synthetic pods that represent kubelab's DNS servers, which do not run as real pods. */
  readonly dnsServers: readonly ServerPod[];
  /**
   * The pods that represent the ingress controller as a connection target. The controller listens at the
   * address of a node.
   */
  readonly ingressServers: readonly ServerPod[];
  /** Whether any policy restricts egress. */
  readonly isolatesEgress: boolean;
  /** The running pods with a network of their own, and the DNS servers. */
  readonly pods: readonly Pod[];

  constructor({ policies, pods, namespaces, slices = [] }: PolicyInputs) {
    const compiledPolicies = policies.map(compilePolicy);
    this.isolatesEgress = compiledPolicies.some(({ rules }) => rules.egress !== undefined);
    for (const policy of compiledPolicies) {
      const namespacePolicies = this.#policiesByNamespace.get(policy.namespace);
      if (namespacePolicies === undefined) this.#policiesByNamespace.set(policy.namespace, [policy]);
      else namespacePolicies.push(policy);
    }
    this.#namespaces = new Map(namespaces.map((namespace) => [namespace.metadata.name, namespace]));
    this.dnsServers = dnsServers(slices);
    this.ingressServers = ingressServers(slices);
    const runningPods = pods.filter((pod) => hasOwnNetwork(pod) && !isFinished(pod));
    this.pods = [...runningPods, ...this.dnsServers.map(({ pod }) => pod)];
    for (const pod of runningPods)
      for (const address of addressesOf(pod)) this.#podsByAddress.set(address, pod);
  }

  /**
   * Returns the pod that has this address, or the address itself if it belongs to something else, such as a
   * node. Components such as DNS servers are not returned as pods, because they may share their address.
   */
  partyAt(address: string): Party {
    const pod = this.#podsByAddress.get(address);
    return pod === undefined ? { address } : { pod };
  }

  /**
   * Returns the target of a connection to this address, and the port number to match against policies. For
   * example, a DNS server's port is matched as 53.
   */
  targetAt(address: string, port: number): { readonly to: Party; readonly port: number } {
    for (const { pod, ports } of [...this.dnsServers, ...this.ingressServers]) {
      const serverPort =
        pod.status?.podIP === address
          ? ports.find((containerPort) => containerPort.port === port)
          : undefined;
      if (serverPort !== undefined) return { to: { pod }, port: serverPort.policyPort };
    }
    return { to: this.partyAt(address), port };
  }

  /**
   * Returns the policies that isolate the pod in this direction. If there are none, all traffic is allowed.
   */
  policiesSelecting(pod: Pod, direction: Direction): readonly SelectingPolicy[] {
    const cached = this.#selectingPolicies[direction].get(pod);
    if (cached !== undefined) return cached;
    const { namespace, labels } = this.factsOf(pod);
    const selectingPolicies = (this.#policiesByNamespace.get(namespace) ?? []).flatMap(
      ({ key, podSelector, rules: rulesByDirection }) => {
        const rules = rulesByDirection[direction];
        return rules !== undefined && matchesAll(podSelector, labels) ? [{ key, rules }] : [];
      },
    );
    this.#selectingPolicies[direction].set(pod, selectingPolicies);
    return selectingPolicies;
  }

  factsOf(pod: Pod): PodFacts {
    const cached = this.#facts.get(pod);
    if (cached !== undefined) return cached;
    const { namespace = '', labels = {} } = pod.metadata;
    const addresses = addressesOf(pod).flatMap((text) => parseIp(text) ?? []);
    const facts: PodFacts = {
      namespace,
      labels,
      namespaceLabels: this.#namespaces.get(namespace)?.metadata.labels ?? {
        'kubernetes.io/metadata.name': namespace,
      },
      addresses,
      ipv4: addresses.filter(({ version }) => version === 4).map(formatIp),
      ipv6: addresses.filter(({ version }) => version === 6).map(formatIp),
      ports: [...(pod.spec?.containers ?? []), ...(pod.spec?.initContainers ?? [])].flatMap(
        ({ ports = [] }) =>
          ports.flatMap(({ name, protocol = 'TCP', containerPort }) =>
            name === undefined ? [] : [{ name, protocol, number: containerPort }],
          ),
      ),
    };
    this.#facts.set(pod, facts);
    return facts;
  }

  /**
   * Whether a `from` or `to` entry matches one side of a connection. `namespace` is the policy's namespace.
   */
  matchesPeer(peer: Peer, namespace: string, party: Party): boolean {
    if (peer.kind === 'block') return this.#addressesOf(party).some((address) => isInBlock(peer, address));
    return (
      'pod' in party && hasOwnNetwork(party.pod) && peerSelectsPod(peer, namespace, this.factsOf(party.pod))
    );
  }

  #addressesOf(party: Party): readonly IpAddress[] {
    if ('pod' in party) return this.factsOf(party.pod).addresses;
    const address = parseIp(party.address);
    return address === undefined ? [] : [address];
  }
}

/** False for a hostNetwork pod, which policies treat as its node. */
export function hasOwnNetwork({ spec }: Pod): boolean {
  return spec?.hostNetwork !== true;
}

/** Whether the pod has finished. Its addresses may then already belong to another pod. */
export function isFinished({ status }: Pod): boolean {
  return status?.phase === 'Succeeded' || status?.phase === 'Failed';
}

/** Returns the pod's own addresses; for hostNetwork those of its node. */
export function addressesOf({ status }: Pod): string[] {
  const { podIP = '', podIPs = [] } = status ?? {};
  return [...new Set([podIP, ...podIPs.map(({ ip }) => ip)])].filter((address) => address !== '');
}

/** Whether a peer of a policy in `namespace` selects the pod. */
export function peerSelectsPod(
  peer: {
    readonly namespaces: readonly Requirement[] | undefined;
    readonly pods: readonly Requirement[];
  },
  namespace: string,
  pod: PodFacts,
): boolean {
  const isInNamespace =
    peer.namespaces === undefined
      ? pod.namespace === namespace
      : matchesAll(peer.namespaces, pod.namespaceLabels);
  return isInNamespace && matchesAll(peer.pods, pod.labels);
}

function isInBlock({ cidr, except }: Extract<Peer, { kind: 'block' }>, address: IpAddress): boolean {
  return containsIp(cidr, address) && !except.some((excluded) => containsIp(excluded, address));
}

/** Whether a rule's ports include this port of the target. Named ports are resolved in the target pod. */
export function includesPort(
  ports: Ports,
  target: PodFacts | undefined,
  connection: { readonly protocol: Protocol; readonly port: number },
): boolean {
  const { protocol, port } = connection;
  if (ports.protocol !== protocol) return false;
  if ('first' in ports) return port >= ports.first && port <= ports.last;
  return (target?.ports ?? []).some(
    (containerPort) =>
      containerPort.name === ports.name &&
      containerPort.protocol === protocol &&
      containerPort.number === port,
  );
}
