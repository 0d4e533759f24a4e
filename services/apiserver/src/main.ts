import { type Cidr, parseCidr } from '@kubelab/api';
import { FlagError, runComponent } from '@kubelab/component';
import { readFrontProxyFlags } from './aggregation/front-proxy.js';
import { readAuditFlags } from './audit/flags.js';
import { readCompactionInterval } from './objects/compactor.js';
import { readNodePorts } from './objects/strategies/node-ports.js';
import { tracedChangesPerSecondDefault } from './request/write-trace-sampler.js';
import { startApiserver } from './start.js';
import { readStoreFlags } from './store-config.js';
import { readTokenFlags } from './token-config.js';

void runComponent({
  component: 'apiserver',
  about:
    "kubelab's Kubernetes apiserver: HTTPS for kubectl, WebSocket for components. It keeps all its data in etcd.",
  example: '--secure-listen 127.0.0.1:6443 --etcd-servers 127.0.0.1:2380 --advertise-address 127.0.0.1:6443',
  flags: {
    'secure-listen': {
      kind: 'address',
      description: 'address for HTTPS requests from kubectl and other clients',
    },
    store: {
      kind: 'string',
      description: 'storage backend: kubelab or etcd',
      default: 'kubelab',
    },
    'etcd-servers': {
      kind: 'list',
      isReloadable: true,
      description: 'etcd members: HOST:PORT,..., or https://HOST:PORT,... for real etcd',
    },
    'etcd-cafile': {
      kind: 'path',
      description: "CA that signed etcd's certificates (default: --ca-file)",
      default: '',
    },
    'etcd-certfile': {
      kind: 'path',
      description: 'client certificate for etcd (default: --cert-file)',
      default: '',
    },
    'etcd-keyfile': { kind: 'path', description: 'key of that client certificate', default: '' },
    'etcd-compaction-interval': {
      kind: 'string',
      description: 'etcd compaction interval; 0 disables compaction',
      default: '5m0s',
    },
    'service-cluster-ip-range': {
      kind: 'cidrs',
      description: 'Service CIDR, or one of each IP family: 10.96.0.0/16,fd00:96::/112',
      default: '127.96.0.0/16',
    },
    'unrouted-cidrs': {
      kind: 'list',
      description:
        'pod and Service CIDRs that are not routable from here; webhooks in them are called through kubelets',
      default: '',
    },
    'preferred-node-ports': {
      kind: 'list',
      description: 'NodePorts to assign first to TCP Service ports, in order: 30080-30099',
      default: '',
    },
    'reserved-node-ports': {
      kind: 'list',
      description: 'NodePorts that are assigned only if a Service requests them: 30080,31080',
      default: '',
    },
    'advertise-address': {
      kind: 'address',
      description: 'address at which other machines reach --secure-listen',
    },
    'service-account-signing-key-file': {
      kind: 'path',
      description: 'key that signs service account tokens (default: a new key for this instance)',
      default: '',
    },
    'service-account-key-file': {
      kind: 'path',
      description: 'additional public keys for verifying tokens',
      default: '',
    },
    'service-account-issuer': { kind: 'string', description: 'issuer of tokens', default: '' },
    'api-audiences': {
      kind: 'list',
      description: 'audiences of tokens for this API (default: the issuer)',
      default: '',
    },
    'token-auth-file': {
      kind: 'path',
      description: 'static tokens: lines of token,user,uid,"group1,group2"',
      default: '',
    },
    'requestheader-client-ca-file': {
      kind: 'path',
      description: 'CA that extension API servers use to verify this server (default: --ca-file)',
      default: '',
    },
    'proxy-client-cert-file': {
      kind: 'path',
      description: 'client certificate for requests to extension API servers (default: --cert-file)',
      default: '',
    },
    'proxy-client-key-file': { kind: 'path', description: 'key of that client certificate', default: '' },
    'default-toleration-seconds': {
      kind: 'int',
      description: 'seconds that pods tolerate a not-ready or unreachable node',
      default: '5',
    },
    'audit-policy-file': {
      kind: 'path',
      description: 'audit policy file',
      default: '',
    },
    'audit-policy': { kind: 'string', description: 'audit policy, as text instead of a file', default: '' },
    'audit-log-path': { kind: 'path', description: 'audit log file; - means standard output', default: '' },
    'audit-log-maxsize': {
      kind: 'int',
      description: 'size in MiB at which the audit log is rotated; 0 means 100',
      default: '0',
    },
    'audit-log-maxbackup': {
      kind: 'int',
      description: 'number of rotated files to keep; 0 keeps all',
      default: '0',
    },
    'audit-log-maxage': {
      kind: 'int',
      description: 'days to keep rotated files; 0 means no limit',
      default: '0',
    },
    'traced-changes-per-second': {
      kind: 'int',
      description:
        'number of client writes per second that are always traced, regardless of the sampling rate',
      default: String(tracedChangesPerSecondDefault),
    },
  },
  kubernetesTimingArgs: ['--default-toleration-seconds=300'],
  start: async (world, config, flags) =>
    startApiserver(world, {
      ...config,
      flags,
      secureListen: flags['secure-listen'],
      store: await readStoreFlags(
        world,
        {
          store: flags.store,
          servers: flags['etcd-servers'],
          caFile: flags['etcd-cafile'],
          certFile: flags['etcd-certfile'],
          keyFile: flags['etcd-keyfile'],
        },
        config.tls,
      ),
      compactionIntervalMs: readCompactionInterval(flags['etcd-compaction-interval']),
      serviceCidr: flags['service-cluster-ip-range'],
      unroutedCidrs: flags['unrouted-cidrs'].map(readUnroutedCidr),
      nodePorts: {
        preferred: readNodePorts('preferred-node-ports', flags['preferred-node-ports']),
        reserved: readNodePorts('reserved-node-ports', flags['reserved-node-ports']),
      },
      advertise: flags['advertise-address'],
      tokens: await readTokenFlags(world, {
        signingKeyFile: flags['service-account-signing-key-file'],
        keyFile: flags['service-account-key-file'],
        issuer: flags['service-account-issuer'],
        audiences: flags['api-audiences'],
        tokenFile: flags['token-auth-file'],
      }),
      defaultTolerationSeconds: flags['default-toleration-seconds'],
      tracedChangesPerSecond: flags['traced-changes-per-second'],
      audit: await readAuditFlags(
        world,
        {
          policyFile: flags['audit-policy-file'],
          policyText: flags['audit-policy'],
          logPath: flags['audit-log-path'],
          maxSizeMiB: flags['audit-log-maxsize'],
          maxBackups: flags['audit-log-maxbackup'],
          maxAgeDays: flags['audit-log-maxage'],
        },
        (line) => process.stdout.write(line),
      ),
      frontProxy: await readFrontProxyFlags(world, {
        caFile: flags['requestheader-client-ca-file'],
        certFile: flags['proxy-client-cert-file'],
        keyFile: flags['proxy-client-key-file'],
      }),
    }),
});

function readUnroutedCidr(text: string): Cidr {
  const cidr = parseCidr(text);
  if (cidr === undefined)
    throw new FlagError(`--unrouted-cidrs takes ranges such as 10.96.0.0/16, not '${text}'`);
  return cidr;
}
