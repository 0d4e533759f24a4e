import type { Flags, InstanceContext } from '../contract.js';
import { addressList, defineComponent } from '../define-component.js';
import { groups } from '../groups.js';
import { exampleNodePort, ingressNodePorts, rangeText } from '../node-ports.js';

function auditFlags({ settings: { auditPolicy, auditPolicyFile }, dataDirectory }: InstanceContext): Flags {
  if (auditPolicy === undefined && auditPolicyFile === undefined) return {};
  return {
    'audit-policy': auditPolicy,
    'audit-policy-file': auditPolicyFile,
    'audit-log-path': `${dataDirectory}/audit.log`,
    'audit-log-maxbackup': '2',
  };
}

/**
 * Returns the CIDRs that the apiserver cannot reach directly. In containers, only the nodes have routes to
 * pods and Services.
 */
function unroutedCidrs({ network, settings: { clusterCidr } }: InstanceContext): string | undefined {
  if (network.mode !== 'interface' || clusterCidr === undefined) return undefined;
  return [clusterCidr, network.serviceCidr, network.loadBalancerCidr].join(',');
}

/**
 * Describes how the apiserver component runs as a process or a container, and how the dashboard shows it
 * (`appearance`). The `wire` port serves kubelab's RPC protocol between components. ../contract.ts documents
 * all fields.
 */
export const apiserver = defineComponent({
  kind: 'apiserver',
  about: 'Serves the Kubernetes API: validates each request, and reads and writes objects in etcd.',
  main: 'services/apiserver/dist/src/main.js',
  instanceCount: (topology) => topology.apiservers,
  calledKinds: ['etcd-raft'],
  identity: {
    groups: [groups.apiservers],
    servesApi: true,
    servesUsers: true,
    sharedKeys: [
      'sa.key',
      'sa.pub',
      'front-proxy-ca.crt',
      'front-proxy-client.crt',
      'front-proxy-client.key',
    ],
  },
  ports: {
    wire: { hostPortOffset: 11, containerPort: 6444 },
    secure: { hostPortOffset: 1, containerPort: 6443 },
  },
  flags: (context) => ({
    'secure-listen': context.listenAddress('secure'),
    'etcd-servers': addressList(context.peers('etcd-raft')),
    timings: context.settings.timings,
    strict: context.settings.strict,
    'kubernetes-version': context.topology.kubernetesVersion,
    'service-cluster-ip-range': context.network.serviceCidr,
    'unrouted-cidrs': unroutedCidrs(context),
    'preferred-node-ports': context.topology.nodePorts && rangeText(context.topology.nodePorts),
    'reserved-node-ports': context.topology.nodePorts && [exampleNodePort, ...ingressNodePorts].join(','),
    'advertise-address': context.advertisedAddress('secure'),
    'service-account-signing-key-file': context.pkiFile('sa.key'),
    'service-account-key-file': context.pkiFile('sa.pub'),
    // With this certificate, apiservers identify themselves to aggregated APIs.
    'requestheader-client-ca-file': context.pkiFile('front-proxy-ca.crt'),
    'proxy-client-cert-file': context.pkiFile('front-proxy-client.crt'),
    'proxy-client-key-file': context.pkiFile('front-proxy-client.key'),
    ...auditFlags(context),
  }),
  process: {
    semiSpaceMiB: 4,
    heapGrowthPercent: 50,
    // More malloc arenas keep the large, short-lived allocations of V8's compiler from fragmenting the main
    // arena.
    allocator: { MALLOC_ARENA_MAX: '8' },
    // The apiserver calls webhooks.
    needsPublicCas: true,
  },
  container: { ipLastByte: 30 },
  appearance: { zone: 'api', task: 'serves the API', colour: 'cyan' },
});
