// The browser terminal cannot download files, so these objects stand in for examples of Kubernetes'
// documentation (https://kubernetes.io/docs/, by The Kubernetes Authors, CC BY 4.0:
// https://creativecommons.org/licenses/by/4.0/). They copy the details on which the tutorials rely: names,
// labels, ports, images, paths and figures. The objects are shortened, and their scripts are kubelab's own.
import { KubectlError } from '@kubelab/kubectl';
import type { Task } from '../pods/system/contract.js';

type Labels = Readonly<Record<string, string>>;

const makeObject = (versionAndKind: string, name: string, spec: object, labels?: Labels) => {
  const [apiVersion, kind] = versionAndKind.split(' ');
  return { apiVersion, kind, metadata: { name, labels }, spec };
};
const makePod = (name: string, container: object, spec: object = {}) =>
  makeObject('v1 Pod', name, { containers: [{ name, ...container }], ...spec });
const makeService = (name: string, selector: Labels, spec: object = {}) =>
  makeObject('v1 Service', name, { selector, ports: [{ port: 80 }], ...spec }, selector);
const makeWorkload = (kind: string, name: string, labels: Labels, container: object, spec: object = {}) =>
  makeObject(
    `apps/v1 ${kind}`,
    name,
    {
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [{ name, ...container }] } },
      ...spec,
    },
    labels,
  );
const makeJobSpec = (container: object, restartPolicy: string) => ({
  template: { spec: { containers: [container], restartPolicy } },
});
const scriptContainer = (text: string) => ({ image: 'busybox', command: ['sh', '-c', text] });
const nginxContainer = (tag = 'latest') => ({
  name: 'nginx',
  image: `nginx:${tag}`,
  ports: [{ containerPort: 80 }],
});
const nginxDeployment = (tag: string, replicas: number) =>
  makeWorkload('Deployment', 'nginx-deployment', { app: 'nginx' }, nginxContainer(tag), { replicas });
const nginxWithVolume = (name: string) => ({
  ...nginxContainer(),
  volumeMounts: [{ name, mountPath: '/usr/share/nginx/html' }],
});
const pvcSpec = (storage: string) => ({
  accessModes: ['ReadWriteOnce'],
  resources: { requests: { storage } },
});
const agnhostImage = 'registry.k8s.io/e2e-test-images/agnhost:2.40';

