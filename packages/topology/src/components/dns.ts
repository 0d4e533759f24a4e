import { addressList, defineComponent, memberList } from '../define-component.js';

/**
 * How the dns component is run: its instance count, identity, ports and flags. ../contract.ts documents the
 * fields.
 */
export const dns = defineComponent({
  kind: 'dns',
  about: 'Resolves DNS queries from pods, such as the name of a Service.',
  main: 'services/dns/dist/src/main.js',
  instanceCount: (topology) => topology.dnsServers ?? 0,
  calledKinds: ['apiserver'],
  identity: { user: () => 'kubelab:dns' },
  ports: { wire: { offset: 71, container: 6500 } },
  flags: (site) => ({
    apiserver: addressList(site.peers('apiserver')),
    'dns-listen': site.network.dnsListen(site.index),
    'advertise-host': site.containerIp,
    'cluster-dns': site.network.dnsService,
    peers: memberList(site.otherInstances().filter(({ kind }) => kind === 'dns')),
    timings: site.settings.timings,
    strict: site.settings.strict,
    upstream: site.settings.dnsUpstream,
    'egress-socket': site.settings.egressSocket,
  }),
  process: { semiSpaceMiB: 1 },
  container: { address: 80 },
  appearance: { zone: 'others', task: 'resolves names for pods' },
});
