/**
 * A change that may break an application, for outages.long.test.ts. Each case runs in a namespace named after
 * the case, which `deployApplicationScript` sets up. In commands, `K` stands for `kubectl -n NAMESPACE`.
 */
export interface OutageCase {
  /** The shell commands that make the change. */
  readonly change: string;
  /** The argument of `kubelab why`. Default: service/web. */
  readonly whyTarget?: string;
  /**
   * Texts that both `kubelab why` and the incident report must contain. Empty if the change must not open an
   * incident.
   */
  readonly expectedTexts: readonly (string | RegExp)[];
  /** The outage shows only if a client connects. */
  readonly needsClient?: true;
}

export const applyCommand = (apiVersion: string, kind: string, name: string, fields: object) =>
  `echo '${JSON.stringify({ apiVersion, kind, metadata: { name }, ...fields })}' | K apply -f -`;
export const patchCommand = (object: string, spec: object) =>
  `K patch ${object} -p '${JSON.stringify({ spec })}'`;
const patchPodSpec = (spec: object) => patchCommand('deployment web', { template: { spec } });
const patchContainer = (fields: object) => patchPodSpec({ containers: [{ name: 'web', ...fields }] });
const applyPolicy = (spec: object) => applyCommand('networking.k8s.io/v1', 'NetworkPolicy', 'deny', { spec });
const deletePods = 'sleep 2; K delete pods -l app=web --wait=false';
const labels = { app: 'web' };
const breakSelector = patchCommand('service web', { selector: { app: 'wbe' } });
const breakImage = 'K set image deployment/web web=missing:2';
const selectorDiff = 'spec.selector: {"app":"web"} -> {"app":"wbe"}';
const imageDiff = 'image: "kubelab/echo" -> "missing:2"';
const webContainer = {
  name: 'web',
  image: 'kubelab/echo',
  imagePullPolicy: 'Never',
  ports: [{ name: 'http', containerPort: 8080 }],
  env: [{ name: 'WORD', valueFrom: { secretKeyRef: { name: 'keys', key: 'word' } } }],
  volumeMounts: [{ name: 'settings', mountPath: '/settings' }],
};

export const deployApplicationScript = [
  'K create configmap settings --from-literal=color=red',
  'K create secret generic keys --from-literal=word=swordfish',
  applyCommand('apps/v1', 'Deployment', 'web', {
    spec: {
      strategy: { type: 'Recreate' },
      selector: { matchLabels: labels },
      template: {
        metadata: { labels },
        spec: {
          terminationGracePeriodSeconds: 1,
          containers: [webContainer],
          volumes: [{ name: 'settings', configMap: { name: 'settings' } }],
        },
      },
    },
  }),
  'K expose deployment web --port=80 --target-port=8080',
].join('; ');

const unreachableWebhook = {
  name: 'check.example.com',
  admissionReviewVersions: ['v1'],
  sideEffects: 'None',
  clientConfig: { service: { namespace: 'webhook', name: 'nobody' } },
  namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'webhook' } },
  rules: [{ apiGroups: [''], apiVersions: ['v1'], resources: ['pods'], operations: ['CREATE'] }],
};

const applyWorkload = (kind: string, name: string, spec: object = {}) =>
  applyCommand('apps/v1', kind, name, {
    spec: {
      selector: { matchLabels: { app: name } },
      template: {
        metadata: { labels: { app: name } },
        spec: { terminationGracePeriodSeconds: 1, containers: [{ name: 'web', image: webContainer.image }] },
      },
      ...spec,
    },
  });
const pvcSpec = {
  accessModes: ['ReadWriteOnce'],
  resources: { requests: { storage: '1Gi' } },
  storageClassName: 'fast',
};

/** Commands that create broken StatefulSets, a DaemonSet, a CronJob and a PVC. */
export const breakOtherKindsScript = [
  applyWorkload('StatefulSet', 'undone'),
  applyWorkload('StatefulSet', 'canary', { updateStrategy: { rollingUpdate: { partition: 1 } } }),
  applyWorkload('StatefulSet', 'manual', { updateStrategy: { type: 'OnDelete' } }),
  applyWorkload('StatefulSet', 'db', {
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: pvcSpec }],
  }),
  applyWorkload('DaemonSet', 'agent'),
  applyCommand('v1', 'PersistentVolumeClaim', 'own', { spec: pvcSpec }),
  `K create cronjob report --image=busybox --schedule='0 3 * * *' -- true`,
  'sleep 2',
  'K set image sts/undone sts/canary sts/manual ds/agent cronjob/report "*=missing:2"',
  'K create job now --from=cronjob/report',
  'sleep 4',
  `K set image sts/undone web=${webContainer.image}`,
  'sleep 1',
].join('; ');