const examples = new Map(
  Object.entries<object | object[]>({
    'pods/simple-pod': makePod('nginx', nginxContainer('1.14.2')),
    'pods/commands': makePod(
      'command-demo',
      scriptContainer('echo "pod $HOSTNAME finds the API at $KUBERNETES_PORT"'),
      {
        restartPolicy: 'OnFailure',
      },
    ),
    'pods/pod-nginx': makePod('nginx', nginxContainer(), { nodeSelector: { disktype: 'ssd' } }),
    'pods/probe/exec-liveness': makePod('liveness-exec', {
      ...scriptContainer(
        'for state in well ill; do echo $state | tee /tmp/state; sleep 30; done; sleep 86400',
      ),
      livenessProbe: {
        exec: { command: ['grep', 'well', '/tmp/state'] },
        initialDelaySeconds: 5,
        periodSeconds: 5,
      },
    }),
    'pods/probe/http-liveness': makePod('liveness-http', {
      image: agnhostImage,
      args: ['liveness'],
      livenessProbe: { httpGet: { path: '/healthz', port: 8080 }, initialDelaySeconds: 3, periodSeconds: 3 },
    }),
    'pods/storage/redis': makePod(
      'redis',
      { image: 'redis', volumeMounts: [{ name: 'data', mountPath: '/data/redis' }] },
      { volumes: [{ name: 'data' }] },
    ),
    'pods/storage/pv-volume': makeObject('v1 PersistentVolume', 'task-pv-volume', {
      storageClassName: 'manual',
      capacity: { storage: '10Gi' },
      accessModes: ['ReadWriteOnce'],
      hostPath: { path: '/mnt/data' },
    }),
    'pods/storage/pv-claim': makeObject('v1 PersistentVolumeClaim', 'task-pv-claim', {
      storageClassName: 'manual',
      ...pvcSpec('3Gi'),
    }),
    'pods/storage/pv-pod': makePod('task-pv-pod', nginxWithVolume('pages'), {
      volumes: [{ name: 'pages', persistentVolumeClaim: { claimName: 'task-pv-claim' } }],
    }),
    'debug/counter-pod': makePod('counter', {
      name: 'count',
      ...scriptContainer('while sleep 1; do lines=$((lines + 1)); echo "line $lines of $HOSTNAME"; done'),
    }),
    'admin/dns/dnsutils': makePod('dnsutils', { image: agnhostImage }),
    'application/shell-demo': makePod('shell-demo', nginxWithVolume('pages'), {
      volumes: [{ name: 'pages' }],
    }),
    'application/deployment': nginxDeployment('1.14.2', 2),
    'application/deployment-update': nginxDeployment('1.16.1', 2),
    'application/deployment-scale': nginxDeployment('1.16.1', 4),
    'controllers/nginx-deployment': nginxDeployment('1.14.2', 3),
    'controllers/frontend': makeWorkload('ReplicaSet', 'frontend', { tier: 'frontend' }, nginxContainer(), {
      replicas: 3,
    }),
    'controllers/job': makeObject(
      'batch/v1 Job',
      'pi',
      makeJobSpec(
        {
          name: 'pi',
          image: 'perl',
          command: ['perl', '-E', 'use Math::BigFloat; say Math::BigFloat->bpi(2000)'],
        },
        'Never',
      ),
    ),
    'application/job/cronjob': makeObject('batch/v1 CronJob', 'hello', {
      schedule: '* * * * *',
      jobTemplate: {
        spec: makeJobSpec(
          { name: 'hello', ...scriptContainer('echo "Hello, $HOSTNAME ran on schedule"') },
          'OnFailure',
        ),
      },
    }),
    'application/php-apache': [
      makeWorkload(
        'Deployment',
        'php-apache',
        { run: 'php-apache' },
        {
          image: 'registry.k8s.io/hpa-example',
          resources: { requests: { cpu: '200m' }, limits: { cpu: '500m' } },
        },
      ),
      makeService('php-apache', { run: 'php-apache' }),
    ],
    'application/web/web': [
      makeService('nginx', { app: 'nginx' }, { clusterIP: 'None' }),
      makeWorkload('StatefulSet', 'web', { app: 'nginx' }, nginxWithVolume('www'), {
        replicas: 2,
        serviceName: 'nginx',
        volumeClaimTemplates: [{ metadata: { name: 'www' }, spec: pvcSpec('1Gi') }],
      }),
    ],
    'service/networking/run-my-nginx': makeWorkload(
      'Deployment',
      'my-nginx',
      { run: 'my-nginx' },
      nginxContainer(),
      {
        replicas: 2,
      },
    ),
    'service/networking/nginx-svc': makeService('my-nginx', { run: 'my-nginx' }),
    'service/networking/nginx-policy': makeObject('networking.k8s.io/v1 NetworkPolicy', 'access-nginx', {
      podSelector: { matchLabels: { app: 'nginx' } },
      ingress: [{ from: [{ podSelector: { matchLabels: { access: 'true' } } }] }],
    }),
  }),
);

export function exampleUrls(): string[] {
  return [...examples.keys()].map((name) => `https://k8s.io/examples/${name}.yaml`);
}

/** Returns the built-in manifest for a documentation URL. Throws KubectlError if there is none. */
export function loadDocumentedExample(task: Task, url: string): Uint8Array {
  const [, name = ''] =
    /^https?:\/\/(?:k8s\.io|kubernetes\.io|raw\.githubusercontent\.com\/kubernetes\/website\/\w+\/content\/en)\/examples\/(.*)\.yaml$/.exec(
      url,
    ) ?? [];
  const manifests = examples.get(name);
  if (manifests === undefined)
    throw new KubectlError(
      "this terminal cannot download files. Open the URL in your browser, paste its text into 'edit app.yaml', and use -f app.yaml. 'help urls' lists the examples that are built in.",
    );
  task.stderr('This terminal cannot download files, so it uses a built-in substitute for this example.\n');
  return Buffer.from(JSON.stringify({ apiVersion: 'v1', kind: 'List', items: [manifests].flat() }));
}
