/**
 * Generates the `client` section (the probe) of a failover test for `--app`, and the NetworkPolicies that
 * allow the probe's traffic.
 */
import { type KubeObject, matchesSelector, type NetworkPolicy } from '@kubelab/api';
import { clientLabelKey } from '../contract.js';
import { ofKind } from '../install/objects.js';
import { type EntryPoint, speaksHttp } from './entry.js';
import { dialedPortOf } from './ports.js';
import { hostOf, podLabelsOf } from './topology.js';

const clientLabels = { [clientLabelKey]: 'true' };
const ingressLabels = { 'app.kubernetes.io/name': 'kubelab-ingress' };

/** By default, the probe bypasses the Ingress, because kubelab's controller ignores Ingress annotations. */
export function buildProbe(
  entry: EntryPoint,
  namespace: string,
  isOnlyEntry: boolean,
): Record<string, unknown> {
  const { route, usesIngress } = entry;
  const name = hostOf(entry.service, namespace);
  const address = `${name}:${dialedPortOf(entry)}`;
  const { scheme = 'http', exchange } = entry.protocol ?? {};
  if (!speaksHttp(entry)) return { tcp: address, ...(scheme === 'tcp' ? exchange : { protocol: scheme }) };
  const host = route?.host?.replace('*', 'kubelab');
  // The default is not a health path, which would succeed without the application's dependencies.
  const routePath = route?.request
    ? (usesIngress ? route.path : route.backendPath) + route.request.query
    : '/';
  const path = entry.path ?? routePath;
  const headers = { ...(host && { Host: host }), ...route?.request?.headers };
  return {
    http: `${scheme}://${usesIngress ? (host ?? name) : address}${path}`,
    ...(route?.request?.method === 'HEAD' && { method: 'HEAD' }),
    ...(usesIngress ? { ingress: true, service: address } : Object.keys(headers).length > 0 && { headers }),
    followRedirects: true,
    // A healthy backend often has no page at a bare prefix such as /api. If the only entry is / and has no
    // page, the user should choose a path.
    ...(route && path === routePath && !(isOnlyEntry && path === '/') && { allowClientErrors: true }),
  };
}

/**
 * A NetworkPolicy isolates the pods that it selects, so the added policies select only pods that are already
 * isolated.
 */
export function buildProbePolicies(
  entries: readonly EntryPoint[],
  objects: readonly KubeObject[],
  namespace: string,
): NetworkPolicy[] {
  const isIsolated = (
    type: string,
    podNamespace: string | undefined,
    labels: Record<string, string>,
  ): boolean =>
    ofKind(objects, 'NetworkPolicy').some(({ metadata, spec }) => {
      const types = spec?.policyTypes ?? ['Ingress', ...(spec?.egress?.length ? ['Egress'] : [])];
      return (
        metadata.namespace === podNamespace &&
        types.includes(type) &&
        matchesSelector(spec?.podSelector ?? {}, labels)
      );
    });
  const peersOf = (workload: KubeObject) => {
    const labels = entries
      .filter(({ workloads }) => workloads.includes(workload))
      .map(({ usesIngress }) => (usesIngress ? ingressLabels : clientLabels));
    return [...new Set(labels)].map((matchLabels) => ({
      namespaceSelector: {},
      podSelector: { matchLabels },
    }));
  };
  const policies = [...new Set(entries.flatMap(({ workloads }) => workloads))]
    .filter((workload) => isIsolated('Ingress', workload.metadata.namespace, podLabelsOf(workload)))
    .map((workload) =>
      buildPolicy(
        { name: `kubelab-client-to-${workload.metadata.name}`, namespace: workload.metadata.namespace },
        { podSelector: { matchLabels: podLabelsOf(workload) }, ingress: [{ from: peersOf(workload) }] },
      ),
    );
  if (!isIsolated('Egress', namespace, clientLabels)) return policies;
  const egressSpec = { podSelector: { matchLabels: clientLabels }, policyTypes: ['Egress'], egress: [{}] };
  return [...policies, buildPolicy({ name: 'kubelab-client' }, egressSpec)];
}

function buildPolicy(metadata: NetworkPolicy['metadata'], spec: NetworkPolicy['spec']): NetworkPolicy {
  return { apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata, spec };
}
