import { clientFlags, programConfigOf, runComponent } from '@kubelab/component';
import { readSigner } from './controllers/auth/certificates.js';
import { readTokenKey } from './controllers/auth/service-account-tokens.js';
import { nodeMonitorGraceMsDefault } from './controllers/nodes/node-heartbeats.js';
import { terminatedPodsMaxDefault } from './controllers/nodes/terminated-pods.js';
import { startControllerManager } from './start.js';

/** The flags for key files, which have the same names in kube-controller-manager. */
const keyFlags = [
  'cluster-signing-cert-file',
  'cluster-signing-key-file',
  'service-account-private-key-file',
] as const;

void runComponent({
  component: 'controller-manager',
  about: 'Runs the controllers for workloads, endpoints, nodes, namespaces, garbage collection and more.',
  example: '--apiserver 127.0.0.1:6454,127.0.0.1:6455',
  flags: {
    apiserver: { kind: 'addresses', isReloadable: true, description: "the apiservers' wire addresses" },
    controllers: {
      kind: 'list',
      description: 'controllers to run: * for all, -NAME to disable one',
      default: '*',
    },
    'local-volume-dir': {
      kind: 'path',
      description: 'absolute path of the directory on nodes for volumes of the kubelab.dev/local provisioner',
      default: '/tmp/kubelab-volumes',
    },
    'node-monitor-grace-period-ms': {
      kind: 'int',
      description:
        'time without a heartbeat after which a node is unreachable; at least two lease renewals (20 s)',
      default: String(nodeMonitorGraceMsDefault),
    },
    'node-restart-grace-period-ms': {
      kind: 'int',
      description:
        'how long a kubelet that exited has to come back; 0 means 5 s, or the monitor grace period if that is set',
      default: '0',
    },
    'terminated-pod-gc-threshold': {
      kind: 'int',
      description:
        'number of terminated pods to keep; evicted and old ones are deleted first; 0 means no limit',
      default: String(terminatedPodsMaxDefault),
    },
    'cluster-signing-cert-file': {
      kind: 'path',
      description: 'CA that signs certificate requests (default: none are signed)',
      default: '',
    },
    'cluster-signing-key-file': { kind: 'path', description: "that CA's key", default: '' },
    'service-account-private-key-file': {
      kind: 'path',
      description: 'key that signs tokens in Secrets (default: none are created)',
      default: '',
    },
    ...clientFlags,
  },
  kubernetesTimingArgs: ['--node-monitor-grace-period-ms=50000'],
  start: async (world, config, flags) => {
    const commonConfig = {
      ...config,
      apiservers: flags.apiserver,
      controllers: flags.controllers,
      localVolumeDir: flags['local-volume-dir'],
      nodeMonitorGraceMs: flags['node-monitor-grace-period-ms'],
      nodeRestartGraceMs: flags['node-restart-grace-period-ms'] || undefined,
      terminatedPodsMax: flags['terminated-pod-gc-threshold'],
    };
    // If the user has configured an external controller-manager binary, run that instead of the built-in
    // controllers.
    const program = programConfigOf(flags);
    if (program !== undefined) {
      const { startExternalControllerManager } = await import('./program.js');
      const keyFiles = Object.fromEntries(keyFlags.map((flag) => [flag, flags[flag]]));
      return startExternalControllerManager(world, commonConfig, { program, keyFiles });
    }
    return startControllerManager(world, {
      ...commonConfig,
      kubeconfig: flags.kubeconfig || undefined,
      signer: await readSigner(world, {
        certFile: flags['cluster-signing-cert-file'],
        keyFile: flags['cluster-signing-key-file'],
      }),
      tokenKey: await readTokenKey(world, flags['service-account-private-key-file']),
    });
  },
});
