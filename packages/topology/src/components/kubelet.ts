import { addressList, defineComponent } from '../define-component.js';
import { formatExtraMounts } from '../extra-mounts.js';
import { groups } from '../groups.js';

/**
 * Reports whether NodeRestriction lets a kubelet set a label. The supervisor sets the restricted labels
 * instead.
 */
function kubeletMaySetLabel(label: string): boolean {
  const isReserved = /^([^/]*\.)?(kubernetes|k8s)\.io\//.test(label);
  return !isReserved || /^topology\.kubernetes\.io\/(zone|region)$/.test(label);
}

function formatNodeLabels(labels: Readonly<Record<string, string>> = {}): string | undefined {
  const allowedLabels = Object.entries(labels).filter(([key]) => kubeletMaySetLabel(key));
  return allowedLabels.map(([key, value]) => `${key}=${value}`).join(',') || undefined;
}

/**
 * Describes how the kubelet component runs as a process or a container, and how the dashboard shows it
 * (`appearance`). The `wire` port serves kubelab's RPC protocol between components. A container with the
 * address 'machine' shares a node's network. ../contract.ts documents all fields.
 */
export const kubelet = defineComponent({
  kind: 'kubelet',
  about: 'The kubelet of a node: it runs the pods that are bound to the node, and reports their state.',
  main: 'services/kubelet/dist/src/main.js',
  instanceCount: (topology) => topology.nodes,
  perNode: true,
  instancePrefix: 'node',
  calledKinds: ['apiserver'],
  identity: { user: (name) => `system:node:${name}`, groups: [groups.nodes] },
  ports: { wire: { hostPortOffset: 100, hostPortStep: 2, containerPort: 10_250 } },
  flags: ({ topology, name, index, instanceSettings, network, settings, dataDirectory, peers }) => ({
    apiserver: addressList(peers('apiserver')),
    'node-name': name,
    'node-ip': network.nodeIp(index),
    'node-cpu': instanceSettings.cpu,
    'node-memory': instanceSettings.memory,
    'node-labels': formatNodeLabels(instanceSettings.labels),
    'register-with-taints': instanceSettings.taints?.join(','),
    network: network.mode,
    'pod-cidr': network.podCidr(index),
    'cluster-cidr': settings.clusterCidr,
    runtime: settings.runtime,
    'service-cidr': settings.localServiceCidr,
    'image-store': settings.imageStore,
    'registry-config-dirs': settings.registryConfig,
    'registry-config-name': settings.registryConfigName,
    'egress-socket': settings.egressSocket,
    'cgroup-root': settings.cgroupRoot,
    'oci-runtime': settings.ociRuntime,
    'cluster-dns-endpoints': settings.dnsEndpoints,
    'cluster-dns': network.dnsService,
    'container-runtime-endpoint': settings.containerRuntimeEndpoint,
    'data-dir': dataDirectory,
    'extra-mounts': formatExtraMounts(instanceSettings, { settings, topology }),
    'image-dir': 'images',
    timings: settings.timings,
    strict: settings.strict,
    'kubernetes-version': topology.kubernetesVersion,
    'disk-dir': settings.diskDirectory,
    'local-volume-dir': settings.volumeDirectory,
    // A manifest in this folder becomes a static pod of the node.
    'pod-manifest-path': `${dataDirectory}/manifests`,
  }),
  // The resource usage of pods, as each kubelet measures it.
  metrics: { 'kubelet-resource': '/metrics/resource', 'kubelet-cadvisor': '/metrics/cadvisor' },
  // The kubelet calls image registries.
  process: { semiSpaceMiB: 2, needsPublicCas: true },
  container: {
    ipLastByte: 'machine',
    hasDataVolume: true,
    // The kubelet sets addresses and routes, and manages files and processes of all users. Pods listen on low
    // ports.
    capabilities: [
      'NET_ADMIN',
      'CHOWN',
      'DAC_OVERRIDE',
      'FOWNER',
      'FSETID',
      'KILL',
      'SETGID',
      'SETUID',
      'NET_BIND_SERVICE',
    ],
  },
  appearance: { zone: 'machine', task: 'runs pods', colour: 'blue' },
});
