// The kubelet's entry point: validates the command-line flags and starts the kubelet.

import { resolve } from 'node:path';
import { FlagError, runComponent } from '@kubelab/component';
import { proxySettings, registryFolders } from '@kubelab/registry';
import { ociRuntimeNames, parseExtraMounts, runtimeNames } from '@kubelab/topology';
import { messageOf } from '@kubelab/world/helpers';
import { closeInheritedDescriptors } from './machine/inherited-descriptors.adapter.js';
import { parseThresholds } from './node/eviction.js';
import { imageGcDefaults } from './node/image-gc.js';
import { nodeFlags, readNodeFlags } from './node/node-flags.js';
import { parseSocketPath } from './runtime/remote/node.js';
import { evictionHardDefault, startKubelet } from './start.js';

function readThresholds(text: string) {
  try {
    return parseThresholds(text);
  } catch (error) {
    throw new FlagError(`--eviction-hard: ${messageOf(error)}`);
  }
}

function readExtraMounts(text: string) {
  try {
    return parseExtraMounts(JSON.parse(text));
  } catch (error) {
    throw new FlagError(`--extra-mounts: ${messageOf(error)}`);
  }
}

function readImageGc(highPercent: number, lowPercent: number) {
  if (lowPercent < 0 || highPercent > 100 || lowPercent >= highPercent)
    throw new FlagError(
      '--image-gc-low-threshold must be less than --image-gc-high-threshold, both from 0 to 100',
    );
  return { highPercent, lowPercent };
}

function readOciRuntime(text: string) {
  const name = ociRuntimeNames.find((known) => known === text);
  if (name === undefined && text !== '')
    throw new FlagError(`--oci-runtime must be one of ${ociRuntimeNames.join(', ')}, not '${text}'`);
  return name;
}

/** Validates --node-ip and --pod-cidr. For dual-stack, each flag lists IPv4 first and IPv6 second. */
function readAddressFlags(
  [nodeIp = '', nodeIpv6]: readonly string[],
  [podCidr = '', ipv6Cidr]: readonly string[],
  runtime: string,
) {
  if (nodeIp.includes(':') || podCidr.includes(':') || (nodeIpv6 === undefined) !== (ipv6Cidr === undefined))
    throw new FlagError(
      '--node-ip and --pod-cidr must have the same IP families: IPv4, or IPv4 and then IPv6',
    );
  if (nodeIpv6 === undefined || ipv6Cidr === undefined) return { nodeIp, podCidr };
  if (runtime !== 'namespace') throw new FlagError('two IP families need --runtime namespace');
  return { nodeIp, podCidr, ipv6: { nodeIp: nodeIpv6, podCidr: ipv6Cidr } };
}

closeInheritedDescriptors();
// Set a fixed umask: folders of images and volumes must have the same modes on every machine. Private files
// have explicit modes.
process.umask(0o022);

