// Valid Services and other networking objects. Validation tests mutate their fields one at a time (see
// sample.ts). `onlyPaths` limits which fields are mutated, `extraValues` lists more values to try, and
// `createOnly` skips updates.

import { conditions } from './parts.js';
import type { Sample } from './sample.js';

const loadBalancerIngress = 'ip: 10.0.0.1, hostname: a.b, ports: [{port: 80, protocol: TCP}]';

export const serviceSamples: readonly Sample[] = [
  {
    kind: 'v1 Service',
    body: `{spec: {type: ClusterIP, selector: {a: b}, externalIPs: [10.0.0.1], ipFamilies: [IPv4], ipFamilyPolicy: SingleStack,
      ports: [{name: a, port: 80, targetPort: web, protocol: TCP, appProtocol: http}, {name: a2, port: 81}],
      sessionAffinity: ClientIP, sessionAffinityConfig: {clientIP: {timeoutSeconds: 5}},
      internalTrafficPolicy: Local, trafficDistribution: PreferClose}}`,
    extraValues: {
      'metadata.name': ['1a'],
      'spec.ipFamilies': [['IPv6'], ['IPv4', 'IPv6']],
      'spec.ipFamilyPolicy': ['PreferDualStack', 'RequireDualStack'],
      'spec.clusterIP': ['192.0.2.1'],
      'metadata.annotations': [
        { 'service.kubernetes.io/topology-aware-hints': 'auto' },
        { 'service.kubernetes.io/topology-aware-hints': 'auto', 'service.kubernetes.io/topology-mode': 'a' },
        { 'service.beta.kubernetes.io/load-balancer-source-ranges': 'a' },
      ],
    },
  },
  {
    kind: 'v1 Service',
    body: `{spec: {type: LoadBalancer, ports: [{port: 80, nodePort: 30041}], externalTrafficPolicy: Local, healthCheckNodePort: 30043,
        loadBalancerClass: a.io/b, loadBalancerSourceRanges: [10.0.0.0/8], loadBalancerIP: 10.0.0.1, allocateLoadBalancerNodePorts: true},
      status: {conditions: ${conditions}, loadBalancer: {ingress: [{${loadBalancerIngress}, ipMode: Proxy}]}}}`,
    extraValues: { 'status.loadBalancer.ingress.0.hostname': ['10.0.0.1'] },
  },
  {
    kind: 'v1 Service',
    body: '{spec: {type: NodePort, ports: [{port: 80, nodePort: 30045}]}}',
    onlyPaths: ['spec'],
  },
  { kind: 'v1 Service', body: '{spec: {type: ExternalName, externalName: a.b}}', onlyPaths: ['spec'] },
  { kind: 'v1 Service', body: '{spec: {clusterIP: None, clusterIPs: [None]}}', onlyPaths: ['spec'] },
];

export const networkSamples: readonly Sample[] = [
  {
    kind: 'v1 Endpoints',
    body: `{subsets: [{addresses: [{ip: 10.0.0.1, hostname: a, nodeName: a}], notReadyAddresses: [{ip: 10.0.0.2}],
      ports: [{name: a, port: 80, protocol: UDP, appProtocol: a}, {name: b, port: 81}]}]}`,
  },
  {
    kind: 'discovery.k8s.io/v1 EndpointSlice',
    body: `{addressType: IPv4, ports: [{name: a, port: 80, protocol: UDP, appProtocol: a}],
      endpoints: [{addresses: [10.0.0.1], hostname: a, nodeName: a, zone: a, conditions: {ready: true},
        hints: {forZones: [{name: a}], forNodes: [{name: a}]}}]}`,
    // Not mutated: Kubernetes drops this field from an update but, unlike kubelab, still increments the
    // generation (docs/reference/differences.md).
    fixedPaths: ['endpoints.0.deprecatedTopology'],
    extraValues: { addressType: ['IPv6', 'FQDN'], 'metadata.labels': [{ a: 'b' }] },
  },
  {
    kind: 'discovery.k8s.io/v1 EndpointSlice',
    body: '{addressType: FQDN, endpoints: [{addresses: [a.b]}]}',
    onlyPaths: ['endpoints.0.addresses'],
  },
  {
    kind: 'discovery.k8s.io/v1 EndpointSlice',
    body: "{addressType: IPv6, endpoints: [{addresses: ['fd00::1']}]}",
    createOnly: true,
    onlyPaths: ['endpoints.0.addresses', 'endpoints.0.deprecatedTopology'],
  },
  {
    kind: 'networking.k8s.io/v1 Ingress',
    body: `{spec: {ingressClassName: a, defaultBackend: {resource: {apiGroup: a.io, kind: Bucket, name: a}},
        tls: [{hosts: [a.b], secretName: a}],
        rules: [{host: a.b, http: {paths: [{path: /a, pathType: Prefix, backend: {service: {name: a, port: {number: 80}}}},
          {path: /b, pathType: ImplementationSpecific, backend: {service: {name: a, port: {name: web}}}}]}}]},
      status: {loadBalancer: {ingress: [{${loadBalancerIngress}}]}}}`,
    extraValues: {
      'spec.rules.0.host': ['*.a', 'a.*', '10.0.0.1'],
      'spec.tls.0.hosts.0': ['*'],
      'spec.rules.0.http.paths.0.path': ['//a/..'],
      'metadata.annotations': [{ 'kubernetes.io/ingress.class': 'b' }],
    },
  },
  {
    kind: 'networking.k8s.io/v1 IngressClass',
    body: '{spec: {controller: a.io/b, parameters: {apiGroup: a.io, kind: Config, name: a, scope: Namespace, namespace: a}}}',
    extraValues: { 'spec.controller': ['A/b c'] },
  },
  {
    kind: 'networking.k8s.io/v1 NetworkPolicy',
    body: `{spec: {podSelector: {matchLabels: {a: b}}, policyTypes: [Ingress, Egress],
      ingress: [{ports: [{protocol: UDP, port: 80, endPort: 90}], from: [{ipBlock: {cidr: 10.0.0.0/8, except: [10.1.0.0/16]}}]}],
      egress: [{ports: [{port: web}], to: [{podSelector: {matchLabels: {a: b}}, namespaceSelector: {}}]}]}}`,
  },
  {
    kind: 'networking.k8s.io/v1 IPAddress',
    body: '{metadata: {name: 192.0.2.1}, spec: {parentRef: {group: a.io, resource: things, namespace: a, name: a}}}',
  },
  {
    kind: 'networking.k8s.io/v1 ServiceCIDR',
    body: "{spec: {cidrs: [192.0.2.0/24, 'fd01::/112']}}",
    createOnly: true,
  },
];
