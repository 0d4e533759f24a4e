import { valueAt } from '@kubelab/world/helpers';
import t from 'tap';
import { findResourceByName } from '../src/index.js';
import { decodeWithDefaults } from './support.js';

const containers = [{ name: 'c', image: 'i' }];
const labels = { a: 'b' };
const template = { metadata: { labels }, spec: { containers } };
const selector = { matchLabels: labels };
const webhook = { name: 'h', clientConfig: {}, rules: [{}] };
const podWith = (spec: object, container: object = {}) => ({
  spec: { containers: [{ ...containers[0], ...container }], ...spec },
});
const podWithProbe = (overrides: object = {}) =>
  podWith({}, { livenessProbe: { httpGet: { port: 80 }, ...overrides } });
const podWithVolume = (source: object) => podWith({ volumes: [{ name: 'v', ...source }] });
const jobWith = (spec: object) => ({ spec: { template, ...spec } });
const serviceWith = (spec: object) => ({ spec: { ports: [{ port: 80 }], ...spec } });
const firstContainer = 'spec.containers.0';
const firstVolume = 'spec.volumes.0';

/**
 * Each row has a kind, an object, the path of a field, and its expected default (undefined: none). The
 * defaults are from the API reference ("Defaults to ...") and the documentation of the defaulting functions.
 */
