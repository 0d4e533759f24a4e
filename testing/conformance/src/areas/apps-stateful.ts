// Conformance checks for StatefulSets, PodDisruptionBudgets and the pod proxy. Each check receives a `Lab`:
// an API client with a separate namespace.

import { propertiesOf, valueAt } from '@kubelab/world/helpers';
import type { ApiObject } from '../api-object.js';
import { type ConformanceCheck, checkFactoryFor } from '../contract.js';
import type { Lab } from '../lab.js';
import { absent, expect, fieldAt, including } from '../match.js';
import { startPod, untilRunning } from '../pods.js';
import { busybox, makeWorkload } from '../samples.js';
import { startServer } from './network.js';

const baseCheck = checkFactoryFor('apps');
/** Defines a check that needs nodes, unlike `baseCheck`. */
const check = (title: string, run: (lab: Lab) => Promise<void>) =>
  baseCheck(title, run, { needs: ['nodes'] });

/** These pods run but stay unready, because no check creates the file that their probe tests for. */
const fileReadinessSpec = {
  containers: [
    {
      name: 'main',
      image: busybox,
      command: ['sleep', '3600'],
      readinessProbe: {
        exec: { command: ['test', '-e', '/lab/ready'] },
        periodSeconds: 1,
        failureThreshold: 1,
      },
      volumeMounts: [{ name: 'lab', mountPath: '/lab' }],
    },
  ],
  volumes: [{ name: 'lab', emptyDir: {} }],
};

function createStatefulSet(lab: Lab, spec: object = {}, podSpec: object = {}): Promise<ApiObject> {
  return lab.create('statefulsets', {
    metadata: { name: 'web', labels: { lab: lab.id } },
    ...makeWorkload('web', { serviceName: 'web', replicas: 3, ...spec }, podSpec),
  });
}

function untilReady(replicas: number, extraFields: object = {}, timeoutMs = 45_000) {
  return (lab: Lab) =>
    lab.untilMatches(
      'statefulsets',
      'web',
      { status: { replicas, readyReplicas: replicas || absent, ...extraFields } },
      timeoutMs,
    );
}

/**
 * Sets the annotation `step` in the pod template. This starts a rolling update, and shows which pods have
 * been updated.
 */
function setStepAnnotation(lab: Lab, value: string | null, extraFields: object = {}): Promise<ApiObject> {
  const annotations = { step: value };
  return lab.patch('statefulsets', 'web', {
    spec: { template: { metadata: { annotations } }, ...extraFields },
  });
}

async function readStepAnnotations(lab: Lab): Promise<unknown[]> {
  const steps: unknown[] = [];
  for (const index of [0, 1, 2])
    steps.push((await lab.read('pods', `web-${index}`)).metadata.annotations?.step);
  return steps;
}

async function untilStepAnnotations(lab: Lab, expectedSteps: readonly unknown[]): Promise<void> {
  await lab.retryUntilNoProblem(
    async () => {
      const steps = await readStepAnnotations(lab);
      return steps.every((step, index) => step === expectedSteps[index])
        ? undefined
        : `are ${steps.map(String).join(', ')}`;
    },
    'the steps of the pods',
    45_000,
  );
}

