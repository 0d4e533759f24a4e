import {
  type Cidr,
  canonicalCidr,
  type NetworkPolicy,
  type NetworkPolicyPeer,
  type NetworkPolicyPort,
  parseCidr,
  type Requirement,
  requirementsOf,
} from '@kubelab/api';
import type { Direction, Protocol } from './contract.js';

/** The pods or addresses of one entry in `from` or `to`. */
export type Peer =
  | {
      readonly kind: 'pods';
      /** The namespace selector. If undefined, only the policy's namespace matches. */
      readonly namespaces: readonly Requirement[] | undefined;
      readonly pods: readonly Requirement[];
    }
  | { readonly kind: 'block'; readonly cidr: Cidr; readonly except: readonly Cidr[] };

/** Port numbers from `first` to `last`, or the port that has this name in the target pod. */
export type Ports =
  | { readonly protocol: Protocol; readonly first: number; readonly last: number }
  | { readonly protocol: Protocol; readonly name: string };

export interface Rule {
  /** If undefined, the rule matches all peers, including those outside the cluster. */
  readonly peers: readonly Peer[] | undefined;
  /** If undefined, the rule matches every port of every protocol. */
  readonly ports: readonly Ports[] | undefined;
}

export interface CompiledPolicy {
  /** `namespace/name` */
  readonly key: string;
  readonly namespace: string;
  /** The requirements of the policy's podSelector. */
  readonly podSelector: readonly Requirement[];
  /**
   * The rules for each direction. Undefined means that the policy does not isolate pods in that direction.
   */
  readonly rules: Readonly<Record<Direction, readonly Rule[] | undefined>>;
}

const portMax = 65_535;

/**
 * Converts a NetworkPolicy to the form that is evaluated, with parsed selectors and CIDRs and with defaults
 * applied.
 */
export function compilePolicy({ metadata, spec = {} }: NetworkPolicy): CompiledPolicy {
  const { namespace = '', name } = metadata;
  const { ingress = [], egress = [] } = spec;
  const policyTypes =
    spec.policyTypes === undefined || spec.policyTypes.length === 0
      ? ['Ingress', ...(egress.length > 0 ? ['Egress'] : [])]
      : spec.policyTypes;
  return {
    key: `${namespace}/${name}`,
    namespace,
    podSelector: requirementsOf(spec.podSelector ?? {}) ?? [],
    rules: {
      ingress: policyTypes.includes('Ingress')
        ? ingress.map(({ from, ports }) => compileRule(from, ports))
        : undefined,
      egress: policyTypes.includes('Egress')
        ? egress.map(({ to, ports }) => compileRule(to, ports))
        : undefined,
    },
  };
}

function compileRule(
  peers: readonly NetworkPolicyPeer[] | undefined,
  ports: readonly NetworkPolicyPort[] | undefined,
): Rule {
  return {
    peers: peers === undefined || peers.length === 0 ? undefined : peers.flatMap(compilePeer),
    ports: ports === undefined || ports.length === 0 ? undefined : ports.map(compilePorts),
  };
}

function compilePeer({ ipBlock, namespaceSelector, podSelector }: NetworkPolicyPeer): Peer[] {
  if (ipBlock !== undefined) {
    const cidr = parseCidr(canonicalCidr(ipBlock.cidr));
    const except = (ipBlock.except ?? []).flatMap((text) => parseCidr(canonicalCidr(text)) ?? []);
    return cidr === undefined ? [] : [{ kind: 'block', cidr, except }];
  }
  if (namespaceSelector === undefined && podSelector === undefined) return [];
  return [
    { kind: 'pods', namespaces: requirementsOf(namespaceSelector), pods: requirementsOf(podSelector) ?? [] },
  ];
}

function compilePorts({ protocol = 'TCP', port, endPort }: NetworkPolicyPort): Ports {
  const normalizedProtocol = protocol === 'UDP' || protocol === 'SCTP' ? protocol : 'TCP';
  if (typeof port === 'string') return { protocol: normalizedProtocol, name: port };
  return port === undefined
    ? { protocol: normalizedProtocol, first: 0, last: portMax }
    : { protocol: normalizedProtocol, first: port, last: endPort ?? port };
}
