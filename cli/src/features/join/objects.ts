import {
  joinConfigMap,
  type KubeObject,
  type PolicyRule,
  releaseOf,
  timestamp,
  type Versioned,
} from '@kubelab/api';
import { readableYaml } from '@kubelab/api/readable-yaml';
import { groups } from '@kubelab/topology';
import type { JoinNetwork } from './join-network.js';

/*
 * The objects that `kubeadm init` leaves for `kubeadm join`, under the same names
 * (https://kubernetes.io/docs/reference/setup-tools/kubeadm/implementation-details/).
 */

const rbacGroup = 'rbac.authorization.k8s.io';
const bootstrapGroup = 'system:bootstrappers:kubeadm:default-node-token';
const csrRolePrefix = 'system:certificates.k8s.io:certificatesigningrequests';

export interface BootstrapToken {
  readonly id: string;
  readonly secret: string;
  readonly expiresAtMs: number;
}

export const clusterInfo = { namespace: 'kube-public', name: 'cluster-info' } as const;

export function buildTokenSecret({ id, secret, expiresAtMs }: BootstrapToken): KubeObject {
  return {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { namespace: 'kube-system', name: `bootstrap-token-${id}` },
    type: 'bootstrap.kubernetes.io/token',
    stringData: {
      description: 'made by kubelab join-command',
      'token-id': id,
      'token-secret': secret,
      expiration: timestamp(expiresAtMs),
      'usage-bootstrap-authentication': 'true',
      'usage-bootstrap-signing': 'true',
      'auth-extra-groups': bootstrapGroup,
    },
  };
}

/**
 * The objects that are derived from the cluster's addresses. Every `kubelab join-command` overwrites them.
 */
export function derivedObjects(network: JoinNetwork, caPem: string, versionOptions: Versioned): KubeObject[] {
  const cluster = {
    server: `https://${network.endpoint}`,
    'certificate-authority-data': Buffer.from(caPem).toString('base64'),
  };
  const kubeconfig = { apiVersion: 'v1', kind: 'Config', clusters: [{ name: '', cluster }] };
  const configuration = {
    apiVersion: 'kubeadm.k8s.io/v1beta4',
    kind: 'ClusterConfiguration',
    clusterName: 'kubelab',
    kubernetesVersion: releaseOf(versionOptions),
    controlPlaneEndpoint: network.endpoint,
    networking: {
      dnsDomain: 'cluster.local',
      podSubnet: network.podRange,
      serviceSubnet: network.serviceCidr,
    },
  };
  return [
    buildConfigMap(clusterInfo, { kubeconfig: readableYaml(kubeconfig) }),
    buildConfigMap(inKubeSystem('kubeadm-config'), { ClusterConfiguration: readableYaml(configuration) }),
    ...rbacObjects(),
  ];
}

/** The ConfigMaps that users may edit. They are created once and never overwritten. */
export function editableObjects(network: JoinNetwork): KubeObject[] {
  const kubeletConfig = {
    apiVersion: 'kubelet.config.k8s.io/v1beta1',
    kind: 'KubeletConfiguration',
    authentication: {
      anonymous: { enabled: false },
      webhook: { enabled: true },
      x509: { clientCAFile: '/etc/kubernetes/pki/ca.crt' },
    },
    authorization: { mode: 'Webhook' },
    cgroupDriver: 'systemd',
    clusterDNS: [network.dnsService],
    clusterDomain: 'cluster.local',
    rotateCertificates: true,
    staticPodPath: '/etc/kubernetes/manifests',
  };
  return [
    buildConfigMap(inKubeSystem('kubelet-config'), { kubelet: readableYaml(kubeletConfig) }),
    buildConfigMap(joinConfigMap, { podRange: network.joinedPodRange }),
  ];
}

function rbacObjects(): KubeObject[] {
  const nodesAndBootstrappers = [groupSubject(groups.nodes), groupSubject(bootstrapGroup)];
  const getNodesRule = { apiGroups: [''], resources: ['nodes'], verbs: ['get'] };
  return [
    ...configMapReadAccess(clusterInfo, 'kubeadm:bootstrap-signer-clusterinfo', [
      rbacSubject('User', 'system:anonymous'),
    ]),
    ...configMapReadAccess(
      inKubeSystem('kubeadm-config'),
      'kubeadm:nodes-kubeadm-config',
      nodesAndBootstrappers,
    ),
    ...configMapReadAccess(inKubeSystem('kubelet-config'), 'kubeadm:kubelet-config', nodesAndBootstrappers),
    {
      apiVersion: `${rbacGroup}/v1`,
      kind: 'ClusterRole',
      metadata: { name: 'kubeadm:get-nodes' },
      rules: [getNodesRule],
    },
    ...[
      ['kubeadm:get-nodes', 'kubeadm:get-nodes', bootstrapGroup],
      ['kubeadm:kubelet-bootstrap', 'system:node-bootstrapper', bootstrapGroup],
      ['kubeadm:node-autoapprove-bootstrap', `${csrRolePrefix}:nodeclient`, bootstrapGroup],
      ['kubeadm:node-autoapprove-certificate-rotation', `${csrRolePrefix}:selfnodeclient`, groups.nodes],
      // Lets apiservers read logs and run commands. Kubelets authorize these calls through the API.
      ['kubelab:kubelet-api', 'system:kubelet-api-admin', groups.apiservers],
      // Lets kube-proxy run with its kubelet's kubeconfig.
      ['kubelab:node-proxier', 'system:node-proxier', groups.nodes],
    ].map(([name = '', role = '', groupName = '']) => ({
      apiVersion: `${rbacGroup}/v1`,
      kind: 'ClusterRoleBinding',
      metadata: { name },
      roleRef: { apiGroup: rbacGroup, kind: 'ClusterRole', name: role },
      subjects: [groupSubject(groupName)],
    })),
  ];
}

interface NamespacedName {
  readonly namespace: string;
  readonly name: string;
}

/** Returns a Role and a RoleBinding that allow the subjects to read one ConfigMap. */
function configMapReadAccess(
  configMapRef: NamespacedName,
  name: string,
  subjects: readonly object[],
): KubeObject[] {
  const commonFields = {
    apiVersion: `${rbacGroup}/v1`,
    metadata: { namespace: configMapRef.namespace, name },
  };
  const rule: PolicyRule = {
    apiGroups: [''],
    resources: ['configmaps'],
    resourceNames: [configMapRef.name],
    verbs: ['get'],
  };
  return [
    { ...commonFields, kind: 'Role', rules: [rule] },
    { ...commonFields, kind: 'RoleBinding', roleRef: { apiGroup: rbacGroup, kind: 'Role', name }, subjects },
  ];
}

function buildConfigMap(metadata: NamespacedName, data: Readonly<Record<string, string>>): KubeObject {
  return { apiVersion: 'v1', kind: 'ConfigMap', metadata, data };
}

const inKubeSystem = (name: string): NamespacedName => ({ namespace: 'kube-system', name });
const rbacSubject = (kind: string, name: string) => ({ apiGroup: rbacGroup, kind, name });
const groupSubject = (name: string) => rbacSubject('Group', name);
