// Tests the Reserve and PreBind steps of the VolumeBinding plugin. The StorageClass `made` has a dynamic
// provisioner.
import {
  type KubeObject,
  type PersistentVolume,
  type PersistentVolumeClaim,
  statusErrors,
} from '@kubelab/api';
import t from 'tap';
import { createPodInfo } from '../src/framework/pod-info.js';
import { volumeBinding } from '../src/plugins/volume-binding.js';
import { createCluster, listerOf, makePod } from './support.js';
import {
  boundPvc,
  makePv,
  makePvc,
  metadataFor,
  nodes,
  pinnedToNode,
  podWithPvcs,
  storageClasses,
} from './volume-objects.js';

const dynamicPvc = makePvc('data', { storageClassName: 'made' });
const pvcWithSelectedNode = {
  ...dynamicPvc,
  metadata: { annotations: { 'volume.kubernetes.io/selected-node': 'a' }, ...metadataFor('data') },
};

const atVersion = <T extends KubeObject>(object: T, resourceVersion: string): T => ({
  ...object,
  metadata: { ...object.metadata, resourceVersion },
});

/**
 * Runs Reserve on node `a` for a pod with these PVCs. The returned `bind` runs PreBind, and resolves with
 * 'bound' or the error message.
 */
function reserveNodeA(claims: PersistentVolumeClaim[], volumes: PersistentVolume[]) {
  const incomingPod = podWithPvcs(...claims.map(({ metadata }) => metadata.name));
  const state = { claims, volumes, pods: [incomingPod], nodes: [...nodes], nowMs: 0, onPoll: () => {} };
  const writes: string[] = [];
  const { handle, cache } = createCluster({
    nodes: state.nodes,
    listers: {
      storageClasses,
      claims: listerOf(claims),
      volumes: listerOf(volumes),
      pods: listerOf(state.pods),
    },
    actions: {
      selectNode: async (claim, name) => {
        writes.push(`${claim.metadata.name} on ${name}`);
        return atVersion(claim, '2');
      },
      bindVolume: async (chosenVolume, { metadata }) => {
        writes.push(`${metadata.name} gets ${chosenVolume.metadata.name}`);
        return atVersion(chosenVolume, '2');
      },
    },
  });
  const sleep = async (delayMs: number) => {
    state.nowMs += delayMs;
    if (state.nowMs > 10_000) throw new Error('the binding does not time out');
    state.onPoll();
  };
  const plugin = volumeBinding({ bindTimeoutSeconds: 2 }, { ...handle, sleep, now: () => state.nowMs });
  const info = createPodInfo(incomingPod);
  const reserve = (name: string) => {
    const nodeInfo = cache.node(name);
    return nodeInfo !== undefined && plugin.reserve?.(info, nodeInfo) === undefined;
  };
  reserve('a');
  return {
    state,
    writes,
    handle,
    reserve,
    bind: async () => (await plugin.preBind?.(info, 'a'))?.reasons.join() ?? 'bound',
  };
}

t.test('the smallest PVC gets the smallest volume', async (t) => {
  const claims = [
    makePvc('large', { resources: { requests: { storage: '2Gi' } } }),
    makePvc('small'),
    dynamicPvc,
  ];
  const { writes, bind, reserve } = reserveNodeA(
    claims,
    ['3Gi', '2Gi', '9Gi'].map((storage) => makePv(storage, { capacity: { storage } })),
  );
  t.ok(reserve('a'), 'the same PVCs may use their reservation again');
  await bind();
  t.strictSame(writes, ['small gets 2Gi', 'large gets 3Gi', 'data on a']);
});

t.test('a PVC keeps its chosen node until the binding times out', async (t) => {
  const { state, bind, reserve } = reserveNodeA([dynamicPvc], []);
  t.notOk(reserve('b'));
  t.strictSame([await bind(), state.nowMs], ['binding volumes: context deadline exceeded', 2_000]);
  t.ok(reserve('b'));
});

t.test('the wait for a volume ends as soon as its outcome is known', async (t) => {
  const cases: [(state: ReturnType<typeof reserveNodeA>['state']) => unknown, RegExp][] = [
    // Each row has a change that happens while PreBind waits, and the expected result. `fill` replaces the
    // list's only object.
    [({ claims }) => claims.fill(boundPvc('data', 'near')), /^bound$/],
    [({ claims }) => claims.fill(boundPvc('data', 'far')), /pv "far" node affinity doesn't match node "a"/],
    [({ claims }) => claims.fill(dynamicPvc), /provisioning failed for PVC "data"/],
    [({ claims }) => claims.pop(), /"data" not found/],
    [({ pods }) => pods.pop(), /pod does not exist any more/],
    [({ pods }) => pods.fill(makePod('p', { deleting: true })), /pod does not exist any more/],
    [({ nodes }) => nodes.shift(), /node "a" not found/],
  ];
  for (const [change, expected] of cases) {
    const { state, writes, bind } = reserveNodeA(
      [pvcWithSelectedNode],
      [makePv('near', pinnedToNode('a')), makePv('far', pinnedToNode('b'))],
    );
    state.onPoll = () => change(state);
    t.match(await bind(), expected);
    // PreBind returns after a single poll interval of 250 ms.
    t.strictSame([state.nowMs, writes], [250, []]);
  }
});

t.test('a refused write fails the binding, and an unexpected error is rethrown', async (t) => {
  const bindFailingWith = (error: Error) => {
    const { handle, bind } = reserveNodeA([dynamicPvc], []);
    handle.actions.selectNode = () => Promise.reject(error);
    return bind();
  };
  t.equal(await bindFailingWith(statusErrors.badRequest('no')), 'binding volumes: no');
  await t.rejects(bindFailingWith(new TypeError('bug')), TypeError);
});

t.test('a write that is undone between two polls ends the wait', async (t) => {
  const staticPvc = makePvc('data');
  const cases: [
    PersistentVolumeClaim,
    (state: ReturnType<typeof reserveNodeA>['state']) => unknown,
    RegExp,
  ][] = [
    [dynamicPvc, ({ claims }) => claims.fill(atVersion(dynamicPvc, '3')), /provisioning failed/],
    [
      staticPvc,
      ({ volumes }) => volumes.fill(atVersion(makePv('free'), '3')),
      /ClaimRef got reset for pv "free"/,
    ],
    [staticPvc, ({ volumes }) => volumes.pop(), /pv "free" not found/],
    [
      staticPvc,
      ({ claims }) => claims.fill({ ...staticPvc, metadata: { ...staticPvc.metadata, uid: 'new' } }),
      /replaced/,
    ],
  ];
  for (const [claim, change, expected] of cases) {
    const { state, bind } = reserveNodeA([claim], [makePv('free')]);
    state.onPoll = () => change(state);
    t.match(await bind(), expected);
    t.equal(state.nowMs, 250);
  }
});

t.test('a pod is not bound before the cache shows whether its node can reach the new volume', async (t) => {
  const { state, bind } = reserveNodeA([pvcWithSelectedNode], []);
  state.onPoll = () => {
    state.claims.fill(boundPvc('data', 'far'));
    if (state.nowMs === 1_000) state.volumes.push(makePv('far', pinnedToNode('b')));
  };
  t.match(await bind(), /pv "far" node affinity doesn't match node "a"/);
});
