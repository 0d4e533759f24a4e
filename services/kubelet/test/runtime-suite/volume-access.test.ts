// Tests the rules of PersistentVolumes that a kubelet enforces for pods that bypass the scheduler.

import t from 'tap';
import { createBoundPvc } from './behaviours/volume-ownership.js';
import { scriptContainer, TestNode, TestPod } from './harness.js';

const node = await TestNode.start('process');
t.teardown(() => node.destroy());

function createVolume(name: string, spec: object) {
  const hostPath = { path: `${node.directory}/${name}` };
  const volume = createBoundPvc(node, name, { hostPath, claimRef: { namespace: 'default', name }, ...spec });
  return (podName: string, script = 'exec sleep 300') =>
    TestPod.create(node, podName, {
      restartPolicy: 'Never',
      volumes: [{ name: 'v', ...volume }],
      containers: [scriptContainer(script, { volumeMounts: [{ name: 'v', mountPath: '/v' }] })],
    });
}

const isRunning = (pod: TestPod) => pod.containerStatus()?.state?.running !== undefined;
const mountFailureOf = (pod: TestPod) => pod.events().find((text) => text.startsWith('FailedMount'));

t.test('one pod at a time uses a ReadWriteOncePod volume, also after a restart of the kubelet', async (t) => {
  const createPod = createVolume('single', { accessModes: ['ReadWriteOncePod'] });
  await createPod('finished', 'true').untilTerminated();
  const [a, b] = [createPod('a'), createPod('b')];
  const holder = await a.until('one runs', () => [a, b].find(isRunning));
  const waiter = holder === a ? b : a;
  t.match(await waiter.until('refused', () => mountFailureOf(waiter)), /ReadWriteOncePod .* already in use/);
  await node.kubelet.stop();
  const latecomer = createPod('0-latecomer');
  await node.restart();
  await latecomer.until('refused', () => mountFailureOf(latecomer));
  t.strictSame([holder, waiter, latecomer].map(isRunning), [true, false, false]);
  await latecomer.delete(0);
  await holder.delete(0);
  await t.resolves(waiter.until('running', () => isRunning(waiter)));
});

t.test("a pod cannot mount another node's volume", async (t) => {
  const metadata = { name: 'node-1', labels: { zone: 'a' } };
  node.api.put('nodes', { apiVersion: 'v1', kind: 'Node', metadata });
  const createPodIn = (zone: string) => {
    const nodeSelectorTerms = [{ matchExpressions: [{ key: 'zone', operator: 'In', values: [zone] }] }];
    return createVolume(`zone-${zone}`, { nodeAffinity: { required: { nodeSelectorTerms } } })(`in-${zone}`);
  };
  const [here, elsewhere] = [createPodIn('a'), createPodIn('b')];
  await here.until('running', () => isRunning(here));
  t.match(await elsewhere.until('refused', () => mountFailureOf(elsewhere)), /NodeAffinity check failed/);
  t.notOk(isRunning(elsewhere));
});

t.test('a new pod cannot mount a PVC that is being deleted, or the volume of a former PVC', async (t) => {
  const createPod = createVolume('leaving', {});
  const user = createPod('user');
  await user.until('running', () => isRunning(user));
  for (const claim of node.api
    .list('persistentvolumeclaims')
    .filter(({ metadata }) => metadata.name === 'leaving'))
    node.api.put('persistentvolumeclaims', {
      ...claim,
      metadata: { deletionTimestamp: '2100-01-01T00:00:00Z', ...claim.metadata },
    });
  const late = createPod('late');
  t.match(await late.until('refused', () => mountFailureOf(late)), /PVC is being deleted/);
  const heir = createVolume('inherited', { claimRef: { name: 'inherited', uid: 'former' } })('heir');
  t.match(await heir.until('refused', () => mountFailureOf(heir)), /has the UID former/);
  t.strictSame([user, late, heir].map(isRunning), [true, false, false]);
  t.equal(mountFailureOf(user), undefined);
});