const statefulSetChecks: readonly ConformanceCheck[] = [
  check('a StatefulSet starts and ends pods in order', async (lab) => {
    const watch = await lab.watch('pods');
    await createStatefulSet(lab);
    await untilReady(3)(lab);
    await lab.patch('statefulsets', 'web', { spec: { replicas: 0 } }, { sub: 'scale' });
    await lab.untilListMatches('pods', undefined, []);
    await watch.until({ type: 'DELETED', object: { metadata: { name: 'web-0' } } });
    const podNames = ['web-0', 'web-1', 'web-2'];
    const deletions = [...podNames].reverse().map((name) => `DELETED ${name}`);
    const changes = watch.summary.filter((line) => !line.startsWith('MODIFIED'));
    expect(changes, [...podNames.map((name) => `ADDED ${name}`), ...deletions]);
  }),
  check('a StatefulSet waits for a pod that is not ready', async (lab) => {
    await createStatefulSet(lab, { replicas: 2 }, fileReadinessSpec);
    await lab.untilMatches('pods', 'web-0', { status: { phase: 'Running' } });
    await lab.sleep(1_500);
    expect((await lab.list('pods')).items, [{ metadata: { name: 'web-0' } }]);
  }),
  check('a parallel StatefulSet does not wait', async (lab) => {
    await createStatefulSet(lab, { replicas: 2, podManagementPolicy: 'Parallel' }, fileReadinessSpec);
    const runningPod = { status: { phase: 'Running' } };
    await lab.untilListMatches('pods', undefined, [runningPod, runningPod]);
    await lab.patch('statefulsets', 'web', { spec: { replicas: 4 } }, { sub: 'scale' });
    await lab.untilListMatches('pods', undefined, [runningPod, runningPod, runningPod, runningPod]);
    await lab.patch('statefulsets', 'web', { spec: { replicas: 0 } }, { sub: 'scale' });
    await lab.untilListMatches('pods', undefined, []);
  }),
  check('a StatefulSet makes a rejected pod again', async (lab) => {
    const ports = [{ containerPort: 80, hostPort: 54_322 }];
    await startPod(lab, { name: 'first', container: { ports } });
    const nodeName = fieldAt(await untilRunning(lab, 'first'), 'spec.nodeName');
    const containers = [{ name: 'main', image: busybox, command: ['sleep', '3600'], ports }];
    const watch = await lab.watch('pods', { labelSelector: 'app=web' });
    await createStatefulSet(lab, { replicas: 1 }, { nodeName, containers });
    await watch.until({ object: { status: { phase: 'Failed' } } });
    await watch.until({ type: 'DELETED' });
    await lab.remove('pods', 'first');
    await untilReady(1)(lab);
  }),
  check('a StatefulSet is patched and deleted by label', async (lab) => {
    await createStatefulSet(lab, { replicas: 1 });
    await untilReady(1)(lab);
    await setStepAnnotation(lab, 'two', { replicas: 2 });
    await untilReady(2, { updatedReplicas: 2 })(lab);
    await lab.removeByLabel('statefulsets', `lab=${lab.id}`);
    await lab.untilGone('statefulsets', 'web');
  }),
  check('a StatefulSet updates pods from its partition on', async (lab) => {
    const updateStrategy = (partition: number) => ({
      updateStrategy: { type: 'RollingUpdate', rollingUpdate: { partition } },
    });
    await createStatefulSet(lab, updateStrategy(2));
    await untilReady(3)(lab);
    await setStepAnnotation(lab, 'two');
    await untilStepAnnotations(lab, [undefined, undefined, 'two']);
    await lab.remove('pods', 'web-0');
    await lab.sleep(300);
    await untilReady(3)(lab);
    expect(await readStepAnnotations(lab), [absent, absent, 'two'], 'after a deletion');
    await lab.patch('statefulsets', 'web', { spec: updateStrategy(0) });
    await untilStepAnnotations(lab, ['two', 'two', 'two']);
  }),
  check('a StatefulSet updates its pods and goes back', async (lab) => {
    await createStatefulSet(lab);
    const { status } = await untilReady(3)(lab);
    const firstRevision = fieldAt(status, 'currentRevision');
    await setStepAnnotation(lab, 'two');
    await untilStepAnnotations(lab, ['two', 'two', 'two']);
    const updatedSet = await untilReady(3, {
      currentRevision: (revision: unknown) => revision !== firstRevision,
    })(lab);
    expect(fieldAt(updatedSet, 'status.updateRevision'), fieldAt(updatedSet, 'status.currentRevision'));
    await setStepAnnotation(lab, null);
    await untilStepAnnotations(lab, [undefined, undefined, undefined]);
    await untilReady(3, { currentRevision: firstRevision, updateRevision: firstRevision })(lab);
  }),
];

async function createBudget(lab: Lab, minAvailable: number): Promise<void> {
  const selector = { matchLabels: { app: 'pod' } };
  await lab.create('poddisruptionbudgets', {
    metadata: { name: 'budget' },
    spec: { minAvailable, selector },
  });
}

