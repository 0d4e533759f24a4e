// Tests managedFields tracking. `apply` and `update` take the kind, the field manager, the stored object
// (undefined for a create) and the request body. A number passed to `update` or `writeContext` is the time of
// the write in minutes.

import t from 'tap';
import {
  applyIntent,
  configMapKind,
  decodeObject,
  deploymentKind,
  findKind,
  fromStored,
  podKind,
  trackUpdate,
} from '../../src/index.js';
import {
  apply,
  catchConflict,
  configMapWith,
  deployment,
  fieldsOwnedBy,
  managersOf,
  update,
  writeContext,
} from './apply-support.js';

t.test('fields without a manager are assigned to the manager "before-first-apply"', async (t) => {
  const { object: live } = decodeObject(configMapKind, configMapWith({ a: '1' }));
  t.match(
    catchConflict(() => apply(configMapKind, 'one', live, configMapWith({ a: '2' }))).message,
    /conflict with "before-first-apply" using v1: \.data\.a$/,
  );
  const afterApply = apply(configMapKind, 'one', live, configMapWith({ a: '1' }));
  t.strictSame(managersOf(afterApply), ['one Apply', 'before-first-apply Update']);
});

t.test('the name, the namespace and server-set metadata have no manager', async (t) => {
  const metadata = { namespace: 'n', uid: 'u', resourceVersion: '1', generation: 1 };
  t.strictSame(
    fieldsOwnedBy(update(configMapKind, 'm', undefined, configMapWith({ a: '1' }, metadata)), 'm'),
    {
      'f:data': { '.': {}, 'f:a': {} },
    },
  );
});

t.test('each subresource has a separate managedFields entry', async (t) => {
  const afterFirst = update(deploymentKind, 'm', undefined, deployment({ replicas: 1 }));
  const updatedObject = structuredClone(afterFirst);
  updatedObject.status = { replicas: 1 };
  trackUpdate(writeContext(deploymentKind, 'm', 1, 'status'), { ...afterFirst, status: {} }, updatedObject);
  t.strictSame(
    updatedObject.metadata.managedFields?.map((entry) => [entry.subresource, entry.fieldsV1]),
    [
      [undefined, { 'f:spec': { 'f:replicas': {} } }],
      ['status', { 'f:status': { 'f:replicas': {} } }],
    ],
  );
});

t.test('beyond ten Update entries, the oldest are merged into the manager "ancient-changes"', async (t) => {
  let live = update(configMapKind, 'm00', undefined, configMapWith({ k00: '' }));
  const data: Record<string, string> = { k00: '' };
  for (let at = 1; at < 15; at += 1) {
    const name = String(at).padStart(2, '0');
    data[`k${name}`] = '';
    live = update(configMapKind, `m${name}`, live, configMapWith({ ...data }), at);
  }
  const entries = live.metadata.managedFields ?? [];
  t.equal(entries.length, 10);
  t.equal(entries[0]?.manager, 'ancient-changes');
  t.match(entries[0]?.fieldsV1, { 'f:data': { 'f:k00': {}, 'f:k05': {} } });
  t.equal(entries.at(-1)?.manager, 'm14');
});

t.test('empty managedFields remove all owners', async (t) => {
  const afterFirst = apply(configMapKind, 'one', undefined, configMapWith({ a: '1' }));
  for (const managedFields of [[{}], []]) {
    const clearedObject = update(
      configMapKind,
      'two',
      afterFirst,
      configMapWith({ a: '1' }, { managedFields }),
    );
    t.equal(clearedObject.metadata.managedFields, undefined);
  }
});

t.test('invalid managedFields from a client do not break the next apply', async (t) => {
  const invalidEntries = [
    { manager: 'x', operation: 'Update', fieldsV1: { 'k:{broken': {}, 'f:data': { 'f:a': {} } } },
    { manager: 'y', operation: 'Apply', fieldsV1: { 'f:data': 'text', 'v:': {} } },
  ];
  const { object: live } = decodeObject(
    configMapKind,
    configMapWith({ a: '1' }, { managedFields: invalidEntries }),
  );
  t.match(
    catchConflict(() => apply(configMapKind, 'one', live, configMapWith({ a: '2' }))).message,
    /\.data\.a$/,
  );
  t.strictSame(apply(configMapKind, 'one', live, configMapWith({ a: '2' }), { force: true }).data, {
    a: '2',
  });
});

t.test('a client may overwrite managedFields, but only with valid entries', async (t) => {
  const live = update(configMapKind, 'kubectl-client-side-apply', undefined, configMapWith({ a: '1' }));
  const entry = { ...live.metadata.managedFields?.[0], manager: 'kubectl', operation: 'Apply' as const };
  const overwriteManagedFields = (managedFields: object[]) => {
    const updatedObject = structuredClone(live);
    updatedObject.metadata.managedFields = managedFields;
    trackUpdate(writeContext(configMapKind, 'kubectl', 1), live, updatedObject);
    return managersOf(updatedObject);
  };
  t.strictSame(overwriteManagedFields([entry]), ['kubectl Apply']);
  t.strictSame(
    overwriteManagedFields([{ manager: 'kubectl' }]),
    ['kubectl-client-side-apply Update'],
    'an incomplete entry is ignored',
  );
});

