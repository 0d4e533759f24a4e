// Tests server-side apply. `apply` and `update` take the kind, the field manager, the stored object
// (undefined for a create) and the request body.

import t from 'tap';
import { configMapKind, deploymentKind, type KubeObject, podKind, serviceKind } from '../../src/index.js';
import { apiErrorOf } from '../support.js';
import {
  apply,
  catchConflict,
  configMapWith,
  deployment,
  fieldsOwnedBy,
  managersOf,
  templateWith,
  update,
} from './apply-support.js';

t.test('a managedFields entry lists the applied fields in the FieldsV1 format', async (t) => {
  const body = {
    metadata: { name: 'p', labels: { app: 'x' }, finalizers: ['a/b'] },
    spec: {
      containers: [{ name: 'c', image: 'i', args: ['1'], ports: [{ containerPort: 80 }] }],
      nodeSelector: { disk: 'ssd' },
      tolerations: [{ key: 'k', operator: 'Exists' }],
    },
  };
  const object = apply(podKind, 'm', undefined, body);
  t.strictSame(object.metadata.managedFields, [
    {
      manager: 'm',
      operation: 'Apply',
      apiVersion: 'v1',
      time: '2026-01-01T12:00:00Z',
      fieldsType: 'FieldsV1',
      fieldsV1: {
        'f:metadata': {
          'f:labels': { 'f:app': {} },
          'f:finalizers': { 'v:"a/b"': {} },
        },
        'f:spec': {
          'f:containers': {
            'k:{"name":"c"}': {
              '.': {},
              'f:name': {},
              'f:image': {},
              'f:args': {},
              'f:ports': {
                'k:{"containerPort":80,"protocol":"TCP"}': { '.': {}, 'f:containerPort': {} },
              },
            },
          },
          'f:nodeSelector': {},
          'f:tolerations': {},
        },
      },
    },
  ]);
});

t.test('two managers that apply the same value share the field without a conflict', async (t) => {
  const afterFirst = apply(configMapKind, 'one', undefined, configMapWith({ a: '1', b: '2' }));
  const afterSecond = apply(configMapKind, 'two', afterFirst, configMapWith({ a: '1' }));
  t.strictSame(afterSecond.data, { a: '1', b: '2' });
  t.strictSame(fieldsOwnedBy(afterSecond, 'one'), { 'f:data': { 'f:a': {}, 'f:b': {} } });
  t.strictSame(fieldsOwnedBy(afterSecond, 'two'), { 'f:data': { 'f:a': {} } });
  const afterThird = apply(configMapKind, 'one', afterSecond, configMapWith({ b: '2' }));
  t.strictSame(afterThird.data, { a: '1', b: '2' }, 'a field that another manager still owns stays');
});

t.test('a field that its only manager leaves out is removed', async (t) => {
  const afterFirst = apply(
    configMapKind,
    'one',
    undefined,
    configMapWith({ a: '1', b: '2' }, { labels: { x: 'y' } }),
  );
  const afterSecond = apply(configMapKind, 'one', afterFirst, configMapWith({ a: '1' }));
  t.strictSame(afterSecond.data, { a: '1' });
  t.notOk('x' in (afterSecond.metadata.labels ?? {}));
});

t.test('a struct that its only manager omits is removed with its defaults', async (t) => {
  const podWith = (container: object) => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'p' },
    spec: { containers: [{ name: 'c', image: 'i', ...container }] },
  });
  const httpAction = { path: '/', port: 80 };
  const appliedObject = apply(podKind, 'a', undefined, podWith({ readinessProbe: { httpGet: httpAction } }));
  const probe = { httpGet: { ...httpAction, scheme: 'HTTP' }, periodSeconds: 10 };
  const { metadata } = appliedObject;
  const live = { ...podWith({ readinessProbe: probe }), metadata };
  t.strictSame(apply(podKind, 'a', live, podWith({})).spec, podWith({}).spec);
  const sharedPod = update(podKind, 'b', live, podWith({ readinessProbe: { ...probe, periodSeconds: 5 } }));
  t.match(apply(podKind, 'a', sharedPod, podWith({})).spec, {
    containers: [{ readinessProbe: { periodSeconds: 5 } }],
  });
});

t.test('changing the field of another manager is a conflict that names manager and field', async (t) => {
  const afterFirst = apply(deploymentKind, 'one', undefined, deployment({ replicas: 1 }));
  const { message, causes } = catchConflict(() =>
    apply(deploymentKind, 'two', afterFirst, deployment({ replicas: 2 })),
  );
  t.equal(message, 'Apply failed with 1 conflict: conflict with "one": .spec.replicas');
  t.strictSame(causes, [
    { reason: 'FieldManagerConflict', message: 'conflict with "one"', field: '.spec.replicas' },
  ]);
});

