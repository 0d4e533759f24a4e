import type { Deployment, Job, Node, Pod, ReplicaSet, StatefulSet } from '@kubelab/api';
import t from 'tap';
import { parseEditedObject } from '../page/src/objects/model/edited-object.js';
import {
  computeNodeLoads,
  isUnhealthyCondition,
  taintText,
  toNodeInfo,
  usageFractions,
} from '../page/src/objects/model/nodes.js';
import { scalePatch, withPreconditions } from '../page/src/objects/model/patches.js';
import { bytesText, cpuText, podTone, toPodInfo } from '../page/src/objects/model/pods.js';
import { progressOf } from '../page/src/objects/model/progress.js';
import { hasSameSpec, versionOf } from '../page/src/objects/model/seen-version.js';
import {
  groupByRevision,
  podsByOwner,
  toReplicaSetInfo,
  toWorkload,
} from '../page/src/objects/model/workloads.js';

const buildPod = (
  overrides: { metadata?: object; spec?: Partial<Pod['spec']>; status?: Pod['status'] } = {},
): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'p', namespace: 'n', uid: 'u', ...overrides.metadata },
  spec: { containers: [], nodeName: 'node-1', ...overrides.spec },
  ...(overrides.status === undefined ? {} : { status: overrides.status }),
});

t.test('the colour of a pod shows its most important problem', async (t) => {
  const readyStatus = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] };
  // Each case is a pod, its STATUS column, and the expected simplified state (tone), which selects the
  // colour.
  const cases: [Pod, string, string][] = [
    [buildPod({ status: readyStatus }), 'Running', 'ready'],
    [buildPod({ status: { phase: 'Running' } }), 'Running', 'starting'],
    [buildPod({ spec: { nodeName: '' } }), 'Pending', 'pending'],
    [buildPod({ status: { phase: 'Pending' } }), 'ContainerCreating', 'starting'],
    [buildPod({ status: { phase: 'Running' } }), 'CrashLoopBackOff', 'failed'],
    [buildPod({ status: { phase: 'Pending' } }), 'ErrImagePull', 'failed'],
    [buildPod({ status: { phase: 'Failed' } }), 'Evicted', 'failed'],
    [buildPod({ status: { phase: 'Succeeded' } }), 'Completed', 'done'],
    [buildPod({ status: readyStatus, metadata: { deletionTimestamp: 'now' } }), 'Terminating', 'deleting'],
  ];
  for (const [object, status, tone] of cases) t.equal(podTone(object, status), tone, status);
});

t.test('pod requests: containers and sidecars, or the largest init container, plus overhead', async (t) => {
  const buildContainer = (cpu: string, memory: string, overrides: object = {}) => ({
    name: 'c',
    resources: { requests: { cpu, memory } },
    ...overrides,
  });
  const podWithRequests = buildPod({
    spec: {
      containers: [buildContainer('100m', '64Mi'), buildContainer('0.4', '64Mi')],
      initContainers: [
        buildContainer('50m', '32Mi', { restartPolicy: 'Always' }),
        buildContainer('1', '1Mi'),
      ],
      overhead: { cpu: '10m' },
    },
  });
  const { cpu, memoryBytes } = toPodInfo(podWithRequests, '').requests;
  t.equal(cpu.toFixed(3), '1.060', 'the init container with the sidecar before it');
  t.equal(memoryBytes, (64 + 64 + 32) * 2 ** 20, 'the containers with the sidecar');
  t.strictSame(toPodInfo(podWithRequests, '').limits, { cpu: 0, memoryBytes: 0 }, 'overhead sets no limit');
  const podLevelSpec = { ...podWithRequests.spec, resources: { requests: { cpu: '2' } } };
  t.equal(toPodInfo(buildPod({ spec: podLevelSpec }), '').requests.cpu, 2.01, 'spec.resources comes first');
  t.strictSame([0, 0.25, 1.5, 2].map(cpuText), ['0', '250m', '1.5', '2']);
  t.strictSame([0, 512, 1536, 2 ** 30 * 12].map(bytesText), ['0', '512B', '1.5Ki', '12Gi']);
});

