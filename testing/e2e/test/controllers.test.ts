import t from 'tap';
import { embeddedCluster } from '../src/embedded-cluster.js';
import { until } from '../src/run.js';

/** Tests the workload controllers through kubectl, with pods that run as real processes. */
const cluster = embeddedCluster({ nodes: 2 });
const waitOptions = { timeoutMs: 60_000 };
t.teardown(() => cluster.remove());

const containersYaml = (command: string) =>
  `[{ name: main, image: busybox, args: ['-c', '${command}'], env: [{ name: VERSION, value: one }] }]`;
const workloadYaml = (kind: string, name: string, extraSpec: string) => `
---
apiVersion: apps/v1
kind: ${kind}
metadata: { name: ${name} }
spec:
  ${extraSpec}
  selector: { matchLabels: { app: ${name} } }
  template:
    metadata: { labels: { app: ${name} } }
    spec:
      terminationGracePeriodSeconds: 1
      containers: ${containersYaml('sleep 3600')}
`;
const manifest = `
apiVersion: batch/v1
kind: Job
metadata: { name: work }
spec:
  completions: 3
  parallelism: 2
  completionMode: Indexed
  template: { spec: { restartPolicy: Never, containers: ${containersYaml('echo index $JOB_COMPLETION_INDEX')} } }
---
apiVersion: batch/v1
kind: CronJob
metadata: { name: tick }
spec:
  schedule: '@every 10s'
  jobTemplate:
    spec: { template: { spec: { restartPolicy: Never, containers: ${containersYaml('true')} } } }
${workloadYaml('Deployment', 'web', 'replicas: 3')}
${workloadYaml('StatefulSet', 'db', 'replicas: 2\n  serviceName: db')}
${workloadYaml('DaemonSet', 'agent', 'updateStrategy: { type: RollingUpdate }')}
`;

t.test('Deployments, StatefulSets, DaemonSets, Jobs and CronJobs run their pods', async (t) => {
  await cluster.up();
  const kubectl = cluster.kubectl();
  await kubectl.applyText(manifest);
  for (const resource of ['deployment/web', 'statefulset/db', 'daemonset/agent'])
    await kubectl('rollout', 'status', resource, '--timeout=60s');

  await t.test('the job ran each index once', async (t) => {
    await kubectl('wait', '--for=condition=Complete', 'job/work', '--timeout=60s');
    const logs = await kubectl('logs', '-l', 'job-name=work', '--prefix=false');
    t.strictSame(logs.trim().split('\n').sort(), ['index 0', 'index 1', 'index 2']);
  });

  await t.test('the StatefulSet created its pods in order', async (t) => {
    const format = '-o=jsonpath={range .items[*]}{.metadata.name} {.metadata.creationTimestamp}{"\\n"}{end}';
    const stdout = await kubectl('get', 'pods', '-l', 'app=db', format);
    const [firstPodFields, secondPodFields] = stdout
      .trim()
      .split('\n')
      .map((line) => line.split(' '));
    t.equal(firstPodFields?.[0], 'db-0');
    t.equal(secondPodFields?.[0], 'db-1');
    t.ok((firstPodFields?.[1] ?? '') <= (secondPodFields?.[1] ?? ''));
  });

  await t.test(
    'an invalid image stops a rollout; undo restores the previous image, for every kind',
    async (t) => {
      for (const resource of ['deployment/web', 'statefulset/db', 'daemonset/agent']) {
        await kubectl('set', 'image', resource, 'main=no-such-image:1');
        const app = resource.split('/')[1];
        const listPodImages = async () =>
          (
            await kubectl(
              'get',
              'pods',
              '-l',
              `app=${app}`,
              '-o=jsonpath={.items[*].spec.containers[0].image}',
            )
          ).split(' ');
        await until(
          'a new pod exists',
          async () => (await listPodImages()).includes('no-such-image:1'),
          waitOptions,
        );
        t.ok((await listPodImages()).includes('busybox'), `${resource}: pods with the old image remain`);
        await kubectl('rollout', 'undo', resource);
        // A StatefulSet waits for pods that are not ready. Kubernetes documents that such
        // a pod must be deleted manually.
        if (resource === 'statefulset/db') await kubectl('delete', 'pod', 'db-1', '--wait=false');
        await kubectl('rollout', 'status', resource, '--timeout=60s');
        await until(
          'all pods have the previous image',
          async () => (await listPodImages()).every((image) => image === 'busybox'),
          waitOptions,
        );
      }
    },
  );

  await t.test('the cron job ran', async (t) => {
    const hasSucceeded = async () =>
      (await kubectl('get', 'cronjob', 'tick', '-o=jsonpath={.status.lastSuccessfulTime}')) !== '';
    await until('the cron job has succeeded', hasSucceeded, waitOptions);
    t.pass('the cron job has succeeded');
  });
});
