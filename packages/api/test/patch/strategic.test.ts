import t from 'tap';
import { deploymentKind, podKind, serviceKind, strategicMergePatch } from '../../src/index.js';
import { apiErrorOf } from '../support.js';

const patchPodSpec = (spec: object, patch: object) =>
  strategicMergePatch(podKind.schema, { spec }, { spec: patch }).spec;
/**
 * Applies an invalid strategic merge patch to a pod, and returns the HTTP status code followed by the error
 * message.
 */
const patchError = (
  patch: unknown,
  target: object = { metadata: { labels: {} }, spec: { containers: [] } },
) => apiErrorOf(() => strategicMergePatch(podKind.schema, target, patch));
const namedItems = (...names: string[]) => names.map((name) => ({ name }));

t.test('objects and maps are merged, null removes, and the original stays unchanged', async (t) => {
  const target = { metadata: { labels: { a: '1', b: '2' } }, spec: { nodeName: 'n' } };
  const snapshot = structuredClone(target);
  const patch = { metadata: { labels: { a: null, c: '3' } }, spec: { nodeName: null } };
  t.strictSame(strategicMergePatch(podKind.schema, target, patch), {
    metadata: { labels: { b: '2', c: '3' } },
    spec: {},
  });
  t.strictSame(target, snapshot);
});

t.test('a list of objects is merged by its key', async (t) => {
  const spec = {
    containers: [
      { name: 'a', image: 'a:1' },
      { name: 'b', image: 'b:1' },
    ],
  };
  t.strictSame(patchPodSpec(spec, { containers: [{ name: 'b', image: 'b:2', tty: true }] }), {
    containers: [
      { name: 'a', image: 'a:1' },
      { name: 'b', image: 'b:2', tty: true },
    ],
  });
});

t.test('a patch adds items at the beginning of a list by default, as in Kubernetes', async (t) => {
  const spec = { containers: namedItems('a', 'b') };
  t.strictSame(patchPodSpec(spec, { containers: namedItems('x') }), {
    containers: namedItems('x', 'a', 'b'),
  });
  t.strictSame(patchPodSpec(spec, { containers: namedItems('b', 'x') }), {
    containers: namedItems('a', 'b', 'x'),
  });
});

t.test('container ports are merged by containerPort, and Service ports by port', async (t) => {
  const spec = { containers: [{ name: 'a', ports: [{ containerPort: 80, name: 'w' }] }] };
  const patch = { containers: [{ name: 'a', ports: [{ containerPort: 80, hostPort: 8080 }] }] };
  t.strictSame(patchPodSpec(spec, patch), {
    containers: [{ name: 'a', ports: [{ containerPort: 80, name: 'w', hostPort: 8080 }] }],
  });
  t.strictSame(
    strategicMergePatch(
      serviceKind.schema,
      { spec: { ports: [{ port: 80, name: 'a' }] } },
      { spec: { ports: [{ port: 80, targetPort: 81 }] } },
    ),
    { spec: { ports: [{ port: 80, name: 'a', targetPort: 81 }] } },
  );
});

t.test('an atomic list is replaced', async (t) => {
  const spec = { containers: [{ name: 'a', args: ['1', '2'] }], tolerations: [{ key: 'a' }] };
  t.strictSame(
    patchPodSpec(spec, { containers: [{ name: 'a', args: ['3'] }], tolerations: [{ key: 'b' }] }),
    {
      containers: [{ name: 'a', args: ['3'] }],
      tolerations: [{ key: 'b' }],
    },
  );
});

t.test('a list of strings with a merge strategy is merged as a set', async (t) => {
  const target = { metadata: { finalizers: ['a', 'b'] } };
  const patchMetadata = (patch: object) =>
    strategicMergePatch(podKind.schema, target, { metadata: patch }).metadata;
  t.strictSame(patchMetadata({ finalizers: ['b', 'c'] }), { finalizers: ['a', 'b', 'c'] });
  t.strictSame(patchMetadata({ '$deleteFromPrimitiveList/finalizers': ['a', 'z'] }), { finalizers: ['b'] });
  t.strictSame(patchMetadata({ '$setElementOrder/finalizers': ['b', 'a'] }), { finalizers: ['b', 'a'] });
});

t.test('$patch: delete removes an item or empties an object', async (t) => {
  const spec = { containers: namedItems('a', 'b'), securityContext: { runAsUser: 1 } };
  const patch = {
    containers: [
      { name: 'a', $patch: 'delete' },
      { name: 'z', $patch: 'delete' },
    ],
    securityContext: { $patch: 'delete' },
  };
  t.strictSame(patchPodSpec(spec, patch), { containers: namedItems('b'), securityContext: {} });
});

