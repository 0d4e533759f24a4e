import { deploymentKind, podKind } from '../../src/index.js';
import { apply, data, deployment, force, labels, named, pod, type Row, update } from './apply-steps.js';

/** Server-side apply to single fields, maps and sets. */
export const leafRows: readonly Row[] = [
  {
    name: 'the first apply makes the object, and owns what it names',
    steps: [apply('a', data({ x: '1', y: '2' }))],
    becomes: data({ x: '1', y: '2' }),
    owners: { 'a Apply': '.data.x .data.y' },
  },
  {
    name: 'the first update owns what it names, and the maps that it makes',
    steps: [update('a', data({ x: '1' }))],
    owners: { 'a Update': '.data .data.x' },
  },
  {
    name: 'the same value is shared',
    steps: [apply('a', data({ x: '1' })), apply('b', data({ x: '1' }))],
    owners: { 'a Apply': '.data.x', 'b Apply': '.data.x' },
  },
  {
    name: "another value of another's field is a conflict",
    steps: [apply('a', data({ x: '1' })), apply('b', data({ x: '2' }), { conflicts: ['a .data.x'] })],
    becomes: data({ x: '1' }),
    owners: { 'a Apply': '.data.x' },
  },
  {
    name: 'forced, it takes the field',
    steps: [apply('a', data({ x: '1' })), force('b', data({ x: '2' }))],
    becomes: data({ x: '2' }),
    owners: { 'b Apply': '.data.x' },
  },
  {
    name: 'force takes only what differs',
    steps: [apply('a', data({ x: '1', y: '1' })), force('b', data({ x: '2', y: '1' }))],
    owners: { 'a Apply': '.data.y', 'b Apply': '.data.x .data.y' },
  },
  {
    name: 'one of several owners cannot change it alone',
    steps: [
      apply('a', data({ x: '1' })),
      apply('b', data({ x: '1' })),
      apply('a', data({ x: '2' }), { conflicts: ['b .data.x'] }),
    ],
    becomes: data({ x: '1' }),
  },
  {
    name: 'each other owner is a conflict of its own',
    steps: [
      apply('a', data({ x: '1' })),
      apply('b', data({ x: '1' })),
      apply('c', data({ x: '2' }), { conflicts: ['a .data.x', 'b .data.x'] }),
    ],
  },
  {
    name: 'what an update changes is no longer the applier’s',
    steps: [apply('a', data({ x: '1', y: '1' })), update('b', data({ x: '2', y: '1' }))],
    owners: { 'a Apply': '.data.y', 'b Update': '.data.x' },
  },
  {
    name: 'and the applier hears of it when it applies again',
    steps: [
      apply('a', data({ x: '1' })),
      update('b', data({ x: '2' })),
      apply('a', data({ x: '1' }), { conflicts: ['b .data.x'] }),
    ],
    becomes: data({ x: '2' }),
  },
  {
    name: 'an applier that takes over the new value shares it',
    steps: [apply('a', data({ x: '1' })), update('b', data({ x: '2' })), apply('a', data({ x: '2' }))],
    owners: { 'a Apply': '.data.x', 'b Update': '.data.x' },
  },
  {
    name: 'an update that changes nothing owns nothing',
    steps: [apply('a', data({ x: '1' })), update('b', data({ x: '1' }))],
    owners: { 'a Apply': '.data.x' },
  },
  {
    name: 'an update owns what it adds, not the map that was there',
    steps: [apply('a', data({ x: '1' })), update('b', data({ x: '1', y: '1' }))],
    owners: { 'a Apply': '.data.x', 'b Update': '.data.y' },
  },
  {
    name: 'what an update removes is nobody’s',
    steps: [apply('a', data({ x: '1', y: '1' })), update('b', data({ x: '1' }))],
    becomes: data({ x: '1' }),
    owners: { 'a Apply': '.data.x' },
  },
  {
    name: 'what an update removed comes back with the next apply, without conflict',
    steps: [
      apply('a', data({ x: '1', y: '1' })),
      update('b', data({ x: '1' })),
      apply('a', data({ x: '1', y: '1' })),
    ],
    becomes: data({ x: '1', y: '1' }),
  },
  {
    name: 'what an update set twice is still its own',
    steps: [update('a', data({ x: '1' })), update('a', data({ x: '2' }))],
    owners: { 'a Update': '.data .data.x' },
  },
  {
    name: 'the same manager is another when it updates',
    steps: [apply('a', data({ x: '1' })), update('a', data({ x: '2' }))],
    owners: { 'a Update': '.data.x' },
  },
  {
    name: 'and conflicts with itself',
    steps: [
      apply('a', data({ x: '1' })),
      update('a', data({ x: '2' })),
      apply('a', data({ x: '3' }), { conflicts: ['a .data.x'] }),
    ],
  },
  {
    name: 'what the sole owner leaves out is removed',
    steps: [apply('a', data({ x: '1', y: '1' })), apply('a', data({ x: '1' }))],
    becomes: data({ x: '1' }),
    owners: { 'a Apply': '.data.x' },
  },
  {
    name: 'what another applies too stays',
    steps: [apply('a', data({ x: '1', y: '1' })), apply('b', data({ y: '1' })), apply('a', data({ x: '1' }))],
    becomes: data({ x: '1', y: '1' }),
    owners: { 'a Apply': '.data.x', 'b Apply': '.data.y' },
  },
  {
    name: 'what an update set before stays when an applier of the same value leaves it out',
    steps: [
      update('u', data({ x: '1', y: '1' })),
      apply('a', data({ y: '1' })),
      apply('a', labels({ l: '1' })),
    ],
    becomes: { data: { x: '1', y: '1' } },
  },
  {
    name: 'what nobody applied is left alone',
    steps: [update('u', data({ x: '1' })), apply('a', data({ y: '1' })), apply('a', {})],
    becomes: data({ x: '1' }),
    owners: { 'u Update': '.data .data.x' },
  },
  {
    name: 'an applier that leaves everything out goes',
    steps: [apply('a', data({ x: '1' })), apply('b', data({ y: '1' })), apply('a', {})],
    becomes: data({ y: '1' }),
    owners: { 'b Apply': '.data.y' },
  },
  {
    name: 'a map that held nothing else goes with its last key',
    steps: [apply('a', { ...data({ x: '1' }), ...labels({ l: '1' }) }), apply('a', labels({ l: '1' }))],
    becomes: { data: undefined },
  },
  {
    name: 'a map within metadata too',
    steps: [apply('a', { ...data({ x: '1' }), ...labels({ l: '1' }) }), apply('a', data({ x: '1' }))],
    becomes: { metadata: { name: 'x', labels: undefined } },
  },
  {
    name: 'handing a field over: it is applied by both, then left out by one',
    steps: [
      apply('a', data({ x: '1', y: '1' })),
      apply('b', data({ y: '1' })),
      apply('a', data({ x: '1' })),
      apply('b', data({ y: '2' })),
    ],
    becomes: data({ x: '1', y: '2' }),
    owners: { 'a Apply': '.data.x', 'b Apply': '.data.y' },
  },
  {
    name: 'giving up a scalar to a controller: leaving it out of what an update changed keeps its value',
    kind: deploymentKind,
    steps: [
      apply('a', deployment({ replicas: 1, paused: true })),
      update('hpa', deployment({ replicas: 5, paused: true })),
      apply('a', deployment({ paused: true })),
    ],
    becomes: { spec: { paused: true, replicas: 5 } },
    owners: { 'a Apply': '.spec.paused', 'hpa Update': '.spec.replicas' },
  },
  {
    name: 'a false and a zero are values',
    kind: deploymentKind,
    steps: [
      apply('a', deployment({ replicas: 0, paused: false })),
      apply('b', deployment({ replicas: 1 }), { conflicts: ['a .spec.replicas'] }),
    ],
    becomes: { spec: { replicas: 0, paused: false } },
  },
  {
    name: 'conflicts of several fields are reported together',
    kind: deploymentKind,
    steps: [
      apply('a', deployment({ replicas: 1, minReadySeconds: 1 })),
      apply('b', deployment({ replicas: 2, minReadySeconds: 2 }), {
        conflicts: ['a .spec.minReadySeconds', 'a .spec.replicas'],
      }),
    ],
  },
  {
    name: 'an object that its only field left goes',
    kind: podKind,
    steps: [apply('a', pod({ name: 'c', securityContext: { runAsUser: 1 } })), apply('a', named('c'))],
    becomes: named('c'),
    owners: { 'a Apply': '.spec.containers[name="c"] .spec.containers[name="c"].name' },
  },
  {
    name: 'an object that another has a field of stays',
    kind: podKind,
    steps: [
      apply('a', pod({ name: 'c', securityContext: { runAsUser: 1 } })),
      apply('b', pod({ name: 'c', securityContext: { runAsGroup: 2 } })),
      apply('a', named('c')),
    ],
    becomes: pod({ name: 'c', securityContext: { runAsGroup: 2 } }),
  },
  {
    name: 'an object that is wanted empty stays empty',
    kind: podKind,
    steps: [
      apply('a', { spec: { volumes: [{ name: 'v', emptyDir: { medium: 'Memory' } }] } }),
      apply('a', { spec: { volumes: [{ name: 'v', emptyDir: {} }] } }),
    ],
    becomes: { spec: { volumes: [{ name: 'v', emptyDir: {} }] } },
  },
  {
    name: 'labels of one manager do not hinder labels of another',
    steps: [apply('a', labels({ a: '1' })), apply('b', labels({ b: '1' }))],
    becomes: { metadata: { name: 'x', labels: { a: '1', b: '1' } } },
    owners: { 'a Apply': '.metadata.labels.a', 'b Apply': '.metadata.labels.b' },
  },
  {
    name: 'an atomic map is one field',
    kind: podKind,
    steps: [
      apply('a', { spec: { nodeSelector: { disk: 'ssd' } } }),
      apply('b', { spec: { nodeSelector: { zone: 'z' } } }, { conflicts: ['a .spec.nodeSelector'] }),
      force('b', { spec: { nodeSelector: { zone: 'z' } } }),
    ],
    becomes: { spec: { nodeSelector: { zone: 'z' } } },
    owners: { 'b Apply': '.spec.nodeSelector' },
  },
  {
    name: 'an atomic object is one field',
    kind: podKind,
    steps: [
      apply(
        'a',
        pod({ name: 'c', env: [{ name: 'E', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } }] }),
      ),
      apply(
        'b',
        pod({ name: 'c', env: [{ name: 'E', valueFrom: { fieldRef: { fieldPath: 'metadata.uid' } } }] }),
        { conflicts: ['a .spec.containers[name="c"].env[name="E"].valueFrom.fieldRef'] },
      ),
    ],
  },
  {
    name: 'a whole selector is one field',
    kind: deploymentKind,
    steps: [
      apply('a', deployment({ selector: { matchLabels: { a: '1' } } })),
      apply('b', deployment({ selector: { matchLabels: { b: '1' } } }), { conflicts: ['a .spec.selector'] }),
    ],
  },
  {
    name: 'status belongs to its own entry',
    kind: deploymentKind,
    steps: [
      update('a', deployment({ replicas: 1 })),
      update('a', { spec: { replicas: 1 }, status: { replicas: 1 } }, { subresource: 'status' }),
    ],
    owners: { 'a Update': '.spec.replicas', 'a Update status': '.status .status.replicas' },
  },
  {
    name: 'a conflict names the subresource',
    kind: deploymentKind,
    steps: [
      update('c', { spec: { replicas: 1 }, status: { replicas: 1 } }, { subresource: 'status' }),
      apply('a', { status: { replicas: 2 } }, { conflicts: ['c .status.replicas'] }),
    ],
  },
];
