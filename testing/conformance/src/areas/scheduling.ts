// Conformance checks for scheduling, preemption and LimitRanges. Each check receives a `Lab`: an API client
// with a separate namespace, named `lab.id`. Object names also default to `lab.id`.

import { type ConformanceCheck, checkFactoryFor } from '../contract.js';
import type { Lab } from '../lab.js';
import { absent, expect, fieldAt, including } from '../match.js';
import { createUnscheduledPod, startPod } from '../pods.js';

const check = checkFactoryFor('scheduling');
const scheduledPod = { spec: { nodeName: /./ } };
const unschedulablePod = {
  status: { conditions: including({ type: 'PodScheduled', status: 'False', reason: 'Unschedulable' }) },
};

/**
 * Creates a Node without a kubelet and taints it, so that only this check's pods are scheduled there. The
 * Node stays Ready until the node monitor grace period expires.
 */
async function createTestNode(lab: Lab, extraResources: Record<string, string> = {}): Promise<void> {
  await lab.create('nodes', {
    metadata: { labels: { lab: lab.id } },
    spec: { taints: [{ key: 'lab', value: lab.id, effect: 'NoSchedule' }] },
  });
  const now = `${new Date().toISOString().slice(0, 19)}Z`;
  const times = { lastHeartbeatTime: now, lastTransitionTime: now };
  const readyCondition = {
    type: 'Ready',
    status: 'True',
    reason: 'KubeletReady',
    message: 'ready',
    ...times,
  };
  const allocatable = { cpu: '4', memory: '8Gi', pods: '20', ...extraResources };
  const status = { capacity: allocatable, allocatable, conditions: [readyCondition] };
  await lab.patch('nodes', lab.id, { status }, { sub: 'status', type: 'strategic' });
  const hasOnlyTestTaint = (taints: unknown) => Array.isArray(taints) && taints.length === 1;
  await lab.untilMatches('nodes', lab.id, { spec: { taints: hasOnlyTestTaint } });
}

/** The fields that place a pod on the Node from `createTestNode`. */
function onTestNode(lab: Lab, spec: object = {}): object {
  return { nodeSelector: { lab: lab.id }, tolerations: [{ key: 'lab', operator: 'Exists' }], ...spec };
}

function withCpu(amount: string): object {
  return { resources: { requests: { cpu: amount }, limits: { cpu: amount } } };
}

async function createPriorityClass(lab: Lab, value: number): Promise<string> {
  const name = `${lab.id}-${value}`;
  await lab.create('priorityclasses', { metadata: { name }, value });
  // Admission reads PriorityClasses from a cache, so a new class takes effect with a delay.
  const pod = { spec: { priorityClassName: name, containers: [{ name: 'c', image: 'none' }] } };
  await lab.retryUntilNoProblem(
    () => lab.create('pods', pod, { query: { dryRun: 'All' } }).then(() => undefined),
    'a pod of the new class',
  );
  return name;
}

/**
 * A node with 4 CPUs runs pods of low and medium priority. A new pod that needs 2 CPUs must preempt the
 * low-priority pod.
 */
async function checkPreemption(
  lab: Lab,
  preemptorSpec: object,
  namespace = lab.id,
  finalizers: string[] = [],
): Promise<void> {
  await createTestNode(lab);
  lab.onTeardown(() => lab.patch('pods', 'low', { metadata: { finalizers: null } }));
  const lowPriority = { priorityClassName: await createPriorityClass(lab, 1) };
  const mediumPriority = { priorityClassName: await createPriorityClass(lab, 100) };
  await startPod(lab, {
    name: 'low',
    container: withCpu('2'),
    spec: onTestNode(lab, lowPriority),
    metadata: { finalizers },
  });
  await startPod(lab, { name: 'middle', container: withCpu('2'), spec: onTestNode(lab, mediumPriority) });
  await lab.untilMatches('pods', 'low', scheduledPod);
  await lab.untilMatches('pods', 'middle', scheduledPod);
  const spec = {
    containers: [{ name: 'main', image: 'busybox', ...withCpu('2') }],
    ...onTestNode(lab, preemptorSpec),
  };
  const metadata = { name: lab.id };
  lab.onTeardown(() => lab.remove('pods', lab.id, { gracePeriodSeconds: 0 }, { namespace }));
  await lab.create('pods', { metadata, spec: { terminationGracePeriodSeconds: 0, ...spec } }, { namespace });
  if (finalizers.length > 0) {
    const disruptionCondition = { type: 'DisruptionTarget', status: 'True', reason: 'PreemptionByScheduler' };
    await lab.untilMatches('pods', 'low', {
      metadata: { deletionTimestamp: /./ },
      status: { conditions: including(disruptionCondition) },
    });
    await lab.patch('pods', 'low', { metadata: { finalizers: null } });
  }
  await lab.untilGone('pods', 'low');
  await lab.untilMatches('pods', lab.id, scheduledPod, undefined, { namespace });
  expect(await lab.read('pods', 'middle'), { metadata: { deletionTimestamp: absent } });
}

function withHostPort(hostIP?: string): object {
  return {
    ports: [
      { containerPort: 80, hostPort: 54_321, protocol: 'TCP', ...(hostIP === undefined ? {} : { hostIP }) },
    ],
  };
}

