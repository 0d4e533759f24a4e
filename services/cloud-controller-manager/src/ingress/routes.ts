import type { Ingress, IngressBackend, ServiceBackendPort } from '@kubelab/api';
import { keyOf } from '@kubelab/client';

const ruleLengthMax = 200;

/** The port of a Service, to which an Ingress sends a request. */
export interface Target {
  readonly namespace: string;
  /** Empty if the Ingress names another kind of backend, which never has endpoints. */
  readonly service: string;
  readonly port: ServiceBackendPort;
  /** NAMESPACE/NAME of the Ingress. */
  readonly ingress: string;
  /** The host and path of the rule, for display. */
  readonly rule: string;
}

interface PathRule {
  readonly path: string;
  readonly isExact: boolean;
  readonly target: Target;
}

interface HostRules {
  readonly paths: PathRule[];
  /** For requests that match none of the paths. */
  fallback?: Target;
}

/**
 * Matches requests against the rules of all Ingresses. As the Ingress API specifies, a host is compared
 * without regard to case, and an exact name beats a wildcard, which beats a rule without a host. Among the
 * paths of a host the longest one wins, and an exact one beats a prefix. If two Ingresses have the same host
 * and path, the older one wins.
 */
export class RouteTable {
  readonly #rulesByHost = new Map<string, HostRules>();

  constructor(ingresses: readonly Ingress[]) {
    for (const ingress of [...ingresses].sort(byAge)) this.#addIngress(ingress);
    for (const { paths } of this.#rulesByHost.values()) paths.sort(bySpecificity);
  }

  /** `host` has no port, and `path` no query. Returns undefined if no rule matches. */
  find(host: string, path: string): Target | undefined {
    const catchAllRules = this.#rulesByHost.get('');
    const hostRules = this.#rulesByHost.get(host) ?? this.#rulesByHost.get(wildcardOf(host)) ?? catchAllRules;
    const rule = hostRules?.paths.find((candidate) =>
      candidate.isExact ? candidate.path === path : hasPrefix(path, candidate.path),
    );
    return rule?.target ?? hostRules?.fallback ?? catchAllRules?.fallback;
  }

  #addIngress(ingress: Ingress): void {
    const { rules = [], defaultBackend } = ingress.spec ?? {};
    for (const { host = '', http } of rules) {
      const { paths } = this.#ensureHost(host.toLowerCase());
      for (const { path = '/', pathType, backend } of http?.paths ?? [])
        paths.push({
          path,
          isExact: pathType === 'Exact',
          target: buildTarget(ingress, backend, (host + path).slice(0, ruleLengthMax)),
        });
    }
    if (defaultBackend === undefined) return;
    const hosts = rules.length === 0 ? [''] : rules.map(({ host = '' }) => host.toLowerCase());
    for (const host of hosts)
      this.#ensureHost(host).fallback ??= buildTarget(ingress, defaultBackend, '(default backend)');
  }

  #ensureHost(name: string): HostRules {
    const hostRules = this.#rulesByHost.get(name) ?? { paths: [] };
    this.#rulesByHost.set(name, hostRules);
    return hostRules;
  }
}

/** `*.example.com` for `www.example.com`: a wildcard stands for one label. */
export function wildcardOf(host: string): string {
  const dot = host.indexOf('.');
  return dot <= 0 ? '*' : `*${host.slice(dot)}`;
}

/**
 * Compares element by element: `/a` is a prefix of `/a` and `/a/b`, but not of `/ab`. A trailing slash does
 * not count.
 */
function hasPrefix(path: string, prefix: string): boolean {
  const trimmed = prefix.replace(/\/+$/, '');
  return path === trimmed || path.startsWith(`${trimmed}/`);
}

function buildTarget(ingress: Ingress, { service }: IngressBackend, rule: string): Target {
  const { namespace = '' } = ingress.metadata;
  return {
    namespace,
    service: service?.name ?? '',
    port: service?.port ?? {},
    ingress: keyOf(ingress),
    rule,
  };
}

function byAge(a: Ingress, b: Ingress): number {
  const createdAtMsOf = ({ metadata }: Ingress) => Date.parse(metadata.creationTimestamp ?? '') || 0;
  return createdAtMsOf(a) - createdAtMsOf(b) || (keyOf(a) < keyOf(b) ? -1 : 1);
}

function bySpecificity(a: PathRule, b: PathRule): number {
  return b.path.length - a.path.length || Number(b.isExact) - Number(a.isExact);
}