const buildDeployment = (
  spec: Partial<Deployment['spec']>,
  status: Deployment['status'],
  generation = 1,
): Deployment => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web', namespace: 'n', uid: 'd', generation },
  spec: {
    replicas: 3,
    selector: {},
    template: { spec: { containers: [{ name: 'c', image: 'web:2' }] } },
    ...spec,
  },
  ...(status === undefined ? {} : { status }),
});

t.test('the progress of a rollout is that of kubectl rollout status', async (t) => {
  const rolledOutStatus = {
    observedGeneration: 1,
    replicas: 3,
    updatedReplicas: 3,
    readyReplicas: 3,
    availableReplicas: 3,
  };
  const cases: [Deployment, string, RegExp][] = [
    [buildDeployment({}, rolledOutStatus), 'complete', /successfully rolled out/],
    [buildDeployment({}, rolledOutStatus, 2), 'progressing', /to be observed/],
    [
      buildDeployment({}, { ...rolledOutStatus, updatedReplicas: 1 }),
      'progressing',
      /1 out of 3 new replicas/,
    ],
    [buildDeployment({}, { ...rolledOutStatus, replicas: 4 }), 'progressing', /1 old replicas are pending/],
    [
      buildDeployment({}, { ...rolledOutStatus, availableReplicas: 2 }),
      'progressing',
      /2 of 3 updated replicas/,
    ],
    [buildDeployment({ paused: true }, { ...rolledOutStatus, updatedReplicas: 1 }), 'paused', /1 out of 3/],
    [buildDeployment({ replicas: 0 }, { observedGeneration: 1 }), 'complete', /successfully rolled out/],
    [
      buildDeployment(
        {},
        {
          ...rolledOutStatus,
          conditions: [
            { type: 'Progressing', status: 'False', reason: 'ProgressDeadlineExceeded', message: 'too late' },
          ],
        },
      ),
      'stalled',
      /exceeded its progress deadline/,
    ],
  ];
  for (const [object, state, text] of cases) {
    const progress = progressOf(object);
    t.equal(progress.state, state, progress.text);
    t.match(progress.text, text);
  }
  const statefulSet: StatefulSet = {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name: 's', generation: 1 },
    spec: {
      replicas: 3,
      selector: {},
      serviceName: 's',
      template: {},
      updateStrategy: { type: 'RollingUpdate', rollingUpdate: { partition: 2 } },
    },
    status: {
      replicas: 3,
      observedGeneration: 1,
      readyReplicas: 3,
      updatedReplicas: 1,
      currentRevision: 'a',
      updateRevision: 'b',
    },
  };
  t.equal(progressOf(statefulSet).state, 'complete', 'only pods from the partition on are updated');
  const job: Job = {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name: 'j' },
    spec: { completions: 5, template: {} },
    status: { active: 2, succeeded: 1, failed: 1 },
  };
  t.has(progressOf(job), { label: 'Running', text: 'Completions 1/5, 2 running, 1 failed' });
  const workQueue = { ...job, spec: { parallelism: 4, template: {} } };
  t.match(progressOf(workQueue).text, 'Completions 1/1 of 4', 'one success completes a work queue');
  const conditions = [{ type: 'FailureTarget', status: 'True', message: 'too many failures' }];
  const failing: Job = { ...job, status: { failed: 3, conditions } };
  t.has(progressOf(failing), {
    label: 'FailureTarget',
    text: 'Completions 0/5, 3 failed: too many failures',
  });
});