const rows: readonly (readonly [kind: string, body: object, path: string, value: unknown])[] = [
  ['pods', podWith({}), 'spec.restartPolicy', 'Always'],
  ['pods', podWith({ restartPolicy: 'Never' }), 'spec.restartPolicy', 'Never'],
  ['pods', podWith({}), 'spec.dnsPolicy', 'ClusterFirst'],
  ['pods', podWith({}), 'spec.schedulerName', 'default-scheduler'],
  ['pods', podWith({}), 'spec.terminationGracePeriodSeconds', 30],
  ['pods', podWith({ terminationGracePeriodSeconds: 0 }), 'spec.terminationGracePeriodSeconds', 0],
  ['pods', podWith({}), 'spec.securityContext', {}],
  ['pods', podWith({}), 'spec.enableServiceLinks', true],
  ['pods', podWith({ enableServiceLinks: false }), 'spec.enableServiceLinks', false],
  ['pods', podWith({}), `${firstContainer}.imagePullPolicy`, 'Always'],
  ['pods', podWith({}, { image: 'i:latest' }), `${firstContainer}.imagePullPolicy`, 'Always'],
  ['pods', podWith({}, { image: 'i:1' }), `${firstContainer}.imagePullPolicy`, 'IfNotPresent'],
  ['pods', podWith({}, { image: 'h:5000/i' }), `${firstContainer}.imagePullPolicy`, 'Always'],
  ['pods', podWith({}, { image: 'h:5000/i:1' }), `${firstContainer}.imagePullPolicy`, 'IfNotPresent'],
  [
    'pods',
    podWith({}, { image: `i@sha256:${'0'.repeat(64)}` }),
    `${firstContainer}.imagePullPolicy`,
    'IfNotPresent',
  ],
  ['pods', podWith({}, { imagePullPolicy: 'Never' }), `${firstContainer}.imagePullPolicy`, 'Never'],
  ['pods', podWith({}), `${firstContainer}.terminationMessagePath`, '/dev/termination-log'],
  ['pods', podWith({}), `${firstContainer}.terminationMessagePolicy`, 'File'],
  ['pods', podWith({}), `${firstContainer}.resources`, {}],
  ['pods', podWith({}, { ports: [{ containerPort: 80 }] }), `${firstContainer}.ports.0.protocol`, 'TCP'],
  [
    'pods',
    podWith({ hostNetwork: true }, { ports: [{ containerPort: 80 }] }),
    `${firstContainer}.ports.0.hostPort`,
    80,
  ],
  ['pods', podWith({}, { ports: [{ containerPort: 80 }] }), `${firstContainer}.ports.0.hostPort`, undefined],
  ['pods', podWithProbe(), `${firstContainer}.livenessProbe.timeoutSeconds`, 1],
  ['pods', podWithProbe(), `${firstContainer}.livenessProbe.periodSeconds`, 10],
  ['pods', podWithProbe(), `${firstContainer}.livenessProbe.successThreshold`, 1],
  ['pods', podWithProbe(), `${firstContainer}.livenessProbe.failureThreshold`, 3],
  ['pods', podWithProbe(), `${firstContainer}.livenessProbe.initialDelaySeconds`, undefined],
  ['pods', podWithProbe(), `${firstContainer}.livenessProbe.httpGet.scheme`, 'HTTP'],
  ['pods', podWithProbe(), `${firstContainer}.livenessProbe.httpGet.path`, '/'],
  ['pods', podWithProbe({ timeoutSeconds: 7 }), `${firstContainer}.livenessProbe.timeoutSeconds`, 7],
  [
    'pods',
    podWith({}, { livenessProbe: { grpc: { port: 1 } } }),
    `${firstContainer}.livenessProbe.grpc.service`,
    '',
  ],
  [
    'pods',
    podWith({}, { lifecycle: { preStop: { httpGet: { port: 1 } } } }),
    `${firstContainer}.lifecycle.preStop.httpGet.scheme`,
    'HTTP',
  ],
  [
    'pods',
    podWith({}, { env: [{ name: 'E', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } }] }),
    `${firstContainer}.env.0.valueFrom.fieldRef.apiVersion`,
    'v1',
  ],
  [
    'pods',
    podWith({}, { resources: { limits: { cpu: '1' } } }),
    `${firstContainer}.resources.requests`,
    { cpu: '1' },
  ],
  [
    'pods',
    podWith({}, { resources: { limits: { cpu: '1', memory: '1Gi' }, requests: { cpu: '500m' } } }),
    `${firstContainer}.resources.requests`,
    { cpu: '500m', memory: '1Gi' },
  ],
  ['pods', podWith({ initContainers: containers }), 'spec.initContainers.0.imagePullPolicy', 'Always'],
  ['pods', podWithVolume({}), `${firstVolume}.emptyDir`, {}],
  ['pods', podWithVolume({ secret: { secretName: 's' } }), `${firstVolume}.secret.defaultMode`, 0o644],
  [
    'pods',
    podWithVolume({ secret: { secretName: 's', defaultMode: 0 } }),
    `${firstVolume}.secret.defaultMode`,
    0,
  ],
  ['pods', podWithVolume({ configMap: { name: 's' } }), `${firstVolume}.configMap.defaultMode`, 0o644],
  ['pods', podWithVolume({ downwardAPI: {} }), `${firstVolume}.downwardAPI.defaultMode`, 0o644],
  ['pods', podWithVolume({ projected: { sources: [] } }), `${firstVolume}.projected.defaultMode`, 0o644],
  [
    'pods',
    podWithVolume({ projected: { sources: [{ serviceAccountToken: { path: 't' } }] } }),
    `${firstVolume}.projected.sources.0.serviceAccountToken.expirationSeconds`,
    3600,
  ],
  ['pods', podWithVolume({ hostPath: { path: '/' } }), `${firstVolume}.hostPath.type`, ''],
  [
    'pods',
    podWithVolume({ iscsi: { targetPortal: 'p', iqn: 'i', lun: 0 } }),
    `${firstVolume}.iscsi.iscsiInterface`,
    'default',
  ],
  ['pods', podWithVolume({ rbd: { monitors: ['m'], image: 'i' } }), `${firstVolume}.rbd.pool`, 'rbd'],
  ['pods', podWithVolume({ rbd: { monitors: ['m'], image: 'i' } }), `${firstVolume}.rbd.user`, 'admin'],
  [
    'pods',
    podWithVolume({ rbd: { monitors: ['m'], image: 'i' } }),
    `${firstVolume}.rbd.keyring`,
    '/etc/ceph/keyring',
  ],
  // Helm charts often use an empty value to request the default.
  ['pods', podWith({ restartPolicy: '' }), 'spec.restartPolicy', 'Always'],
  ['pods', podWith({ dnsPolicy: '' }), 'spec.dnsPolicy', 'ClusterFirst'],
  ['pods', podWith({ schedulerName: '' }), 'spec.schedulerName', 'default-scheduler'],
  ['pods', podWith({ hostNetwork: false }), 'spec.hostNetwork', undefined],
  ['pods', podWith({ enableServiceLinks: false }), 'spec.enableServiceLinks', false],
  ['pods', podWith({}, { imagePullPolicy: '' }), `${firstContainer}.imagePullPolicy`, 'Always'],
  [
    'pods',
    podWith({}, { terminationMessagePolicy: '' }),
    `${firstContainer}.terminationMessagePolicy`,
    'File',
  ],
  ['pods', podWithProbe({ successThreshold: 0 }), `${firstContainer}.livenessProbe.successThreshold`, 1],
  ['pods', podWithProbe({ periodSeconds: 0 }), `${firstContainer}.livenessProbe.periodSeconds`, 10],
  [
    'pods',
    podWithProbe({ httpGet: { port: 80, scheme: '' } }),
    `${firstContainer}.livenessProbe.httpGet.scheme`,
    'HTTP',
  ],
  ['services', serviceWith({ type: '' }), 'spec.type', 'ClusterIP'],
  ['services', serviceWith({ sessionAffinity: '' }), 'spec.sessionAffinity', 'None'],
  ['services', { spec: { ports: [{ port: 80, protocol: '' }] } }, 'spec.ports.0.protocol', 'TCP'],
  ['services', { spec: { ports: [{ port: 80, targetPort: 0 }] } }, 'spec.ports.0.targetPort', 80],
  ['services', { spec: { ports: [{ port: 80, targetPort: '' }] } }, 'spec.ports.0.targetPort', 80],
  ['secrets', { type: '' }, 'type', 'Opaque'],
  [
    'statefulsets',
    { spec: { selector, template, podManagementPolicy: '' } },
    'spec.podManagementPolicy',
    'OrderedReady',
  ],
  [
    'deployments',
    { spec: { selector, template, strategy: { type: '' } } },
    'spec.strategy.type',
    'RollingUpdate',
  ],
  [
    'cronjobs',
    { spec: { schedule: '@daily', concurrencyPolicy: '', jobTemplate: { spec: { template } } } },
    'spec.concurrencyPolicy',
    'Allow',
  ],
  ['persistentvolumeclaims', { spec: { storageClassName: '' } }, 'spec.storageClassName', ''],
  [
    'persistentvolumes',
    { spec: { persistentVolumeReclaimPolicy: '' } },
    'spec.persistentVolumeReclaimPolicy',
    'Retain',
  ],
  [
    'rolebindings',
    { roleRef: { kind: 'Role', name: 'r', apiGroup: '' }, subjects: [] },
    'roleRef.apiGroup',
    'rbac.authorization.k8s.io',
  ],
  ['services', serviceWith({}), 'spec.type', 'ClusterIP'],
  ['services', serviceWith({}), 'spec.sessionAffinity', 'None'],
  ['services', serviceWith({}), 'spec.internalTrafficPolicy', 'Cluster'],
  ['services', serviceWith({}), 'spec.ports.0.protocol', 'TCP'],
  ['services', serviceWith({}), 'spec.ports.0.targetPort', 80],
  ['services', { spec: { ports: [{ port: 80, targetPort: 'http' }] } }, 'spec.ports.0.targetPort', 'http'],
  ['services', serviceWith({ type: 'NodePort' }), 'spec.externalTrafficPolicy', 'Cluster'],
  ['services', serviceWith({}), 'spec.externalTrafficPolicy', undefined],
  ['services', serviceWith({ type: 'LoadBalancer' }), 'spec.allocateLoadBalancerNodePorts', true],
  ['services', serviceWith({ type: 'NodePort' }), 'spec.allocateLoadBalancerNodePorts', undefined],
  [
    'services',
    serviceWith({ sessionAffinity: 'ClientIP' }),
    'spec.sessionAffinityConfig.clientIP.timeoutSeconds',
    10_800,
  ],
  [
    'services',
    serviceWith({ sessionAffinity: 'None', sessionAffinityConfig: { clientIP: { timeoutSeconds: 10_800 } } }),
    'spec.sessionAffinityConfig',
    undefined,
  ],
  ['deployments', { spec: { selector, template } }, 'spec.replicas', 1],
  ['deployments', { spec: { selector, template, replicas: 0 } }, 'spec.replicas', 0],
  ['deployments', { spec: { selector, template } }, 'spec.revisionHistoryLimit', 10],
  ['deployments', { spec: { selector, template } }, 'spec.progressDeadlineSeconds', 600],
  ['deployments', { spec: { selector, template } }, 'spec.strategy.type', 'RollingUpdate'],
  ['deployments', { spec: { selector, template } }, 'spec.strategy.rollingUpdate.maxSurge', '25%'],
  ['deployments', { spec: { selector, template } }, 'spec.strategy.rollingUpdate.maxUnavailable', '25%'],
  [
    'deployments',
    { spec: { selector, template, strategy: { type: 'Recreate' } } },
    'spec.strategy.rollingUpdate',
    undefined,
  ],
  ['replicasets', { spec: { selector, template } }, 'spec.replicas', 1],
  ['daemonsets', { spec: { selector, template } }, 'spec.updateStrategy.rollingUpdate.maxUnavailable', 1],
  ['statefulsets', { spec: { selector, template } }, 'spec.podManagementPolicy', 'OrderedReady'],
  ['jobs', jobWith({}), 'spec.backoffLimit', 6],
  ['jobs', jobWith({}), 'spec.completionMode', 'NonIndexed'],
  ['jobs', jobWith({}), 'spec.suspend', false],
  ['jobs', jobWith({ completionMode: 'Indexed', completions: 2 }), 'spec.completionMode', 'Indexed'],
  [
    'cronjobs',
    { spec: { schedule: '@daily', jobTemplate: { spec: { template } } } },
    'spec.concurrencyPolicy',
    'Allow',
  ],
  ['secrets', {}, 'type', 'Opaque'],
  ['secrets', { type: 'example.com/x' }, 'type', 'example.com/x'],
  ['namespaces', {}, 'status.phase', 'Active'],
  ['persistentvolumeclaims', { spec: {} }, 'spec.volumeMode', 'Filesystem'],
  ['persistentvolumeclaims', { spec: {} }, 'status.phase', 'Pending'],
  ['persistentvolumes', { spec: {} }, 'spec.persistentVolumeReclaimPolicy', 'Retain'],
  ['persistentvolumes', { spec: {} }, 'status.phase', 'Pending'],
  ['endpoints', { subsets: [{ ports: [{ port: 1 }] }] }, 'subsets.0.ports.0.protocol', 'TCP'],
  ['endpointslices', { ports: [{ port: 1 }] }, 'ports.0.protocol', 'TCP'],
  ['endpointslices', { ports: [{ port: 1 }] }, 'ports.0.name', ''],
  ['networkpolicies', { spec: { podSelector: {} } }, 'spec.policyTypes', ['Ingress']],
  [
    'rolebindings',
    { roleRef: { kind: 'Role', name: 'r' }, subjects: [{ kind: 'User', name: 'u' }] },
    'subjects.0.apiGroup',
    'rbac.authorization.k8s.io',
  ],
  [
    'rolebindings',
    { roleRef: { kind: 'Role', name: 'r' }, subjects: [{ kind: 'ServiceAccount', name: 'u' }] },
    'subjects.0.apiGroup',
    undefined,
  ],
  [
    'clusterrolebindings',
    { roleRef: { kind: 'ClusterRole', name: 'r' }, subjects: [] },
    'roleRef.apiGroup',
    'rbac.authorization.k8s.io',
  ],
  ['validatingwebhookconfigurations', { webhooks: [webhook] }, 'webhooks.0.failurePolicy', 'Fail'],
  ['validatingwebhookconfigurations', { webhooks: [webhook] }, 'webhooks.0.matchPolicy', 'Equivalent'],
  ['validatingwebhookconfigurations', { webhooks: [webhook] }, 'webhooks.0.timeoutSeconds', 10],
  ['validatingwebhookconfigurations', { webhooks: [webhook] }, 'webhooks.0.rules.0.scope', '*'],
  ['validatingwebhookconfigurations', { webhooks: [webhook] }, 'webhooks.0.reinvocationPolicy', undefined],
  ['storageclasses', { provisioner: 'p' }, 'volumeBindingMode', 'Immediate'],
  ['configmaps', {}, 'data', undefined],
];

function valueAtPath(value: unknown, path: string): unknown {
  return valueAt(value, ...path.split('.'));
}

for (const [resourceName, body, path, value] of rows) {
  t.test(
    `${resourceName} ${path}: ${JSON.stringify(value) ?? 'nothing'} of ${JSON.stringify(body).slice(0, 90)}`,
    async (t) => {
      const kind = findResourceByName(resourceName);
      if (kind === undefined) throw new Error(`no kind ${resourceName}`);
      const object = decodeWithDefaults(kind, { metadata: { name: 'x' }, ...body });
      t.strictSame(valueAtPath(object, path), value);
      const defaultedTwice = decodeWithDefaults(kind, object);
      t.strictSame(defaultedTwice, object, 'applying the defaults again changes nothing');
    },
  );
}
