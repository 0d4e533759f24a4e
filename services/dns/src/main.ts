import { FlagError, runComponent } from '@kubelab/component';
import { parseServer } from './forward/resolv-conf.js';
import { startDns } from './start.js';

function parseUpstreamFlag(texts: readonly string[]) {
  if (texts.length === 1 && texts[0] === 'none') return [];
  return texts.map((text) => {
    const server = parseServer(text);
    if (server === undefined)
      throw new FlagError(`--upstream must be ADDRESS[:PORT],... or none, not '${text}'`);
    return server;
  });
}

void runComponent({
  component: 'dns',
  about: "Resolves DNS queries for the cluster's Services and pods, and forwards all other queries.",
  example: '--apiserver 127.0.0.1:6454 --dns-listen 127.32.0.230:10053 --cluster-dns 127.96.0.10',
  flags: {
    apiserver: { kind: 'addresses', isReloadable: true, description: "the apiservers' wire addresses" },
    'dns-listen': { kind: 'address', description: 'address for DNS queries, over UDP and TCP' },
    'advertise-host': {
      kind: 'string',
      description: 'address at which others reach this server, if it listens on all addresses',
      default: '',
    },
    'cluster-dns': { kind: 'string', description: 'address of the Service kube-dns' },
    'cluster-domain': {
      kind: 'string',
      description: 'cluster DNS domain',
      default: 'cluster.local',
    },
    peers: {
      kind: 'members',
      isReloadable: true,
      description: 'the other servers: NAME=HOST:PORT,...',
      default: '',
    },
    'resolv-conf': {
      kind: 'path',
      description: 'file that lists the upstream DNS servers',
      default: '/etc/resolv.conf',
    },
    upstream: {
      kind: 'list',
      description: 'upstream DNS servers, instead of that file: ADDRESS[:PORT],... or none',
      default: '',
    },
    'egress-socket': {
      kind: 'path',
      description: 'Unix socket that opens connections to these servers (HTTP CONNECT)',
      default: '',
    },
  },
  start: (world, config, flags) =>
    startDns(world, {
      ...config,
      apiservers: flags.apiserver,
      dnsListen: flags['dns-listen'],
      advertiseHost: flags['advertise-host'] || undefined,
      clusterIp: flags['cluster-dns'],
      clusterDomain: flags['cluster-domain'],
      peers: flags.peers,
      upstreams:
        flags.upstream.length > 0 ? parseUpstreamFlag(flags.upstream) : { resolvConf: flags['resolv-conf'] },
      egressSocket: flags['egress-socket'] || undefined,
    }),
});