t.test('$patch: replace replaces an object or a whole list', async (t) => {
  const spec = { containers: namedItems('a', 'b'), securityContext: { runAsUser: 1 } };
  const patch = {
    containers: [{ $patch: 'replace' }, { name: 'c' }, { name: 'a', $patch: 'delete' }],
    securityContext: { $patch: 'replace', runAsGroup: 2 },
  };
  t.strictSame(patchPodSpec(spec, patch), {
    containers: namedItems('c'),
    securityContext: { runAsGroup: 2 },
  });
  t.strictSame(patchPodSpec(spec, { containers: [{ $patch: 'replace' }] }), {
    containers: [],
    securityContext: { runAsUser: 1 },
  });
});

t.test('$patch: merge is refused, although merging is the default', async (t) => {
  t.match(patchError({ spec: { $patch: 'merge' } }), /^500 unknown patch type: merge/);
});

t.test('an unknown $patch is rejected at any depth', async (t) => {
  t.equal(
    patchError({ spec: { $patch: 'remove' } }),
    '500 unknown patch type: remove in map: map[$patch:remove]',
  );
  t.equal(
    patchError({ spec: { containers: [{ name: 'a', $patch: 'Delete' }] } }),
    '500 unknown patch type: Delete in map: map[$patch:Delete name:a]',
  );
  t.match(patchError({ $patch: true }), /^500 unknown patch type: true /);
  t.match(patchError({ metadata: { $patch: null } }), /^500 unknown patch type: null /);
});

t.test('$setElementOrder sorts the listed items; other items keep their relative position', async (t) => {
  const spec = { containers: namedItems('a', 'b', 'c') };
  const orderDirective = (...names: string[]) => ({ '$setElementOrder/containers': namedItems(...names) });
  t.strictSame(patchPodSpec(spec, orderDirective('c', 'b', 'a')), { containers: namedItems('c', 'b', 'a') });
  t.strictSame(patchPodSpec(spec, orderDirective('c', 'a')), { containers: namedItems('b', 'c', 'a') });
  t.strictSame(patchPodSpec(spec, { ...orderDirective('a', 'x', 'c'), containers: namedItems('x') }), {
    containers: namedItems('a', 'x', 'b', 'c'),
  });
  t.strictSame(
    patchPodSpec(spec, { ...orderDirective('x', 'c'), containers: namedItems('x') }),
    { containers: namedItems('x', 'a', 'b', 'c') },
    'a new item comes before the items that the order does not list',
  );
  t.strictSame(
    patchPodSpec(spec, { ...orderDirective('b', 'c'), containers: [{ name: 'a', $patch: 'delete' }] }),
    { containers: namedItems('b', 'c') },
    'the patch that kubectl apply sends to remove a container',
  );
});

t.test('a patch whose list contradicts its own $setElementOrder is refused', async (t) => {
  const target = { spec: { containers: namedItems('a', 'b') } };
  const orderDirective = { '$setElementOrder/containers': namedItems('a', 'b') };
  t.match(
    patchError({ spec: { ...orderDirective, containers: namedItems('x') } }, target),
    /^500 The order in patch list:\n.*name:x.*\n doesn't match \$setElementOrder list:/,
  );
  t.match(
    patchError({ spec: { ...orderDirective, containers: namedItems('b', 'a') } }, target),
    /^500 The order in patch list/,
  );
});

t.test('$retainKeys removes the fields that it does not name', async (t) => {
  const target = { spec: { strategy: { type: 'RollingUpdate', rollingUpdate: { maxSurge: 1 } } } };
  const patch = { spec: { strategy: { $retainKeys: ['type'], type: 'Recreate' } } };
  t.strictSame(strategicMergePatch(deploymentKind.schema, target, patch), {
    spec: { strategy: { type: 'Recreate' } },
  });
  const volumes = [{ name: 'v', emptyDir: {} }];
  const volumePatch = [{ name: 'v', $retainKeys: ['name', 'hostPath'], hostPath: { path: '/x' } }];
  t.strictSame(patchPodSpec({ volumes }, { volumes: volumePatch }), {
    volumes: [{ name: 'v', hostPath: { path: '/x' } }],
  });
});