t.test('a conflict with an update shows its API version, and paths show the keys of items', async (t) => {
  // The replica count is derived from the image, so that the two writes below conflict in both fields.
  const deploymentWithImage = (image: string) =>
    deployment({ replicas: image.length, ...templateWith({ name: 'c', image }) });
  const live = update(deploymentKind, 'kubectl', undefined, deploymentWithImage('i'));
  const { message, causes } = catchConflict(() =>
    apply(deploymentKind, 'two', live, deploymentWithImage('i:2')),
  );
  t.equal(
    message,
    'Apply failed with 2 conflicts: conflicts with "kubectl" using apps/v1:\n' +
      '- .spec.replicas\n- .spec.template.spec.containers[name="c"].image',
  );
  t.equal(causes.length, 2);
});

const lastAppliedKey = 'kubectl.kubernetes.io/last-applied-configuration';
const clientSideApply = (data: Record<string, string>) =>
  update(
    configMapKind,
    'kubectl-client-side-apply',
    undefined,
    configMapWith(data, { annotations: { [lastAppliedKey]: JSON.stringify(configMapWith(data)) } }),
  );

t.test('kubectl can switch from client-side to server-side apply without conflicts', async (t) => {
  const appliedObject = apply(
    configMapKind,
    'kubectl',
    clientSideApply({ a: '1', b: '1' }),
    configMapWith({ a: '2', b: '1' }),
  );
  t.strictSame(appliedObject.data, { a: '2', b: '1' });
  const lastApplied: unknown = JSON.parse(appliedObject.metadata.annotations?.[lastAppliedKey] ?? '');
  t.match(lastApplied, { data: { a: '2', b: '1' } }, 'the last-applied annotation is updated');
  t.throws(
    () => apply(configMapKind, 'other', clientSideApply({ a: '1' }), configMapWith({ a: '2' })),
    /conflict with "kubectl-client-side-apply" using v1: .data.a/,
    'managers other than kubectl get a conflict',
  );
});

t.test('a change by another manager since the last client-side apply is a conflict', async (t) => {
  const changedObject = update(
    configMapKind,
    'kubectl-edit',
    clientSideApply({ a: '1', b: '1' }),
    configMapWith(
      { a: '9', b: '1' },
      { annotations: { [lastAppliedKey]: JSON.stringify(configMapWith({ a: '1', b: '1' })) } },
    ),
  );
  const { message } = catchConflict(() =>
    apply(configMapKind, 'kubectl', changedObject, configMapWith({ a: '2', b: '2' })),
  );
  t.equal(message, 'Apply failed with 1 conflict: conflict with "kubectl-edit" using v1: .data.a');
});

t.test('force takes over fields, and other managers lose them', async (t) => {
  const afterFirst = apply(configMapKind, 'one', undefined, configMapWith({ a: '1', b: '2' }));
  const afterSecond = apply(configMapKind, 'two', afterFirst, configMapWith({ a: '9' }), { force: true });
  t.strictSame(afterSecond.data, { a: '9', b: '2' });
  t.strictSame(fieldsOwnedBy(afterSecond, 'one'), { 'f:data': { 'f:b': {} } });
  t.strictSame(fieldsOwnedBy(afterSecond, 'two'), { 'f:data': { 'f:a': {} } });
});

t.test('an update owns the fields that it changes, and removed fields lose their owner', async (t) => {
  const afterFirst = apply(configMapKind, 'one', undefined, configMapWith({ a: '1', b: '2', c: '3' }));
  const afterSecond = update(configMapKind, 'kubectl-edit', afterFirst, configMapWith({ a: '9', b: '2' }), 1);
  t.strictSame(fieldsOwnedBy(afterSecond, 'one'), { 'f:data': { 'f:b': {} } });
  t.strictSame(fieldsOwnedBy(afterSecond, 'kubectl-edit'), { 'f:data': { 'f:a': {} } });
  t.strictSame(managersOf(afterSecond), ['one Apply', 'kubectl-edit Update']);
});

t.test('each item of a map list belongs to the manager that applied it', async (t) => {
  const afterFirst = apply(
    deploymentKind,
    'one',
    undefined,
    deployment(templateWith({ name: 'a', image: 'a' })),
  );
  const withBothContainers = apply(
    deploymentKind,
    'two',
    afterFirst,
    deployment(templateWith({ name: 'b', image: 'b' })),
  );
  const containerNamesOf = (object: KubeObject) => JSON.stringify(object.spec).match(/"name":"\w"/g);
  t.strictSame(containerNamesOf(withBothContainers), ['"name":"a"', '"name":"b"']);
  const afterRemoval = apply(
    deploymentKind,
    'one',
    withBothContainers,
    deployment({ template: { spec: {} } }),
  );
  t.strictSame(containerNamesOf(afterRemoval), ['"name":"b"']);
});

