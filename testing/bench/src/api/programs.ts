import { dirname, join } from 'node:path';
import { allocatorOverrides, allocatorSettings, memoryFlags } from '@kubelab/supervisor/processes';
import { flagArgs } from '../flags.js';

export const etcdPort = 19_510;
/** With kubelab, the port of the apiserver's internal wire protocol. With Kubernetes, etcd's peer port. */
const internalPort = 19_511;
export const httpsPort = 19_512;
const controllerPorts = { 'controller-manager': 19_513, scheduler: 19_514 };
export const webhookPort = 19_515;
/** Benchmark nodes have no kubelets. A long grace period prevents them from being marked NotReady. */
const nodeGraceMs = 3_600_000;

export const controllerKinds = ['controller-manager', 'scheduler'] as const;
type ControllerKind = (typeof controllerKinds)[number];

export interface Program {
  readonly command: string;
  readonly args: readonly string[];
  readonly env: NodeJS.ProcessEnv;
}

/**
 * The command lines of the control plane under test. Certificates and keys are read from `<directory>/pki`.
 */
export interface Programs extends Readonly<Record<ControllerKind, Program>> {
  readonly etcd: Program;
  readonly apiserver: Program;
}

const loopbackAddress = (port: number) => `127.0.0.1:${port}`;

/**
 * Returns the command lines of kubelab's servers, with the settings of `kubelab up`. `main` is the
 * apiserver's program.
 */
export function kubelabPrograms(options: {
  readonly root: string;
  readonly directory: string;
  readonly main: string;
  readonly args?: readonly string[];
}): Programs {
  const { root, directory, main, args = [] } = options;
  const pkiPath = (file: string) => join(directory, 'pki', file);
  const buildComponent = (
    kind: 'etcd-raft' | 'apiserver' | ControllerKind,
    entryFile: string,
    flags: readonly string[],
  ): Program => ({
    command: process.execPath,
    args: [
      '--use-openssl-ca',
      ...memoryFlags(kind),
      ...(process.env.KUBELAB_BENCH_NODE_FLAGS ?? '').split(' ').filter(Boolean),
      entryFile,
      ...flagArgs({
        '--name': `${kind}-0`,
        '--ca-file': pkiPath('ca.crt'),
        '--cert-file': pkiPath(`${kind}-0.crt`),
        '--key-file': pkiPath(`${kind}-0.key`),
      }),
      ...flags,
    ],
    env: { ...allocatorSettings, ...allocatorOverrides(kind), ...process.env },
  });
  const buildController = (kind: ControllerKind, extraFlags: Record<string, string> = {}) => {
    const flags = {
      '--listen': loopbackAddress(controllerPorts[kind]),
      '--apiserver': loopbackAddress(internalPort),
      ...extraFlags,
    };
    return buildComponent(kind, join(root, `dist/${kind}.mjs`), flagArgs(flags));
  };
  return {
    'controller-manager': buildController('controller-manager', {
      '--node-monitor-grace-period-ms': String(nodeGraceMs),
    }),
    scheduler: buildController('scheduler'),
    etcd: buildComponent(
      'etcd-raft',
      join(root, 'dist/etcd-raft.mjs'),
      flagArgs({
        '--listen': loopbackAddress(etcdPort),
        '--data-dir': join(directory, 'store'),
        '--initial-cluster': `etcd-raft-0=${loopbackAddress(etcdPort)}`,
      }),
    ),
    apiserver: buildComponent('apiserver', main, [
      ...flagArgs({
        '--listen': loopbackAddress(internalPort),
        '--secure-listen': loopbackAddress(httpsPort),
        '--etcd-servers': loopbackAddress(etcdPort),
        '--advertise-address': loopbackAddress(httpsPort),
      }),
      ...args,
    ]),
  };
}

/**
 * Returns the command lines of upstream Kubernetes and the installed etcd. As with kubeadm, the apiserver
 * uses TLS to etcd, the authorizers Node and RBAC, and NodeRestriction. The scheduler and the
 * controller-manager come from the apiserver's folder, and get rate limits that they never reach.
 */
export function kubernetesPrograms(options: {
  readonly directory: string;
  readonly kubeApiserver: string;
}): Programs {
  const pkiPath = (file: string) => join(options.directory, 'pki', file);
  const clientUrl = `https://${loopbackAddress(etcdPort)}`;
  const peerUrl = `http://${loopbackAddress(internalPort)}`;
  const etcdArgs = [
    ...flagArgs({
      '--data-dir': join(options.directory, 'store'),
      '--initial-cluster': `default=${peerUrl}`,
      '--listen-client-urls': clientUrl,
      '--advertise-client-urls': clientUrl,
      '--listen-peer-urls': peerUrl,
      '--initial-advertise-peer-urls': peerUrl,
      '--cert-file': pkiPath('etcd-raft-0.crt'),
      '--key-file': pkiPath('etcd-raft-0.key'),
      '--trusted-ca-file': pkiPath('ca.crt'),
    }),
    '--client-cert-auth',
  ];
  const [certificate, key] = [pkiPath('apiserver-0.crt'), pkiPath('apiserver-0.key')];
  const apiserverArgs = flagArgs({
    '--bind-address': '127.0.0.1',
    '--secure-port': String(httpsPort),
    // The endpoint reconciler is off, because the Service `kubernetes` must not have a loopback endpoint.
    '--advertise-address': '127.0.0.1',
    '--endpoint-reconciler-type': 'none',
    '--tls-cert-file': certificate,
    '--tls-private-key-file': key,
    '--client-ca-file': pkiPath('ca.crt'),
    '--etcd-servers': clientUrl,
    '--etcd-cafile': pkiPath('ca.crt'),
    '--etcd-certfile': certificate,
    '--etcd-keyfile': key,
    '--service-account-key-file': pkiPath('sa.pub'),
    '--service-account-signing-key-file': pkiPath('sa.key'),
    '--service-account-issuer': 'https://kubernetes.default.svc.cluster.local',
    '--service-cluster-ip-range': '10.96.0.0/16',
    '--authorization-mode': 'Node,RBAC',
    '--enable-admission-plugins': 'NodeRestriction',
  });
  const buildController = (kind: ControllerKind, extraFlags: readonly string[] = []): Program => ({
    command: join(dirname(options.kubeApiserver), `kube-${kind}`),
    args: [
      `--kubeconfig=${pkiPath(`${kind}.conf`)}`,
      '--secure-port=0',
      '--kube-api-qps=10000',
      '--kube-api-burst=10000',
      ...extraFlags,
    ],
    env: process.env,
  });
  return {
    'controller-manager': buildController('controller-manager', [
      '--use-service-account-credentials',
      `--service-account-private-key-file=${pkiPath('sa.key')}`,
      `--node-monitor-grace-period=${nodeGraceMs}ms`,
      `--flex-volume-plugin-dir=${join(options.directory, 'volume-plugins')}`,
    ]),
    scheduler: buildController('scheduler'),
    etcd: { command: 'etcd', args: etcdArgs, env: process.env },
    apiserver: { command: options.kubeApiserver, args: apiserverArgs, env: process.env },
  };
}