void runComponent({
  component: 'kubelet',
  about: 'Runs the pods of one node.',
  example:
    '--apiserver 127.0.0.1:6454 --node-name node-1 --node-ip 127.32.0.1 --pod-cidr 127.64.1.0/24 --data-dir .kubelab/node-1',
  flags: {
    apiserver: { kind: 'addresses', isReloadable: true, description: "the apiservers' wire addresses" },
    'node-name': { kind: 'string', description: 'name of the Node to register' },
    ...nodeFlags,
    'node-ip': { kind: 'list', description: "the node's InternalIP, or one of each IP family" },
    'pod-cidr': {
      kind: 'cidrs',
      description: "address range of the node's pods, or one of each IP family: 10.64.1.0/24,fd00:1::/64",
    },
    'cluster-cidr': {
      kind: 'string',
      description:
        'pod CIDR of the whole cluster, if some nodes are on other machines; traffic to other networks is masqueraded',
      default: '',
    },
    network: { kind: 'string', description: 'loopback or interface', default: 'loopback' },
    runtime: {
      kind: 'string',
      description: 'namespace, process or restricted (docs/tasks/runtimes.md)',
      default: 'restricted',
    },
    'oci-runtime': {
      kind: 'string',
      description: 'crun, runc or built-in, with --runtime namespace; default: the first that is installed',
      default: '',
    },
    'container-runtime-endpoint': {
      kind: 'string',
      description: 'run pods with containerd or CRI-O, for example unix:///run/containerd/containerd.sock',
      default: '',
    },
    'service-cidr': {
      kind: 'string',
      description: 'Service CIDR, with --runtime namespace --network loopback',
      default: '',
    },
    'cluster-dns': { kind: 'list', description: "addresses of the cluster's DNS servers", default: '' },
    'cluster-domain': {
      kind: 'string',
      description: 'cluster DNS domain',
      default: 'cluster.local',
    },
    'cluster-dns-endpoints': {
      kind: 'list',
      isReloadable: true,
      description: 'HOST:PORT,... of these servers, for pods that cannot reach port 53 (runtime process)',
      default: '',
    },
    'resolv-conf': {
      kind: 'path',
      description: "file that pods' resolv.conf is based on",
      default: '/etc/resolv.conf',
    },
    'data-dir': { kind: 'path', description: 'directory for pods, their logs and volumes' },
    'local-volume-dir': {
      kind: 'path',
      description: "the controller-manager's directory of the same name; volumes follow it if it is moved",
      default: '',
    },
    'disk-dir': {
      kind: 'path',
      description: "the cloud-controller-manager's directory of the same name (docs/tasks/volumes.md)",
      default: '',
    },
    'extra-mounts': {
      kind: 'string',
      description:
        'folders that hostPath volumes can reach: a JSON list of {hostPath, containerPath, readOnly}',
      default: '[]',
    },
    'image-dir': { kind: 'path', description: 'directory with images', default: 'images' },
    'image-store': {
      kind: 'path',
      description:
        'directory for pulled images, which nodes on one machine can share; default: under --data-dir',
      default: '',
    },
    'registry-config-dirs': {
      kind: 'list',
      description:
        'directories with containerd hosts.toml files, in addition to ~/.config/kubelab/certs.d and /etc/containerd/certs.d',
      default: '',
    },
    'registry-config-name': {
      kind: 'string',
      description: 'in a container: the host path of the first of these directories, for use in messages',
      default: '',
    },
    'egress-socket': {
      kind: 'path',
      description: 'Unix socket that speaks HTTP CONNECT, through which registries are reached',
      default: '',
    },
    'cgroup-root': {
      kind: 'string',
      description: "parent cgroup for pods, such as /kubelab; default: the machine's",
      default: '',
    },
    'image-gc-high-threshold': {
      kind: 'int',
      description: 'disk usage, in percent, above which unused images are removed',
      default: String(imageGcDefaults.highPercent),
    },
    'image-gc-low-threshold': {
      kind: 'int',
      description: 'disk usage, in percent, at which image removal stops',
      default: String(imageGcDefaults.lowPercent),
    },
    'eviction-hard': {
      kind: 'string',
      description: 'eviction thresholds; empty disables eviction',
      default: evictionHardDefault,
    },
    'pod-manifest-path': { kind: 'path', description: 'directory with static pod manifests', default: '' },
    'shutdown-grace-period-ms': {
      kind: 'int',
      description:
        'time in ms that pods have to terminate when the kubelet gets SIGTERM; with 0, pods keep running',
      default: '0',
    },
    'shutdown-grace-period-critical-pods-ms': {
      kind: 'int',
      description: 'the part of that time that is reserved for critical pods',
      default: '0',
    },
    'container-restart-backoff-ms': {
      kind: 'int',
      description: 'initial back-off before a container is restarted; it doubles up to 300 s',
      default: '10000',
    },
  },
  start: (world, config, flags) => {
    const { network } = flags;
    if (network !== 'loopback' && network !== 'interface')
      throw new FlagError(`--network must be loopback or interface, not '${network}'`);
    const runtime = runtimeNames.find((name) => name === flags.runtime);
    if (runtime === undefined)
      throw new FlagError(`--runtime must be one of ${runtimeNames.join(', ')}, not '${flags.runtime}'`);
    const endpoint = flags['container-runtime-endpoint'];
    const runtimeSocket = endpoint === '' ? undefined : parseSocketPath(endpoint);
    if (endpoint !== '' && runtimeSocket === undefined)
      throw new FlagError(`--container-runtime-endpoint: '${endpoint}' is not unix:///PATH`);
    const shutdown = {
      shutdownGracePeriodMs: flags['shutdown-grace-period-ms'],
      shutdownGracePeriodCriticalPodsMs: flags['shutdown-grace-period-critical-pods-ms'],
    };
    if (shutdown.shutdownGracePeriodCriticalPodsMs > shutdown.shutdownGracePeriodMs)
      throw new FlagError(
        '--shutdown-grace-period-critical-pods-ms cannot exceed --shutdown-grace-period-ms',
      );
    return startKubelet(world, {
      ...config,
      shutdown,
      apiservers: flags.apiserver,
      nodeName: flags['node-name'],
      nodeOverrides: readNodeFlags(flags),
      ...readAddressFlags(flags['node-ip'], flags['pod-cidr'].split(','), runtimeSocket ?? runtime),
      network,
      runtime,
      ociRuntime: readOciRuntime(flags['oci-runtime']),
      runtimeSocket,
      serviceCidr: flags['service-cidr'],
      clusterCidr: flags['cluster-cidr'] || undefined,
      clusterDns: {
        servers: flags['cluster-dns'],
        endpoints: flags['cluster-dns-endpoints'],
        domain: flags['cluster-domain'],
      },
      resolvConf: flags['resolv-conf'],
      dataDirectory: resolve(flags['data-dir']),
      localVolumeDirectory: flags['local-volume-dir'] === '' ? undefined : resolve(flags['local-volume-dir']),
      diskDirectory: flags['disk-dir'] === '' ? undefined : resolve(flags['disk-dir']),
      extraMounts: readExtraMounts(flags['extra-mounts']),
      imageDirectory: resolve(flags['image-dir']),
      imageStore: flags['image-store'] === '' ? undefined : resolve(flags['image-store']),
      registries: {
        hostsFolders: registryFolders(process.env, flags['registry-config-dirs']),
        warn: (text) => config.telemetry.log.warn({}, text),
        displayPath: flags['registry-config-name'] || undefined,
        proxies: proxySettings(process.env),
        egressSocket: flags['egress-socket'] === '' ? undefined : resolve(flags['egress-socket']),
      },
      cgroupRoot: flags['cgroup-root'] === '' ? undefined : flags['cgroup-root'],
      imageGc: readImageGc(flags['image-gc-high-threshold'], flags['image-gc-low-threshold']),
      podManifestPath: flags['pod-manifest-path'] === '' ? undefined : resolve(flags['pod-manifest-path']),
      evictionHard: readThresholds(flags['eviction-hard']),
      containerRestartBackoffMs: flags['container-restart-backoff-ms'],
    });
  },
});