export const outageCases: Readonly<Record<string, OutageCase>> = {
  selector: { change: `${breakSelector}; K label service web team=a`, expectedTexts: [selectorDiff] },
  port: {
    change: patchCommand('service web', { ports: [{ port: 80, targetPort: 8081 }] }),
    expectedTexts: ['targetPort: 8080 -> 8081'],
    needsClient: true,
  },
  'port-name': {
    change: patchCommand('service web', { ports: [{ port: 80, targetPort: 'htp' }] }),
    expectedTexts: ['targetPort: 8080 -> "htp"'],
  },
  'port-gone': {
    change: `${patchCommand('service web', { ports: [{ port: 81, targetPort: 8080 }] })} --type=merge`,
    expectedTexts: ['port: 80 -> 81'],
    needsClient: true,
  },
  image: {
    change: `${breakImage}; ${patchContainer({ env: [{ name: 'HARMLESS', value: '1' }] })}`,
    expectedTexts: [imageDiff],
  },
  rolling: {
    change: `${patchCommand('deployment web', { strategy: { type: 'RollingUpdate' } })}; ${breakImage}`,
    whyTarget: 'deploy/web',
    expectedTexts: [imageDiff, 'rollout'],
  },
  command: {
    change: patchContainer({ command: ['no-such-program'] }),
    expectedTexts: ['command: (not set) -> (not kept)'],
  },
  crash: {
    change: patchContainer({
      image: 'busybox',
      imagePullPolicy: 'IfNotPresent',
      command: ['sh', '-c', 'exit 3'],
    }),
    expectedTexts: ['exit code 3', 'command: (not set) -> (not kept)'],
  },
  probe: {
    change: patchContainer({ readinessProbe: { tcpSocket: { port: 81 }, periodSeconds: 2 } }),
    expectedTexts: ['Readiness probe failed', 'port: (not set) -> 81'],
  },
  liveness: {
    change: patchContainer({ livenessProbe: { tcpSocket: { port: 81 }, periodSeconds: 1 } }),
    expectedTexts: ['Liveness probe failed', 'port: (not set) -> 81'],
  },
  resources: {
    change: patchContainer({ resources: { requests: { cpu: '500' } } }),
    expectedTexts: ['Insufficient cpu', 'cpu: (not set) -> "500"'],
  },
  placement: {
    change: patchPodSpec({ nodeSelector: { disk: 'ssd' } }),
    expectedTexts: ['nodeSelector: (not set) -> {"disk":"ssd"}'],
  },
  config: {
    change: `K delete configmap settings; ${deletePods}`,
    expectedTexts: [/delete[sd] ConfigMap config\/settings/],
  },
  'secret-key': {
    change: `K patch secret keys -p '{"data":{"word":null}}'; ${deletePods}`,
    expectedTexts: ['has no key word', 'data.word: (not kept) -> (not set)'],
  },
  'secret-name': {
    change: patchContainer({ envFrom: [{ secretRef: { name: 'other' } }] }),
    expectedTexts: ['other does not exist', 'secretRef.name: (not set) -> "other"'],
  },
  claim: {
    change: patchPodSpec({ volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] }),
    expectedTexts: ['claim/data does not exist', 'claimName: (not set) -> "data"'],
  },
  quota: {
    change: `${applyCommand('v1', 'ResourceQuota', 'none', { spec: { hard: { pods: '0' } } })}; ${deletePods}`,
    expectedTexts: [/create[sd] ResourceQuota quota\/none/, 'spec.hard.pods: "0"'],
  },
  policy: {
    change: applyPolicy({ podSelector: {} }),
    expectedTexts: [/create[sd] NetworkPolicy policy\/deny/],
  },
  'policy-peer': {
    change: applyPolicy({
      podSelector: {},
      ingress: [{ from: [{ podSelector: { matchLabels: { app: 'other' } } }] }],
    }),
    expectedTexts: [/create[sd] NetworkPolicy policy-peer\/deny/],
    needsClient: true,
  },
  webhook: {
    change: `${applyCommand('admissionregistration.k8s.io/v1', 'ValidatingWebhookConfiguration', 'check', { webhooks: [unreachableWebhook] })}; ${deletePods}`,
    expectedTexts: ['failed calling webhook', /create[sd] ValidatingWebhookConfiguration check/],
  },
  zero: {
    change: 'K scale deployment web --replicas=0',
    expectedTexts: ['spec.replicas: 1 -> 0'],
    needsClient: true,
  },
  two: { change: `${breakSelector}; ${breakImage}`, expectedTexts: [selectorDiff, imageDiff] },
  good: {
    change: patchContainer({
      readinessProbe: { tcpSocket: { port: 8080 }, initialDelaySeconds: 5, periodSeconds: 1 },
    }),
    expectedTexts: [],
    needsClient: true,
  },
  job: { change: 'K create job once --image=busybox -- true', whyTarget: 'job/once', expectedTexts: [] },
  deletion: { change: 'K delete deployment web', expectedTexts: [], needsClient: true },
  unused: { change: 'K scale deployment web --replicas=0', expectedTexts: [] },
};