t.test('an item that its first owner abandons keeps only the fields of its other owner', async (t) => {
  const afterFirst = apply(
    deploymentKind,
    'one',
    undefined,
    deployment(templateWith({ name: 'a', image: 'a', tty: true })),
  );
  const afterSecond = apply(
    deploymentKind,
    'two',
    afterFirst,
    deployment(templateWith({ name: 'a', stdin: true })),
  );
  const afterThird = apply(deploymentKind, 'one', afterSecond, deployment({ template: { spec: {} } }));
  t.match(afterThird.spec, { template: { spec: { containers: [{ name: 'a', stdin: true }] } } });
  t.notMatch(JSON.stringify(afterThird.spec), /tty|image/);
});

t.test('a port without a protocol matches the live port with the default protocol', async (t) => {
  const serviceWithPorts = (...servicePorts: object[]) => ({
    metadata: { name: 's' },
    spec: { ports: servicePorts },
  });
  const afterFirst = apply(
    serviceKind,
    'one',
    undefined,
    serviceWithPorts({ port: 80, protocol: 'TCP', targetPort: 1 }),
  );
  const afterSecond = apply(serviceKind, 'one', afterFirst, serviceWithPorts({ port: 80, targetPort: 2 }));
  t.match(afterSecond.spec, { ports: [{ port: 80, targetPort: 2 }] });
  t.equal(JSON.stringify(afterSecond.spec).match(/"port":80/g)?.length, 1);
});

t.test('an atomic list has one owner and is replaced whole', async (t) => {
  const bodyWithArgs = (args: string[]) => deployment(templateWith({ name: 'a', args }));
  const afterFirst = apply(deploymentKind, 'one', undefined, bodyWithArgs(['1', '2']));
  t.match(
    catchConflict(() => apply(deploymentKind, 'two', afterFirst, bodyWithArgs(['1']))).message,
    /containers\[name="a"\]\.args$/,
  );
  t.match(apply(deploymentKind, 'one', afterFirst, bodyWithArgs(['3'])).spec, {
    template: { spec: { containers: [{ args: ['3'] }] } },
  });
});

t.test('each value of a set belongs to the manager that applied it', async (t) => {
  const bodyWithFinalizers = (...finalizers: string[]) => configMapWith({}, { finalizers });
  const afterFirst = apply(configMapKind, 'one', undefined, bodyWithFinalizers('a/a'));
  const afterSecond = apply(configMapKind, 'two', afterFirst, bodyWithFinalizers('b/b'));
  t.strictSame(afterSecond.metadata.finalizers, ['a/a', 'b/b']);
  t.strictSame(apply(configMapKind, 'one', afterSecond, bodyWithFinalizers()).metadata.finalizers, ['b/b']);
});

t.test('a duplicate key in an applied list is refused', async (t) => {
  const serviceWithPorts = (...servicePorts: object[]) => ({
    metadata: { name: 's' },
    spec: { ports: servicePorts },
  });
  const withDuplicatePort = serviceWithPorts(
    { port: 80, name: 'a' },
    { port: 80, protocol: 'TCP', name: 'b' },
  );
  const afterFirst = apply(serviceKind, 'one', undefined, serviceWithPorts({ port: 80 }));
  const expectedError =
    '500 failed to create typed patch object (/s; /v1, Kind=Service): .spec.ports: duplicate entries for key [port=80,protocol="TCP"]';
  t.equal(
    apiErrorOf(() => apply(serviceKind, 'one', afterFirst, withDuplicatePort)),
    expectedError,
  );
  t.equal(
    apiErrorOf(() => apply(serviceKind, 'one', undefined, withDuplicatePort)),
    expectedError,
    'on creation too',
  );
  t.match(
    apiErrorOf(() =>
      apply(configMapKind, 'one', undefined, configMapWith({}, { finalizers: ['a/a', 'a/a'] })),
    ),
    /\.metadata\.finalizers: duplicate entries for key \[="a\/a"\]$/,
  );
});

t.test('applying the same object again changes nothing, not even the managedFields timestamp', async (t) => {
  const body = configMapWith({ a: '1' });
  const afterFirst = apply(configMapKind, 'one', undefined, body);
  t.strictSame(apply(configMapKind, 'one', afterFirst, body, { minutes: 5 }), afterFirst);
  const changedObject = apply(configMapKind, 'one', afterFirst, configMapWith({ a: '2' }), { minutes: 5 });
  t.equal(changedObject.metadata.managedFields?.[0]?.time, '2026-01-01T12:05:00Z');
});
