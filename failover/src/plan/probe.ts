/**
 * Generates the `client` section (the probe) of a failover test for `--app`, and the NetworkPolicies that
 * allow the probe's traffic.
 */
import { type KubeObject, matchesSelector, type NetworkPolicy } from '@kubelab/api';
import { clientLabelKey } from '../contract.js';
import { containersOf, ofKind, podTemplateOf } from '../install/objects.js';
import type { EntryPoint } from './entry.js';
import { podLabelsOf } from './topology.js';

const clientLabels = { [clientLabelKey]: 'true' };
const ingressLabels = { 'app.kubernetes.io/name': 'kubelab-ingress' };

/** By default, the probe bypasses the Ingress, because kubelab's controller ignores Ingress annotations. */
export function buildProbe(entry: EntryPoint, namespace: string): Record<string, unknown> {
  const { metadata } = entry.service;
  const name = metadata.namespace === namespace ? metadata.name : `${metadata.name}.${metadata.namespace}`;
  const address = `${name}:${portOf(entry)}`;
  const { scheme = 'http', exchange } = entry.protocol ?? {};
  if (scheme === 'tcp') return { tcp: address, ...exchange };
  const host = entry.route?.host?.replace('*', 'kubelab');
  const path = entry.path ?? pathOf(entry);
  if (entry.usesIngress)
    return { http: `${scheme}://${host ?? name}${path}`, ingress: true, service: address };
  return { http: `${scheme}://${address}${path}`, ...(host && { headers: { Host: host } }) };
}

/**
 * Returns the port to connect to. For a headless Service that is the target port, because clients connect
 * directly to the pods.
 */
function portOf({ service, port, workloads }: EntryPoint): number {
  if (service.spec?.clusterIP !== 'None' || !port.targetPort) return port.port;
  if (typeof port.targetPort === 'number') return port.targetPort;
  const containerPorts = workloads
    .map(podTemplateOf)
    .flatMap(containersOf)
    .flatMap(({ ports }) => ports ?? []);
  return containerPorts.find(({ name }) => name === port.targetPort)?.containerPort ?? port.port;
}

/** The path that users request. A health path would succeed without the application's dependencies. */
function pathOf({ route, usesIngress }: EntryPoint): string {
  const isRewritten = Object.keys(route?.ingress.metadata.annotations ?? {}).some((key) =>
    /rewrite|strip/.test(key),
  );
  if (route === undefined || (isRewritten && !usesIngress)) return '/';
  // An Ingress path may be a regular expression, so keep only its literal prefix.
  return route.path.replace(/\.?[(*?[$+].*/, '');
}

/**
 * A NetworkPolicy isolates the pods that it selects, so the added policies select only pods that are already
 * isolated.
 */
export function buildProbePolicies(
  entry: EntryPoint,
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
  const from = [
    { namespaceSelector: {}, podSelector: { matchLabels: entry.usesIngress ? ingressLabels : clientLabels } },
  ];
  const policies = entry.workloads
    .filter((workload) => isIsolated('Ingress', workload.metadata.namespace, podLabelsOf(workload)))
    .map((workload) =>
      buildPolicy(
        { name: `kubelab-client-to-${workload.metadata.name}`, namespace: workload.metadata.namespace },
        { podSelector: { matchLabels: podLabelsOf(workload) }, ingress: [{ from }] },
      ),
    );
  if (!isIsolated('Egress', namespace, clientLabels)) return policies;
  const egressSpec = { podSelector: { matchLabels: clientLabels }, policyTypes: ['Egress'], egress: [{}] };
  return [...policies, buildPolicy({ name: 'kubelab-client' }, egressSpec)];
}

function buildPolicy(metadata: NetworkPolicy['metadata'], spec: NetworkPolicy['spec']): NetworkPolicy {
  return { apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata, spec };
}