const budgetChecks: readonly ConformanceCheck[] = [
  check('a PodDisruptionBudget blocks an eviction', async (lab) => {
    await startPod(lab);
    await untilRunning(lab);
    await createBudget(lab, 1);
    await lab.untilMatches('poddisruptionbudgets', 'budget', {
      status: { currentHealthy: 1, disruptionsAllowed: 0 },
    });
    const body = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: 'pod' } };
    const evict = () => lab.request('POST', lab.path('pods', 'pod', { sub: 'eviction' }), { body });
    await lab.expectRejected(429, /disruption budget/, evict());
    await lab.patch('poddisruptionbudgets', 'budget', { spec: { minAvailable: 0 } });
    await lab.untilMatches('poddisruptionbudgets', 'budget', { status: { disruptionsAllowed: 1 } });
    await evict();
    await lab.untilGone('pods', 'pod');
  }),
  check("a PodDisruptionBudget's status follows its pods", async (lab) => {
    await createBudget(lab, 1);
    await lab.untilMatches('poddisruptionbudgets', 'budget', {
      status: { expectedPods: 0, disruptionsAllowed: 0 },
    });
    for (const name of ['a', 'b']) await startPod(lab, { metadata: { name, labels: { app: 'pod' } } });
    await lab.untilMatches('poddisruptionbudgets', 'budget', {
      status: { expectedPods: 2, currentHealthy: 2, disruptionsAllowed: 1 },
    });
  }),
  baseCheck('a PodDisruptionBudget takes disrupted pods at /status', async (lab) => {
    await createBudget(lab, 1);
    await lab.untilMatches('poddisruptionbudgets', 'budget', { status: { observedGeneration: 1 } });
    const disruptedPods = { pod: '2026-01-02T03:04:05Z' };
    const subresource = { sub: 'status' };
    const withDisruptedPods = (current: ApiObject) => ({
      ...current,
      status: { ...propertiesOf(current.status), disruptedPods },
    });
    expect(await lab.replace('poddisruptionbudgets', 'budget', withDisruptedPods, subresource), {
      status: { disruptedPods },
    });
    const patch = { status: { disruptedPods: null } };
    const isEmpty = (value: unknown) => value === undefined || Object.keys(propertiesOf(value)).length === 0;
    expect(await lab.patch('poddisruptionbudgets', 'budget', patch, subresource), {
      status: { disruptedPods: isEmpty },
    });
  }),
];

/** Checks that each pod of a controller responds with its own name through the apiserver's proxy. */
const proxyChecks = (['replicasets', 'replicationcontrollers'] as const).map((plural) =>
  check(
    `pods of ${plural === 'replicasets' ? 'ReplicaSets' : 'ReplicationControllers'} answer through the proxy`,
    async (lab) => {
      // This pod only supplies the HTTP server container, which is copied into the workload's template.
      const { spec } = await startServer(lab, 'model', { app: 'model' });
      const container = propertiesOf(valueAt(spec, 'containers', 0));
      const env = [{ name: 'NAME', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } }];
      const { volumeMounts: _, ...containerFields } = container;
      const manifest = makeWorkload(
        'web',
        { replicas: 2 },
        { containers: [{ ...containerFields, name: 'main', env }] },
      );
      const selector = plural === 'replicasets' ? {} : { selector: { app: 'web' } };
      await lab.create(plural, {
        metadata: { name: 'web' },
        spec: { ...propertiesOf(manifest.spec), ...selector },
      });
      const readyPod = { status: { conditions: including({ type: 'Ready', status: 'True' }) } };
      for (const { metadata } of await lab.untilListMatches('pods', 'app=web', [readyPod, readyPod])) {
        const { text } = await lab.rawRequest(
          'GET',
          `${lab.path('pods', `${metadata.name}:8080`, { sub: 'proxy' })}/`,
        );
        expect(text, new RegExp(`^${metadata.name} `));
      }
    },
  ),
);

export const statefulAppChecks: readonly ConformanceCheck[] = [
  ...statefulSetChecks,
  ...budgetChecks,
  ...proxyChecks,
];