t.test(
  'a manager that owned whole maps and lists through an update keeps the fields it applies',
  async (t) => {
    const body = {
      metadata: { name: 'd', labels: { a: 'b' } },
      spec: {
        selector: { matchLabels: { a: 'b' } },
        template: {
          metadata: { labels: { a: 'b' } },
          spec: { containers: [{ name: 'c', image: 'i', ports: [{ containerPort: 80 }] }] },
        },
      },
    };
    const createdObject = update(deploymentKind, 'kubectl', undefined, body);
    // kubectl turns its Update entries into Apply entries when it migrates to server-side apply.
    for (const entry of createdObject.metadata.managedFields ?? []) entry.operation = 'Apply';
    const { spec, metadata } = apply(deploymentKind, 'kubectl', createdObject, body, { minutes: 1 });
    t.strictSame([spec, metadata.labels], [createdObject.spec, createdObject.metadata.labels]);
  },
);

t.test('long lists with several managers take linear time', async (t) => {
  const podWith = (value: string, count: number, isReversed = false) => {
    const env = Array.from({ length: count }, (_, at) => ({ name: `A${at}`, value }));
    const container = { name: 'c', image: 'i', env: isReversed ? env.reverse() : env };
    return { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'a' }, spec: { containers: [container] } };
  };
  const cpuAtStart = process.cpuUsage();
  const afterFirst = applyIntent(
    { ...writeContext(podKind, 'a'), force: false },
    undefined,
    podWith('x', 4_000),
  );
  const afterSecond = applyIntent(
    { ...writeContext(podKind, 'b'), force: true },
    afterFirst,
    podWith('y', 4_000, true),
  );
  const changedObject = podWith('z', 4_000);
  trackUpdate(writeContext(podKind, 'c'), afterSecond, {
    ...changedObject,
    metadata: structuredClone(afterSecond.metadata),
  });
  const finalPod = applyIntent({ ...writeContext(podKind, 'b'), force: true }, afterSecond, podWith('y', 1));
  const { user, system } = process.cpuUsage(cpuAtStart);
  t.equal(JSON.stringify(finalPod.spec).match(/"value":"y"/g)?.length, 1);
  t.ok(user + system < 4_000_000, `${user + system} µs`);
});

t.test('merging large objects that shrink, or cause conflicts, takes linear time', async (t) => {
  const count = 16_000;
  const podWith = (itemCount: number, value: string) => {
    const env = Array.from({ length: itemCount }, (_, at) => ({ name: `A${at}`, value }));
    const containers = [{ name: 'c', image: 'i', env: env.reverse() }];
    return { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'a' }, spec: { containers } };
  };
  const configMapOfSize = (itemCount: number) => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'a' },
    data: Object.fromEntries(Array.from({ length: itemCount }, (_, at) => [`k${at}`, ''])),
  });
  const force = false;
  const pod = applyIntent({ ...writeContext(podKind, 'a'), force }, undefined, podWith(count, 'x'));
  const largeConfigMap = applyIntent(
    { ...writeContext(configMapKind, 'a'), force },
    undefined,
    configMapOfSize(2 * count),
  );
  const cpuAtStart = process.cpuUsage();
  const shrunkPod = applyIntent({ ...writeContext(podKind, 'a'), force }, pod, podWith(1, 'x'));
  t.strictSame(shrunkPod.spec, podWith(1, 'x').spec);
  t.strictSame(
    applyIntent({ ...writeContext(configMapKind, 'a'), force }, largeConfigMap, configMapOfSize(1)).data,
    { k0: '' },
  );
  const { causes } = catchConflict(() =>
    applyIntent({ ...writeContext(podKind, 'b'), force }, pod, podWith(count, 'y')),
  );
  t.equal(causes.length, count);
  const { user, system } = process.cpuUsage(cpuAtStart);
  t.ok(user + system < 5_000_000, `${user + system} µs`);
});

t.test('conflicts and ownership transfers work across API versions', async (t) => {
  const versions = ['v1', 'v2'].map((version) =>
    findKind({ group: 'autoscaling', version, kind: 'HorizontalPodAutoscaler' }),
  );
  const [v1, v2] = versions;
  if (v1 === undefined || v2 === undefined) throw new Error('both versions are served');
  const scaleTargetRef = { kind: 'Deployment', name: 'web' };
  const target = { type: 'Utilization', averageUtilization: 50 };
  const metrics = [{ type: 'Resource', resource: { name: 'cpu', target } }];
  const metadata = { name: 'a' };
  const live = fromStored(
    v1,
    update(v2, 'newer', undefined, { metadata, spec: { scaleTargetRef, maxReplicas: 3, metrics } }),
  );
  const hpaWithCpuTarget = (percent: number) => ({
    metadata,
    spec: { targetCPUUtilizationPercentage: percent },
  });
  t.strictSame(
    catchConflict(() => apply(v1, 'older', live, hpaWithCpuTarget(50))).causes,
    [],
    'applying the same value causes no conflict',
  );
  t.strictSame(catchConflict(() => apply(v1, 'older', live, hpaWithCpuTarget(60))).causes, [
    {
      reason: 'FieldManagerConflict',
      message: 'conflict with "newer" using autoscaling/v2',
      field: '.spec.metrics',
    },
  ]);
  const fullSpec = { scaleTargetRef, maxReplicas: 3, targetCPUUtilizationPercentage: 60 };
  for (const changedObject of [
    apply(v1, 'older', live, hpaWithCpuTarget(60), { force: true }),
    update(v1, 'older', live, { metadata, spec: fullSpec }),
  ]) {
    t.notMatch(fieldsOwnedBy(changedObject, 'newer'), { 'f:spec': { 'f:metrics': {} } });
    t.match(fieldsOwnedBy(changedObject, 'newer'), { 'f:spec': { 'f:maxReplicas': {} } });
    t.match(fieldsOwnedBy(changedObject, 'older'), { 'f:spec': { 'f:targetCPUUtilizationPercentage': {} } });
  }
});
