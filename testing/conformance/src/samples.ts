// Sample manifests for the conformance checks.

import { validObject } from '@kubelab/e2e/samples';
import { propertiesOf } from '@kubelab/world/helpers';
import type { Manifest } from './api-object.js';
import type { Lab } from './lab.js';
import { resourceOf } from './resources.js';
import { type Sample, testStatus } from './verbs.js';

export const busybox = 'busybox:1.36';

/** A container that idles until it is terminated. */
export const idleContainer = {
  name: 'main',
  image: busybox,
  command: ['sleep', '3600'],
};

/** Returns a pod template with the label `app`. */
export function podTemplate(app: string, spec: object = {}): object {
  return {
    metadata: { labels: { app } },
    spec: { terminationGracePeriodSeconds: 0, containers: [idleContainer], ...spec },
  };
}

/** The spec of a Deployment, ReplicaSet, StatefulSet or DaemonSet. */
export function makeWorkload(app: string, spec: object = {}, podSpec: object = {}): Manifest {
  return { spec: { selector: { matchLabels: { app } }, template: podTemplate(app, podSpec), ...spec } };
}

const deploymentRules = [
  { apiGroups: ['apps'], apiVersions: ['v1'], operations: ['CREATE'], resources: ['deployments'] },
];
const csi = { driver: 'lab.example.com', volumeHandle: 'lab' };

/**
 * Manifests for the kinds that cannot use the shared samples in testing/e2e/src/samples. The shared Service,
 * Node and PV would occupy addresses or a host folder on a cluster with nodes. The remaining kinds have no
 * shared sample, because Kubernetes 1.34 does not serve them.
 */
const customManifests: Readonly<Record<string, Sample['makeManifest']>> = {
  services: () => ({ spec: { ports: [{ port: 80 }], selector: { app: 'none' } } }),
  nodes: () => ({ spec: { unschedulable: true, taints: [{ key: 'no-kubelet', effect: 'NoSchedule' }] } }),
  persistentvolumes: () => ({
    spec: { capacity: { storage: '1Gi' }, accessModes: ['ReadWriteOnce'], storageClassName: 'lab-none', csi },
  }),
  mutatingadmissionpolicies: () => ({
    spec: {
      matchConstraints: { resourceRules: deploymentRules },
      reinvocationPolicy: 'Never',
      mutations: [
        {
          patchType: 'ApplyConfiguration',
          applyConfiguration: { expression: 'Object{metadata: Object.metadata{}}' },
        },
      ],
    },
  }),
  mutatingadmissionpolicybindings: () => ({ spec: { policyName: 'no-such-policy' } }),
  storageversionmigrations: () => ({ spec: { resource: { group: 'example.com', resource: 'labs' } } }),
  devicetaintrules: () => ({
    spec: { taint: { key: 'example.com/lab', effect: 'NoSchedule' }, deviceSelector: { driver: 'lab' } },
  }),
  clustertrustbundles: async (lab) => {
    const caConfigMap = await lab.untilMatches('configmaps', 'kube-root-ca.crt', {});
    return {
      spec: { trustBundle: propertiesOf(caConfigMap.data)['ca.crt'] },
    };
  },
};

/** Describes kinds whose /status subresource ignores changes to labels and annotations. */
const statusOnly = { status: testStatus, statusUpdatesMetadata: false };

/** The changes that the checks send, by plural. */
const changesByPlural: Readonly<Record<string, Omit<Sample, 'plural' | 'makeManifest'>>> = {
  flowschemas: { change: { spec: { matchingPrecedence: 9_001 } }, ...statusOnly },
  prioritylevelconfigurations: {
    change: { spec: { limited: { nominalConcurrencyShares: 3 } } },
    ...statusOnly,
  },
  validatingadmissionpolicies: statusOnly,
  validatingadmissionpolicybindings: { change: { spec: { validationActions: ['Warn'] } } },
  configmaps: { change: { data: { a: 'new' } } },
  secrets: { change: { data: { a: 'bmV3' } } },
  serviceaccounts: { change: { automountServiceAccountToken: false } },
  leases: { change: { spec: { holderIdentity: 'b' } } },
  endpoints: {
    change: { subsets: [{ addresses: [{ ip: '10.9.8.6' }], ports: [{ name: 'http', port: 81 }] }] },
  },
  ingresses: { status: { loadBalancer: { ingress: [{ ip: '169.1.1.1' }] } } },
  ipaddresses: { names: ['255.255.255.255', 'fe80::42:1dff:fe84:f9e2'] },
  csistoragecapacities: { change: { capacity: '2Gi' } },
  replicasets: { status: testStatus },
  deployments: { status: testStatus },
  statefulsets: { status: testStatus },
  daemonsets: { status: testStatus },
  poddisruptionbudgets: { change: { spec: { minAvailable: '50%' } } },
  cronjobs: { status: { lastScheduleTime: '2026-01-02T03:04:05Z' } },
};

/**
 * Returns a resource's test manifest, and the patch and status that the checks in verbs.ts send. `Lab` is a
 * check's API client, and its `id` is the check's namespace.
 */
export function sampleFor(plural: string): Sample {
  const { apiVersion, kind } = resourceOf(plural);
  const makeSharedManifest = ({ id }: Lab) => ({
    ...validObject(`${apiVersion} ${kind}`, id),
    immutable: undefined,
  });
  return { plural, makeManifest: customManifests[plural] ?? makeSharedManifest, ...changesByPlural[plural] };
}
