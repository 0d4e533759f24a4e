import { applyCommand, patchCommand } from './outage-cases.js';

/**
 * A test case for `kubelab why`. why.long.test.ts runs the `setUp` commands and then the `change` commands,
 * in a namespace named after the case. `K` stands for `kubectl -n NAMESPACE`.
 */
interface WhyCase {
  readonly setUp: readonly string[];
  readonly change?: readonly string[];
  /** The arguments of `kubelab why`. Default: service/web. */
  readonly whyArgs?: string;
  /** The output of `kubelab why` must match this. */
  readonly expectedOutput: RegExp;
  /** The output of `kubelab why` must not match this. */
  readonly forbiddenOutput?: RegExp;
  /** The incident report must match this. */
  readonly expectedReport?: RegExp;
  /** The exit code is 0, and there is no incident. */
  readonly isHealthy?: true;
}

const applyDeployment = (name: string, container: object = {}) =>
  applyCommand('apps/v1', 'Deployment', name, {
    spec: {
      strategy: { type: 'Recreate' },
      selector: { matchLabels: { app: name } },
      template: {
        metadata: { labels: { app: name } },
        spec: {
          terminationGracePeriodSeconds: 1,
          containers: [
            {
              name: 'main',
              image: 'kubelab/app',
              ports: [{ name: 'http', containerPort: 8_080 }],
              ...container,
            },
          ],
        },
      },
    },
  });
const httpPort = { name: 'http', port: 80, targetPort: 'http' };
const applyService = (name: string, spec: object = {}) =>
  applyCommand('v1', 'Service', name, { spec: { selector: { app: name }, ports: [httpPort], ...spec } });
const applyPolicy = (spec: object) =>
  applyCommand('networking.k8s.io/v1', 'NetworkPolicy', 'rules', {
    spec: { podSelector: { matchLabels: { app: 'web' } }, ...spec },
  });
const applyIngress = (className: string) =>
  applyCommand('networking.k8s.io/v1', 'Ingress', 'web', {
    spec: { ingressClassName: className, defaultBackend: { service: { name: 'web', port: { number: 80 } } } },
  });
const runClient = (name = 'client') =>
  `K run ${name} --image=busybox -- sh -c 'sleep 2; while true; do wget -qO /dev/null web; sleep 1; done'`;
const scriptContainer = (text: string) => ({ image: 'busybox', command: ['sh', '-c', text] });
const failingStartupProbe = { tcpSocket: { port: 81 }, periodSeconds: 2, failureThreshold: 600 };
/** Creates a Job whose container fails once, and succeeds if it is restarted in the same pod. */
const applyJob = (backoffLimit: number, restartPolicy: string) =>
  applyCommand('batch/v1', 'Job', 'web', {
    spec: {
      backoffLimit,
      template: {
        spec: {
          restartPolicy,
          volumes: [{ name: 'data', emptyDir: {} }],
          containers: [
            {
              name: 'main',
              volumeMounts: [{ name: 'data', mountPath: '/data' }],
              ...scriptContainer('test -e /data/tried && exit 0; touch /data/tried; exit 3'),
            },
          ],
        },
      },
    },
  });
const allowOnlyClient = applyPolicy({
  ingress: [{ from: [{ podSelector: { matchLabels: { run: 'client' } } }] }],
});
const headlessSetUp = [
  applyDeployment('web'),
  applyService('web', { clusterIP: 'None', ports: [] }),
  applyPolicy({ ingress: [{ ports: [{ port: 8_080 }] }] }),
];
const createSecret = 'K create secret generic db --from-literal=PW=swordfish';
const envFrom = [{ secretRef: { name: 'db' } }];
const twoTierSetUp = [
  applyDeployment('db'),
  applyService('db'),
  applyDeployment('web', {
    env: [{ name: 'UPSTREAM', value: 'http://db' }],
    readinessProbe: { httpGet: { path: '/ready', port: 8_080 }, periodSeconds: 2 },
  }),
  applyService('web'),
];
const setExternalName = (externalName: string) =>
  patchCommand('service web', { type: 'ExternalName', externalName, clusterIP: null, clusterIPs: null });
const setIngressAddress = `K patch ingress web --subresource=status --type=merge -p '{"status":{"loadBalancer":{"ingress":[{"ip":"192.0.2.1"}]}}}'`;
const applyQuota = (hard: object) =>
  `${applyCommand('v1', 'ResourceQuota', 'small', { spec: { hard } })} && sleep 1`;