t.test('revisions are shown side by side with their pods', async (t) => {
  const buildReplicaSet = (name: string, revision: string, replicas: number): ReplicaSet => ({
    apiVersion: 'apps/v1',
    kind: 'ReplicaSet',
    metadata: {
      name,
      namespace: 'n',
      uid: name,
      annotations: { 'deployment.kubernetes.io/revision': revision },
      ownerReferences: [
        { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web', uid: 'd', controller: true },
      ],
    },
    spec: { replicas, selector: {} },
  });
  const podOwnedBy = (name: string, owner: string) =>
    toPodInfo(
      buildPod({
        metadata: {
          name,
          ownerReferences: [{ apiVersion: '', kind: '', name: owner, uid: owner, controller: true }],
        },
      }),
      'Running',
    );
  const groups = groupByRevision(
    toWorkload('Deployment', buildDeployment({}, undefined)),
    [buildReplicaSet('c', '3', 2), buildReplicaSet('a', '1', 0), buildReplicaSet('b', '2', 1)].map(
      toReplicaSetInfo,
    ),
    podsByOwner([podOwnedBy('one', 'b'), podOwnedBy('two', 'c'), podOwnedBy('other', 'z')]),
  );
  t.strictSame(
    groups.map(({ title, isNewest, pods }) => [title, isNewest, pods.map(({ name }) => name)]),
    [
      ['Revision 2', false, ['one']],
      ['Revision 3', true, ['two']],
    ],
    'empty old revisions are left out',
  );
});

const seenMetadata = { uid: 'a', resourceVersion: '7' };
const seenVersion = versionOf({ metadata: { ...seenMetadata, generation: 3 } });

t.test('patches carry the version that the user saw', async (t) => {
  t.strictSame(withPreconditions(scalePatch(2), seenVersion), {
    spec: { replicas: 2 },
    metadata: seenMetadata,
  });
});

t.test('a newer version has the same spec only if its UID and its generation say so', async (t) => {
  const newer = { ...seenVersion, resourceVersion: '8' };
  t.ok(hasSameSpec(seenVersion, newer));
  t.notOk(hasSameSpec(seenVersion, { ...newer, generation: 4 }));
  t.notOk(hasSameSpec(seenVersion, { ...newer, uid: 'b' }));
  t.notOk(hasSameSpec({ ...seenVersion, generation: undefined }, { ...newer, generation: undefined }));
});

t.test("the editor's text is one object, and cannot change the version", async (t) => {
  for (const text of ['metadata: {}', '---\nmetadata: {uid: b, resourceVersion: "9"}\n---\n# nothing\n'])
    t.strictSame(parseEditedObject(text, seenVersion), { metadata: seenMetadata });
  t.throws(() => parseEditedObject('metadata: {}\n---\nmetadata: {}', seenVersion), /2 YAML documents/);
  for (const text of ['', '- a', 'kind: Pod'])
    t.throws(() => parseEditedObject(text, seenVersion), /must be an object with metadata/);
  t.throws(() => parseEditedObject('metadata: {}\na: 1\na: 2', seenVersion), /line 3/);
});

t.test('the load of a node is the requests of its pods, except finished ones', async (t) => {
  const node: Node = {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name: 'node-1' },
    spec: { taints: [{ key: 'a', value: 'b', effect: 'NoSchedule' }] },
    status: {
      allocatable: { cpu: '2', memory: '1Gi', pods: '110' },
      conditions: [
        { type: 'Ready', status: 'Unknown' },
        { type: 'DiskPressure', status: 'False' },
      ],
    },
  };
  const podWithRequests = (status: Pod['status'], cpu: string) =>
    toPodInfo(
      buildPod({
        spec: { containers: [{ name: 'c', resources: { requests: { cpu } } }] },
        ...(status === undefined ? {} : { status }),
      }),
      '',
    );
  const usageByNode = new Map([['node-1', { cpu: 0.1, memoryBytes: 5 }]]);
  const [load] = computeNodeLoads(
    [toNodeInfo(node, 'NotReady')],
    [
      podWithRequests({ phase: 'Running' }, '500m'),
      podWithRequests({ phase: 'Succeeded' }, '1'),
      podWithRequests({ phase: 'Failed' }, '900m'),
    ],
    usageByNode,
  );
  t.equal(load?.requests.cpu, 0.5);
  t.equal(load?.pods.length, 1);
  t.equal(load?.used?.cpu, 0.1);
  t.equal(load?.node.podsMax, 110);
  t.equal(load?.node.ready, false);
  t.strictSame(load?.node.conditions.map(isUnhealthyCondition), [true, false]);
  t.strictSame(
    [
      isUnhealthyCondition({ type: 'NetworkPolicies', status: 'True' }),
      isUnhealthyCondition({ type: 'ResourceLimits', status: 'False' }),
    ],
    [false, false],
  );
  t.strictSame(load?.node.taints.map(taintText), ['a=b:NoSchedule']);
  // The arguments are the requested, used and allocatable amounts.
  t.strictSame(usageFractions(3, 1, 2), { requested: 1, used: 0.5, isOvercommitted: true });
  t.strictSame(usageFractions(0, undefined, 0), { requested: 0, used: undefined, isOvercommitted: false });
});
