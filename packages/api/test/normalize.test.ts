import t from 'tap';
import {
  endpointSliceKind,
  normalize,
  podKind,
  replicaSetKind,
  sameStatus,
  withNulls,
  withoutNulls,
} from '../src/index.js';

t.test('normalize adds the empty values that Go serializes, and removes those that Go omits', async (t) => {
  const pod = {
    metadata: { name: 'p', labels: {}, annotations: { a: '' }, finalizers: [] },
    spec: {
      containers: [{ name: 'c', env: [], tty: false }],
      priority: 0,
      volumes: [{ name: 'v', emptyDir: {} }],
    },
    status: { containerStatuses: [{ name: 'c' }] },
  };
  normalize(podKind.schema, pod);
  t.strictSame(pod, {
    metadata: { name: 'p', annotations: { a: '' } },
    spec: { containers: [{ name: 'c', resources: {} }], priority: 0, volumes: [{ name: 'v', emptyDir: {} }] },
    status: {
      containerStatuses: [
        { name: 'c', state: {}, lastState: {}, ready: false, restartCount: 0, image: '', imageID: '' },
      ],
    },
  });
});

t.test('values without a schema are not changed', async (t) => {
  const revision = { data: { list: [], map: {}, none: null }, revision: 1 };
  normalize('io.k8s.api.apps.v1.ControllerRevision', revision);
  t.strictSame(revision.data, { list: [], map: {}, none: null });
});

t.test('withNulls adds the nulls that Go serializes, and withoutNulls removes them', async (t) => {
  const pod = { status: { conditions: [{ type: 'Ready' }] } };
  const servedPod = withNulls(podKind, pod);
  t.strictSame(servedPod.status.conditions, [
    { type: 'Ready', lastProbeTime: null, lastTransitionTime: null },
  ]);
  t.strictSame(withoutNulls(podKind, servedPod), pod);
  t.strictSame(withNulls(endpointSliceKind, { endpoints: [] }), { endpoints: null, ports: null });
  t.strictSame(withoutNulls(podKind, { spec: { containers: null } }), { spec: { containers: [] } });
});

t.test('statuses are equal if they differ only in omitted zeros', async (t) => {
  t.ok(sameStatus(replicaSetKind, { replicas: 0, readyReplicas: 0, conditions: [] }, { replicas: 0 }));
  t.notOk(sameStatus(replicaSetKind, { replicas: 0, terminatingReplicas: 0 }, { replicas: 0 }));
});