t.test('directives of a patch are not stored in new objects', async (t) => {
  const patch = {
    containers: [
      { name: 'a', '$setElementOrder/ports': [{ containerPort: 1 }], ports: [{ containerPort: 1 }] },
    ],
    volumes: [{ name: 'v', $retainKeys: ['name', 'emptyDir'], emptyDir: { medium: null } }],
  };
  t.strictSame(patchPodSpec({}, patch), {
    containers: [{ name: 'a', ports: [{ containerPort: 1 }] }],
    volumes: [{ name: 'v', emptyDir: {} }],
  });
});

t.test('for an invalid value, the error names the problem', async (t) => {
  for (const patch of [null, [], 'x', 1])
    t.match(patchError(patch), /^400 error decoding patch: .*is an object/);
  const rows: [object, RegExp][] = [
    [{ $retainKeys: 'type' }, /invalid patch format of retainKeys/],
    [{ $retainKeys: [1] }, /invalid patch format of retainKeys/],
    [{ $retainKeys: ['a'], nodeName: 'n' }, /invalid patch format of retainKeys/],
    [{ '$setElementOrder/containers': {} }, /invalid patch format of setElementOrder list/],
    [{ '$setElementOrder/containers': null }, /invalid patch format of setElementOrder list/],
    [
      { '$setElementOrder/containers': 'a', containers: namedItems('a') },
      /invalid patch format of setElementOrder/,
    ],
    [{ '$deleteFromPrimitiveList/x': 'a' }, /invalid patch format of primitive list/],
    [{ containers: ['a'] }, /containers is a list of objects/],
    [{ containers: [null] }, /containers is a list of objects/],
    [{ containers: [{ image: 'i' }] }, /does not contain declared merge key: name/],
    [{ containers: [{ name: null }] }, /does not contain declared merge key: name/],
    [{ containers: [{ $patch: 'delete' }] }, /does not contain declared merge key: name/],
  ];
  const target = { spec: { containers: namedItems('a') } };
  for (const [spec, expectedError] of rows) {
    const statusAndMessage = patchError({ spec }, target);
    t.match(statusAndMessage, /^400 |^500 .* declared merge key/, JSON.stringify(spec));
    t.match(statusAndMessage, expectedError);
  }
});

t.test('an object in a patch replaces a list, and a list replaces an object', async (t) => {
  t.strictSame(patchPodSpec({ containers: namedItems('a') }, { containers: { name: 'a' } }), {
    containers: { name: 'a' },
  });
  t.strictSame(patchPodSpec({ securityContext: { runAsUser: 1 } }, { securityContext: [] }), {
    securityContext: [],
  });
});

t.test('a prototype cannot be changed', async (t) => {
  const patch: unknown = JSON.parse(
    '{"__proto__":{"polluted":true},"metadata":{"__proto__":{"polluted":true}}}',
  );
  strategicMergePatch(podKind.schema, { metadata: {} }, patch);
  t.notOk('polluted' in {});
});

t.test('fields may have names of JavaScript methods', async (t) => {
  const methodNames = { toString: 1, valueOf: 2 };
  const patch = {
    metadata: {
      finalizers: [
        { b: methodNames, a: 1 },
        { a: 1, b: methodNames },
      ],
    },
  };
  t.strictSame(strategicMergePatch(podKind.schema, { metadata: { finalizers: [] } }, patch), {
    metadata: { finalizers: [{ a: 1, b: methodNames }] },
  });
});

t.test('long lists take linear time', async (t) => {
  const buildEnv = (value?: string) =>
    Array.from({ length: 10_000 }, (_, at) => ({
      name: `A${at}`,
      ...(value === undefined ? {} : { value }),
    }));
  const target = { spec: { containers: [{ name: 'c', env: buildEnv('x') }] } };
  const order = buildEnv().reverse();
  const container = { name: 'c', '$setElementOrder/env': order, env: buildEnv('y').reverse() };
  const cpuAtStart = process.cpuUsage();
  const patchedPod = strategicMergePatch(podKind.schema, target, { spec: { containers: [container] } });
  const { user, system } = process.cpuUsage(cpuAtStart);
  t.strictSame(patchedPod, { spec: { containers: [{ name: 'c', env: buildEnv('y').reverse() }] } });
  t.ok(user + system < 2_000_000, `${user + system} µs`);
});

t.test('a field that the target lacks is copied without merging, so duplicate keys stay', async (t) => {
  const ports = [{ containerPort: 53 }, { containerPort: 53, protocol: 'UDP' }];
  const patch = { ports, livenessProbe: { $patch: 'delete' } };
  t.strictSame(strategicMergePatch('io.k8s.api.core.v1.Container', {}, patch), { ports });
});
