import { addressList, defineComponent, memberList } from '../define-component.js';

/**
 * Describes how the dns component runs as a process or a container, and how the dashboard shows it
 * (`appearance`). The `wire` port serves kubelab's RPC protocol between components. ../contract.ts documents
 * all fields.
 */
export const dns = defineComponent({
  kind: 'dns',
  about: 'Resolves DNS queries from pods, such as the name of a Service.',
  main: 'services/dns/dist/src/main.js',
  instanceCount: (topology) => topology.dnsServers ?? 0,
  calledKinds: ['apiserver'],
  identity: { user: () => 'kubelab:dns' },
  ports: { wire: { hostPortOffset: 71, containerPort: 6500 } },
  flags: (context) => ({
    apiserver: addressList(context.peers('apiserver')),
    'dns-listen': context.network.dnsListen(context.index),
    'advertise-host': context.containerIp,
    'cluster-dns': context.network.dnsService,
    peers: memberList(context.otherInstances().filter(({ kind }) => kind === 'dns')),
    timings: context.settings.timings,
    strict: context.settings.strict,
    upstream: context.settings.dnsUpstream,
    'egress-socket': context.settings.egressSocket,
  }),
  process: { semiSpaceMiB: 1 },
  container: { ipLastByte: 80 },
  appearance: { zone: 'others', task: 'resolves names for pods' },
});
