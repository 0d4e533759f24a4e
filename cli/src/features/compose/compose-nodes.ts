// Generates the node-related parts of docker-compose.yml. Each node has a machine-N container, whose network
// namespace the node's components share.

import {
  containerRanges,
  machineIp,
  machineName,
  networkPrefixExpression,
} from '@kubelab/supervisor/cluster';
import type { Instance, Settings } from '@kubelab/topology';
import type { ComposeService } from './yaml-text.js';

/**
 * The mount point of the shared `nodes` volume. Its files record which machine containers are running, and
 * which pod runtime the cluster uses.
 */
export const nodesFolder = '/nodes';
export const nodesVolume = `nodes:${nodesFolder}`;
export const runtimeFileName = 'runtime';

const scriptsFolder = 'deploy/compose';
export const imageStore = '/images';
export const imagesVolume = `images:${imageStore}`;
/** Tells the CLI where its container has mounted the `images` volume. */
export const imageStoreVariable = 'KUBELAB_NODE_IMAGES';
const registryConfig = '/certs.d';
const hostRegistryConfig = `\${KUBELAB_DATA:-./.kubelab}/certs.d`;
const kindsWithDisks = ['kubelet', 'cloud-controller-manager'];
const proxyVariables = ['HTTPS_PROXY', 'HTTP_PROXY', 'NO_PROXY'];
/** Expands to the pod runtime that the user has chosen, or to an empty string. */
export const runtimeExpression = `\${KUBELAB_RUNTIME:-}`;

/**
 * The `security_opt` of a service that mounts host files. It disables SELinux labeling, which would block
 * access to them. The mount option `z` would change the labels of the user's files permanently.
 */
export const hostMountSecurityOptions = [
  `no-new-privileges:\${KUBELAB_NO_NEW_PRIVILEGES:-true}`,
  'label=disable',
];

const lockPathOf = (nodeNumber: number) => `${nodesFolder}/${machineName(nodeNumber)}`;

/**
 * Returns the entry point that starts a component only after the supervisor allows it to join the cluster.
 */
export const joinGateEntrypoint = (name: string): string[] => [`${scriptsFolder}/admit.sh`, name, './start'];

/** The settings of kubelets. They get their runtime from deploy/compose/kubelet.sh. */
export const nodeSettings = {
  ociRuntime: `\${KUBELAB_OCI_RUNTIME:-}`,
  clusterCidr: containerRanges.clusterCidr,
  diskDirectory: '/disks',
  imageStore,
  registryConfig,
  registryConfigName: hostRegistryConfig,
} satisfies Partial<Settings>;

/**
 * Returns a node's machine-N service. `networkFields` contains the Compose fields for its IP address and
 * published ports.
 */
export function machineService(nodeNumber: number, networkFields: ComposeService['fields']): ComposeService {
  return {
    name: machineName(nodeNumber),
    comment: [
      `Holds the network namespace of node ${nodeNumber}. Killing or starting this container kills or starts the whole node.`,
      `Pausing it has no effect. To pause the node: docker compose pause node-${nodeNumber} kube-proxy-${nodeNumber}`,
    ],
    fields: {
      '<<': '*component',
      entrypoint: [
        `${scriptsFolder}/machine.sh`,
        lockPathOf(nodeNumber),
        machineIp(networkPrefixExpression, nodeNumber),
      ],
      stop_grace_period: '0s',
      // A change of the runtime makes Compose recreate the machine, which clears the addresses of old pods.
      environment: { KUBELAB_RUNTIME: runtimeExpression },
      volumes: [nodesVolume],
      // The TTL and the ICMP limit keep a starting machine's packets in the cluster (deploy/close-ranges.sh).
      sysctls: {
        'net.ipv4.ip_forward': '1',
        'net.ipv4.ip_default_ttl': '1',
        'net.ipv4.icmp_ratemask': '2048',
        'net.ipv4.icmp_ratelimit': '86400000',
      },
      // Defines host.docker.internal on Linux. Docker Desktop provides it anyway.
      extra_hosts: ['host.docker.internal:host-gateway'],
      ...networkFields,
    },
  };
}

/**
 * Returns the fields of a component that shares the network of a node. `volumes` lists the component's
 * existing mounts.
 */
export function fieldsOnMachine(
  nodeNumber: number,
  { name, description }: Instance,
  volumes: readonly unknown[],
) {
  const machineWrapper = [`${scriptsFolder}/on-machine.sh`, lockPathOf(nodeNumber)];
  const commonFields = {
    entrypoint: [...machineWrapper, ...joinGateEntrypoint(name)],
    volumes: [...volumes, ...(kindsWithDisks.includes(description.kind) ? ['disks:/disks'] : [])],
    // Compose derives a dependency with `restart: true` from this, so `docker compose restart` waits for the
    // machine. An entry in `depends_on` would replace that dependency, and Compose 1.29 rejects `restart`
    // there.
    network_mode: `service:${machineName(nodeNumber)}`,
    // A change of these variables recreates the machine. The label makes Compose 1.29 recreate this container
    // too. Otherwise it would refer to the old machine's network and could never start again.
    labels: { 'kubelab.machine': `${runtimeExpression},\${KUBELAB_PORT_PREFIX:-}` },
  };
  if (description.kind !== 'kubelet') return commonFields;
  // The variables get a prefix, which kubelet.sh removes. An empty HTTPS_PROXY here would override the proxy
  // in ~/.docker/config.json.
  const proxyNames = proxyVariables.flatMap((variable) => [variable, variable.toLowerCase()]);
  const proxyEntries = proxyNames.map((variable) => [`SHELL_${variable}`, `\${${variable}:-}`]);
  return {
    ...commonFields,
    entrypoint: [
      ...machineWrapper,
      `${scriptsFolder}/kubelet.sh`,
      `${nodesFolder}/${runtimeFileName}`,
      ...joinGateEntrypoint(name),
    ],
    volumes: [...commonFields.volumes, imagesVolume, `${hostRegistryConfig}:${registryConfig}:ro`],
    environment: {
      '<<': '*environment',
      KUBELAB_RUNTIME: runtimeExpression,
      ...Object.fromEntries(proxyEntries),
    },
    extends: { file: `${scriptsFolder}/rights.yml`, service: `\${KUBELAB_RUNTIME:-namespace}` },
    // Clears the default options of all components, so that those in rights.yml apply.
    security_opt: [],
  };
}
