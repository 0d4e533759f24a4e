// Writes by nodes, whose contents the admission plugin NodeRestriction checks.

import type { RandomChoice } from '../../random/pick.js';
import type { AccessCase, CaseGenerator } from '../contract.js';
import { pickNode } from '../identities.js';

type Write = Omit<AccessCase, 'as'>;

const podsPath = '/api/v1/namespaces/a/pods';
const owner = { apiVersion: 'v1', kind: 'Node', name: 'a', uid: 'uid(nodes/a)', controller: true };
const labelPatch = { metadata: { labels: { a: 'b' } } };
const post = (path: string, body: object): Write => ({ method: 'POST', path, body });
const patch = (path: string, body: object): Write => ({ method: 'PATCH', path, body });
const remove = (path: string): Write => ({ method: 'DELETE', path });

function nodeWrite(pick: RandomChoice): Write {
  const name = pick('a', 'a', 'a', 'b', 'new');
  const domain = pick('', 'a.', 'node.', 'a.kubelet.', 'node-role.', 'node-restriction.', 'topology.', 'not');
  const label = `${domain}${pick('kubernetes.io', 'kubernetes.io', 'k8s.io')}/${pick('pool', 'zone', 'os')}`;
  const body = {
    metadata: {
      name,
      ...pick({}, { labels: { [label]: pick('b', 'b', '', null) } }),
      ...pick({}, {}, {}, { ownerReferences: [owner] }),
    },
    spec: pick<object>(
      {},
      {},
      { unschedulable: true },
      { taints: pick([], [{ key: 'a', effect: 'NoSchedule' }]) },
    ),
  };
  const path = `/api/v1/nodes/${name}`;
  return pick(
    post('/api/v1/nodes', body),
    patch(path, body),
    patch(path, body),
    patch(`${path}/status`, body),
    remove(pick(path, '/api/v1/nodes')),
  );
}

function mirrorPodWrite(pick: RandomChoice): Write {
  const ownerChange = pick<object>(
    { name: 'b' },
    { uid: 'old' },
    { controller: false },
    { blockOwnerDeletion: true },
  );
  const volume = pick<object>(
    { emptyDir: {} },
    { hostPath: { path: '/a' } },
    { secret: { secretName: 'b' } },
    { configMap: { name: 'b' } },
    { persistentVolumeClaim: { claimName: 'b' } },
    { csi: { driver: 'a' } },
    { azureFile: { secretName: 'b', shareName: 'b' } },
    {
      projected: {
        sources: [pick<object>({ serviceAccountToken: { path: 'a' } }, { configMap: { name: 'b' } })],
      },
    },
  );
  const reference = pick<object>(
    { serviceAccountName: 'a' },
    { imagePullSecrets: [{ name: 'b' }] },
    { resourceClaims: [{ name: 'a', [pick('resourceClaimName', 'resourceClaimTemplateName')]: 'b' }] },
  );
  return post(podsPath, {
    metadata: {
      name: 'new',
      annotations: { 'kubernetes.io/config.mirror': pick('a', 'a', 'a', '', undefined) },
      ownerReferences: pick(
        [owner],
        [owner],
        [owner],
        pick([], [owner, { ...owner, uid: 'b' }], [{ ...owner, ...ownerChange }]),
      ),
    },
    spec: {
      nodeName: pick('a', 'a', 'a', 'a', 'b'),
      containers: [{ name: 'a', image: 'a' }],
      ...pick({}, { volumes: [{ name: 'a', ...volume }] }, reference),
    },
  });
}

function podWrite(pick: RandomChoice): Write {
  const name = pick('a', 'a', 'b', 'mirror', 'pending', 'new');
  const path = `${podsPath}/${name}`;
  const change = pick<object>(
    labelPatch,
    { metadata: { annotations: { a: 'b' } } },
    { status: { message: 'a' } },
    { status: { resourceClaimStatuses: [{ name: 'b', resourceClaimName: 'b' }] } },
  );
  return pick(
    patch(`${path}/status`, change),
    patch(path + pick('', '/status', '/resize', '/ephemeralcontainers'), change),
    remove(pick(path, path, podsPath)),
    post(`${path}/eviction`, { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } }),
    post(`${path}/binding`, { metadata: { name }, target: { name: 'a' } }),
  );
}

function pvcWrite(pick: RandomChoice): Write {
  const path = `/api/v1/namespaces/a/persistentvolumeclaims/${pick('a', 'b')}`;
  const status = pick<object>(
    { capacity: { storage: '2Gi' } },
    { conditions: [{ type: 'Resizing', status: 'True' }] },
    { allocatedResourceStatuses: { storage: 'NodeResizeInProgress' } },
    { phase: 'Lost' },
  );
  const change = pick<object>({ status }, { status }, labelPatch, { spec: { volumeName: 'b' } });
  return pick(patch(`${path}/status`, change), pick(patch(path, change), remove(path)));
}

function perNodeObjectWrite(pick: RandomChoice): Write {
  const name = pick('a', 'b', 'new');
  const placement = pick<object>({ nodeName: 'a' }, { nodeName: 'b' }, { allNodes: true });
  const [collection, spec] = pick<[string, object]>(
    [`/apis/coordination.k8s.io/v1/namespaces/${pick('kube-node-lease', 'kube-node-lease', 'a')}/leases`, {}],
    ['/apis/storage.k8s.io/v1/csinodes', { drivers: [] }],
    [
      '/apis/resource.k8s.io/v1/resourceslices',
      { driver: 'a.test', pool: { name, resourceSliceCount: 1 }, ...placement },
    ],
  );
  return pick(
    post(collection, { metadata: { name }, spec }),
    patch(`${collection}/${name}`, labelPatch),
    remove(`${collection}/${name}`),
    remove(`${collection}?fieldSelector=${pick('', 'spec.nodeName=a', 'metadata.name=a')}`),
  );
}

export const restrictedWrite: CaseGenerator = (pick) => ({
  as: pick(pickNode(pick), pickNode(pick), 'strongNode'),
  ...pick(nodeWrite, mirrorPodWrite, podWrite, pvcWrite, perNodeObjectWrite)(pick),
});