const applyWorkload = (kind: string, spec: object, podSpec: object = {}) =>
  applyCommand(kind === 'Job' ? 'batch/v1' : 'apps/v1', kind, 'web', {
    spec: {
      ...(kind !== 'Job' && { selector: { matchLabels: { app: 'web' } } }),
      template: {
        metadata: { labels: { app: 'web' } },
        spec: { containers: [{ name: 'main', ...scriptContainer('sleep 3600') }], ...podSpec },
      },
      ...spec,
    },
  });
const claimSpec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } };
const badPortSetUp = [
  applyDeployment('web'),
  applyService('web', { ports: [httpPort, { name: 'admin', port: 81, targetPort: 'admin' }] }),
];
/**
 * Sets up the call chain client -> web -> db. The web pods have no readiness probe, so they stay ready if db
 * fails.
 */
export const callChainSetUp = [
  'K create configmap settings --from-literal=UPSTREAM=http://db',
  applyDeployment('db'),
  applyService('db'),
  applyDeployment('web', { envFrom: [{ configMapRef: { name: 'settings' } }] }),
  applyService('web'),
  runClient(),
];

export const serverSetUp = [applyDeployment('web'), applyService('web')];

export const whyCases: Readonly<Record<string, WhyCase>> = {
  refusing: {
    setUp: [...serverSetUp, runClient()],
    change: ['K set env deployment/web PORT=9000'],
    expectedOutput: /refuses connections on port 8080.*changed Deployment.*PORT/s,
    expectedReport: /refuses connections/,
  },
  'egress-without-dns': {
    setUp: twoTierSetUp,
    change: [applyPolicy({ policyTypes: ['Egress'], egress: [{ to: [{ podSelector: {} }] }] })],
    expectedOutput: /denied DNS queries.*created NetworkPolicy/s,
    expectedReport: /denied DNS queries/,
  },
  'client-without-dns': {
    setUp: [...serverSetUp, runClient()],
    change: [
      applyPolicy({ podSelector: {}, policyTypes: ['Egress'], egress: [{ to: [{ podSelector: {} }] }] }),
    ],
    whyArgs: 'client --to service/web:80',
    expectedOutput: /cannot connect.*cannot be resolved, because .*denied DNS queries/s,
  },
  'endless-init': {
    setUp: [...serverSetUp, runClient()],
    change: [
      patchCommand('deployment web', {
        template: { spec: { initContainers: [{ name: 'wait', ...scriptContainer('sleep 3600') }] } },
      }),
    ],
    whyArgs: 'deployment/web',
    expectedOutput: /was in use, and has no ready pod.*init container wait/s,
    expectedReport: /init container wait/,
  },
  'slow-rollout': {
    setUp: [...serverSetUp, runClient()],
    change: [
      patchCommand('deployment web', {
        strategy: { type: 'RollingUpdate' },
        template: { spec: { containers: [{ name: 'main', startupProbe: failingStartupProbe }] } },
      }),
    ],
    whyArgs: 'deployment/web',
    expectedOutput: /Startup probe failed.*No problem found so far/s,
    isHealthy: true,
  },
  'scaled-down': {
    setUp: serverSetUp,
    change: ['K scale deployment web --replicas=0'],
    whyArgs: 'deployment/web',
    expectedOutput: /is scaled to 0.*No problem found.*replicas: 1 -> 0/s,
    forbiddenOutput: /Cause|To undo/,
    isHealthy: true,
  },
  'retried-job': {
    setUp: [applyJob(2, 'OnFailure')],
    whyArgs: 'job/web',
    expectedOutput: /has completed.*1 restart/s,
    isHealthy: true,
  },
  'failed-job': {
    setUp: [applyJob(0, 'Never')],
    whyArgs: 'job/web',
    expectedOutput: /has failed.*exit code 3/s,
    expectedReport: /Job failed-job\/web failed.*exited with code 3/s,
  },
  dependency: {
    setUp: twoTierSetUp,
    change: ['K scale deployment db --replicas=0'],
    expectedOutput: /dependency\/db, which has no ready endpoint.*replicas: 1 -> 0/s,
  },
  hang: {
    setUp: [
      applyDeployment('web', {
        ...scriptContainer('sleep 3600'),
        readinessProbe: { exec: { command: ['test', '!', '-e', '/tmp/hung'] }, periodSeconds: 2 },
      }),
      applyService('web'),
    ],
    change: ['K exec deployment/web -- touch /tmp/hung'],
    expectedOutput: /Readiness probe failed/,
    expectedReport: /may have failed earlier: it last passed a readiness probe/,
  },
  'deleted-dependency': {
    setUp: twoTierSetUp,
    change: ['K delete service db'],
    expectedOutput: /uses Service deleted-dependency\/db, which was deleted.*deleted Service/s,
    expectedReport: /which was deleted/,
  },
  'dangling-alias': {
    setUp: [...serverSetUp, runClient()],
    change: [setExternalName('web.gone.svc.cluster.local')],
    expectedOutput: /cannot be resolved.*Service gone\/web does not exist.*"ExternalName"/s,
    expectedReport: /gone\/web does not exist/,
  },
  alias: {
    setUp: [...serverSetUp, applyService('real', { selector: { app: 'web' } }), runClient()],
    change: [setExternalName('real.alias.svc.cluster.local')],
    expectedOutput: /is a DNS alias/,
    isHealthy: true,
  },
  'slow-start': {
    setUp: serverSetUp,
    change: [
      applyDeployment('web', {
        startupProbe: failingStartupProbe,
      }),
    ],
    expectedOutput: /Startup probe failed/,
    forbiddenOutput: /Likely cause|To undo/,
  },
  'service-link': {
    setUp: [
      applyDeployment(
        'web',
        scriptContainer('if [ -n "$APP_PORT" ]; then echo "bad address $APP_PORT"; exit 1; fi; sleep 3600'),
      ),
      applyService('web'),
    ],
    change: [applyService('app'), 'sleep 1', 'K set env deployment/web LOG_LEVEL=debug'],
    expectedOutput: /variable APP_PORT=tcp.*Last log line: bad address.*enableServiceLinks/s,
    forbiddenOutput: /LOG_LEVEL|To undo/,
    expectedReport: /exit code 1/,
  },
  'secret-in-log': {
    setUp: [
      createSecret,
      applyDeployment('web', { envFrom, ...scriptContainer('echo "login with $PW failed"; exit 1') }),
    ],
    whyArgs: 'deployment/web',
    expectedOutput: /Last log line: login with .* failed/,
    forbiddenOutput: /swordfish/,
  },
  'rotated-password': {
    setUp: [
      createSecret,
      applyDeployment('web', {
        envFrom,
        ...scriptContainer('sleep 3600'),
        readinessProbe: { exec: { command: ['test', '!', '-e', '/tmp/rejected'] }, periodSeconds: 2 },
      }),
      applyService('web'),
    ],
    change: [
      `K patch secret db -p '{"stringData":{"PW":"marlin"}}'`,
      'K exec deployment/web -- touch /tmp/rejected',
    ],
    expectedOutput: /started before Secret.*kubectl rollout restart deployment\/web/s,
    forbiddenOutput: /To undo|marlin/,
    expectedReport: /rollout restart/,
  },
  'one-bad-port': {
    setUp: [...badPortSetUp, runClient()],
    expectedOutput: /cannot be reached on port 81\/TCP/,
    forbiddenOutput: /reached\n|port 80\//,
  },
  'ingress-good-port': {
    setUp: [...badPortSetUp, applyIngress('other'), setIngressAddress],
    whyArgs: 'ingress/web',
    expectedOutput: /can connect/,
    forbiddenOutput: /problem|81/,
    isHealthy: true,
  },
  'client-good-port': {
    setUp: [...badPortSetUp, runClient()],
    whyArgs: 'pod/client',
    expectedOutput: /is ready/,
    forbiddenOutput: /port 81/,
    isHealthy: true,
  },
  'indirect-dependency': {
    setUp: callChainSetUp,
    change: ['K scale deployment db --replicas=0'],
    whyArgs: 'pod/client',
    expectedOutput:
      /connects to Service \S+web.*connects to Service \S+db.*has no ready pod.*replicas: 1 -> 0/s,
  },
  'changed-settings': {
    setUp: callChainSetUp,
    change: [`K patch configmap settings -p '{"data":{"UPSTREAM":"http://bd"}}'`],
    whyArgs: 'deployment/web',
    expectedOutput: /Configuration change.*ConfigMap.*data.UPSTREAM: changed.*1 pod started before/s,
    forbiddenOutput: /dependency|To undo/,
    isHealthy: true,
  },
  'job-quota': {
    setUp: [applyQuota({ pods: '1' }), applyWorkload('Job', { parallelism: 2 }, { restartPolicy: 'Never' })],
    whyArgs: 'job/web',
    expectedOutput: /fewer pods than its parallelism.*exceeded quota: small/s,
  },
  'job-within-quota': {
    setUp: [
      applyQuota({ pods: '1' }),
      applyWorkload('Job', { parallelism: 2, completions: 1 }, { restartPolicy: 'Never' }),
    ],
    whyArgs: 'job/web',
    expectedOutput: /is running\n/,
    isHealthy: true,
  },
  'statefulset-quota': {
    setUp: [applyQuota({ pods: '1' }), applyWorkload('StatefulSet', { replicas: 2 })],
    whyArgs: 'sts/web',
    expectedOutput: /exceeded quota: small/,
  },
  'replicaset-quota': {
    setUp: [applyQuota({ 'count/replicasets.apps': '0' }), applyDeployment('web')],
    whyArgs: 'deployment/web',
    expectedOutput: /cannot create its ReplicaSet.*exceeded quota: small/,
  },
  'volume-quota': {
    setUp: [
      applyQuota({ persistentvolumeclaims: '0' }),
      applyWorkload(
        'Deployment',
        {},
        { volumes: [{ name: 'data', ephemeral: { volumeClaimTemplate: { spec: claimSpec } } }] },
      ),
    ],
    whyArgs: 'deployment/web',
    expectedOutput: /cannot create its PVC.*exceeded quota: small/,
  },
  protocol: {
    setUp: [applyDeployment('web'), applyService('web', { ports: [{ ...httpPort, protocol: 'UDP' }] })],
    expectedOutput: /over UDP, but the protocols differ/,
  },
  'client-cut-off': {
    setUp: [...serverSetUp, runClient(), runClient('other')],
    change: [allowOnlyClient],
    expectedOutput: /fails for some connections.*such as client-cut-off\/other/s,
    forbiddenOutput: /cannot be reached/,
    expectedReport: /NetworkPolicy/,
  },
  'lost-role': {
    setUp: [
      applyDeployment('web'),
      applyService('web', { selector: { app: 'web', role: 'primary' } }),
      'sleep 1',
      'K label pods --all role=primary',
    ],
    change: ['K label pods --all role=replica --overwrite'],
    expectedOutput: /was relabeled by kubernetes-admin/,
    forbiddenOutput: /kubectl edit/,
  },
  'failed-pod': {
    setUp: ['K run web --image=nginx --labels=app=web', applyService('web', { ports: [{ port: 80 }] })],
    change: [patchCommand('pod web', { activeDeadlineSeconds: 1 })],
    expectedOutput: /has failed \(DeadlineExceeded\)/,
    expectedReport: /DeadlineExceeded/,
  },
  'failing-cronjob': {
    setUp: [
      `K create cronjob report --image=busybox --schedule='0 3 1 1 *' --restart=Never -- sh -c 'sleep 28; exit 2'`,
      patchCommand('cronjob report', { jobTemplate: { spec: { backoffLimit: 0 } } }),
      'K create job first --from=cronjob/report',
    ],
    change: ['K create job second --from=cronjob/report'],
    whyArgs: 'cronjob/report',
    expectedOutput: /first has failed.*exit code 2/s,
  },
  'ingress-port': {
    setUp: [...serverSetUp, applyIngress('other'), setIngressAddress],
    change: [patchCommand('ingress web', { defaultBackend: { service: { port: { number: 81 } } } })],
    whyArgs: 'ingress/web',
    expectedOutput: /has no port 81/,
    expectedReport: /80 -> 81/,
  },
  'other-controller': {
    setUp: [...serverSetUp, applyIngress('other'), setIngressAddress],
    whyArgs: 'ingress/web',
    expectedOutput: /can connect/,
    forbiddenOutput: /no controller/,
    isHealthy: true,
  },
  headless: { setUp: headlessSetUp, expectedOutput: /has 1 ready endpoint/, isHealthy: true },
  'headless-client': {
    setUp: [...headlessSetUp, 'K run client --image=busybox -- sleep 3600'],
    whyArgs: 'client --to service/web:8080',
    expectedOutput: /can connect/,
    isHealthy: true,
  },
  'intended-denials': {
    setUp: [allowOnlyClient, ...serverSetUp, runClient(), runClient('other')],
    expectedOutput: /NetworkPolicies denied/,
    isHealthy: true,
  },
  'undeclared-port': {
    setUp: [
      applyDeployment('web', { ports: [{ containerPort: 9_090 }] }),
      applyService('web', { ports: [{ port: 80, targetPort: 8_080 }] }),
      runClient(),
    ],
    expectedOutput: /has 1 ready endpoint/,
    isHealthy: true,
  },
  'unused-claim': {
    setUp: [
      applyCommand('storage.k8s.io/v1', 'StorageClass', 'late', {
        provisioner: 'example.com/disks',
        volumeBindingMode: 'WaitForFirstConsumer',
      }),
      applyCommand('v1', 'PersistentVolumeClaim', 'data', {
        spec: {
          storageClassName: 'late',
          accessModes: ['ReadWriteOnce'],
          resources: { requests: { storage: '1Gi' } },
        },
      }),
    ],
    whyArgs: 'pvc/data',
    expectedOutput: /WaitForFirstConsumer/,
    isHealthy: true,
  },
};