export const schedulingChecks: readonly ConformanceCheck[] = [
  check('a LimitRange sets defaults and refuses the rest', async (lab) => {
    const limitRangeSpec = (maxCpu: string) => ({
      limits: [
        {
          type: 'Container',
          min: { cpu: '50m' },
          max: { cpu: maxCpu },
          default: { cpu: '500m' },
          defaultRequest: { cpu: '100m' },
        },
      ],
    });
    await lab.create('limitranges', { spec: limitRangeSpec('1') });
    await lab.retryUntilNoProblem(async () => {
      const pod = await createUnscheduledPod(lab, { name: `try-${Date.now()}` });
      return fieldAt(pod, 'spec.containers.0.resources.requests.cpu') === '100m'
        ? undefined
        : 'has no defaults';
    }, 'a new pod');
    const resources = { requests: { cpu: '100m' }, limits: { cpu: '500m' } };
    expect(await createUnscheduledPod(lab), { spec: { containers: [{ resources }] } });
    await lab.expectRejected(
      403,
      /minimum cpu usage/,
      createUnscheduledPod(lab, { name: 'small', container: withCpu('10m') }),
    );
    await lab.expectRejected(
      403,
      /maximum cpu usage/,
      createUnscheduledPod(lab, { name: 'large', container: withCpu('2') }),
    );
    await lab.replace('limitranges', lab.id, (current) => ({ ...current, spec: limitRangeSpec('3') }));
    await lab.retryUntilNoProblem(async () => {
      await createUnscheduledPod(lab, { name: 'larger', container: withCpu('2') });
      return undefined;
    }, 'a pod within the new range');
  }),
  check('a pod that asks for too much stays Pending', async (lab) => {
    await createTestNode(lab);
    await startPod(lab, { name: 'first', container: withCpu('3'), spec: onTestNode(lab) });
    await lab.untilMatches('pods', 'first', scheduledPod);
    await startPod(lab, { name: 'second', container: withCpu('2'), spec: onTestNode(lab) });
    await lab.untilMatches('pods', 'second', unschedulablePod);
  }),
  check('a nodeSelector finds its node', async (lab) => {
    await createTestNode(lab);
    await startPod(lab, { spec: onTestNode(lab) });
    await lab.untilMatches('pods', 'pod', { spec: { nodeName: lab.id } });
  }),
  check('a nodeSelector without a node keeps the pod Pending', async (lab) => {
    await startPod(lab, { spec: { nodeSelector: { lab: 'none' } } });
    await lab.untilMatches('pods', 'pod', unschedulablePod);
  }),
  check('a hostPort without a hostIP conflicts with the same port on 127.0.0.1', async (lab) => {
    await createTestNode(lab);
    await startPod(lab, { name: 'first', container: withHostPort(), spec: onTestNode(lab) });
    await lab.untilMatches('pods', 'first', scheduledPod);
    await startPod(lab, { name: 'second', container: withHostPort('127.0.0.1'), spec: onTestNode(lab) });
    await lab.untilMatches('pods', 'second', unschedulablePod);
  }),
  check('preemption evicts no more pods than needed', async (lab) => {
    const resourceName = 'example.com/place';
    await createTestNode(lab, { [resourceName]: '5' });
    const withRequest = (count: string) => ({
      resources: { requests: { [resourceName]: count }, limits: { [resourceName]: count } },
    });
    // These pods use 4 of the node's 5 units. A new pod that needs 4 units must preempt priorities 1 and 2,
    // but not 3.
    const requestsByPriority = { 1: '2', 2: '1', 3: '1' };
    for (const [value, count] of Object.entries(requestsByPriority)) {
      const priorityClassName = await createPriorityClass(lab, Number(value));
      await startPod(lab, {
        name: `of-${value}`,
        container: withRequest(count),
        spec: onTestNode(lab, { priorityClassName }),
      });
      await lab.untilMatches('pods', `of-${value}`, scheduledPod);
    }
    const priorityClassName = await createPriorityClass(lab, 4);
    await startPod(lab, {
      name: 'of-4',
      container: withRequest('4'),
      spec: onTestNode(lab, { priorityClassName }),
    });
    await lab.untilMatches('pods', 'of-4', scheduledPod);
    await Promise.all([lab.untilGone('pods', 'of-1'), lab.untilGone('pods', 'of-2')]);
    expect(await lab.read('pods', 'of-3'), { metadata: { deletionTimestamp: absent } });
  }),
  check("a PriorityClass's value is fixed", async (lab) => {
    await lab.create('priorityclasses', { value: 7, description: 'first' });
    const withDescription = (description: string) => ({ value: 7, description });
    expect(await lab.patch('priorityclasses', lab.id, { description: 'second' }), withDescription('second'));
    const changeDescription = (current: object) => ({ ...current, description: 'third' });
    expect(await lab.replace('priorityclasses', lab.id, changeDescription), withDescription('third'));
    await lab.expectRejected(422, /value/, lab.patch('priorityclasses', lab.id, { value: 8 }));
  }),
  check('a pod takes the place of the least important one', async (lab) => {
    await checkPreemption(lab, { priorityClassName: await createPriorityClass(lab, 1_000) });
  }),
  check('a critical pod takes the place of the least important one', (lab) =>
    checkPreemption(lab, { priorityClassName: 'system-cluster-critical' }, 'kube-system'),
  ),
  check('a preempted pod gets the condition DisruptionTarget', async (lab) => {
    await checkPreemption(lab, { priorityClassName: await createPriorityClass(lab, 1_000) }, lab.id, [
      'example.com/lab',
    ]);
  }),
];
