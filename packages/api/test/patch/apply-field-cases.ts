import { deploymentKind, podKind } from '../../src/index.js';
import {
  type ApplyCase,
  apply,
  deploymentWith,
  forceApply,
  update,
  withContainerNames,
  withContainers,
  withData,
  withLabels,
} from './apply-steps.js';

/**
 * Server-side apply test cases for scalar fields, maps and structs, run by apply-table.test.ts. The first
 * argument of each step is the field manager. The kind is ConfigMap unless a case names another. `owners`
 * maps "manager operation" to the field paths that it owns at the end. `conflicts` lists the expected
 * conflicts as "manager path".
 */
export const fieldCases: readonly ApplyCase[] = [
  {
    name: 'the first apply creates the object and owns the fields that it sets',
    steps: [apply('a', withData({ x: '1', y: '2' }))],
    expected: withData({ x: '1', y: '2' }),
    owners: { 'a Apply': '.data.x .data.y' },
  },
  {
    name: 'the first update owns the fields that it sets and the maps that it creates',
    steps: [update('a', withData({ x: '1' }))],
    owners: { 'a Update': '.data .data.x' },
  },
  {
    name: 'managers that apply the same value share the field',
    steps: [apply('a', withData({ x: '1' })), apply('b', withData({ x: '1' }))],
    owners: { 'a Apply': '.data.x', 'b Apply': '.data.x' },
  },
  {
    name: "applying a different value to another manager's field is a conflict",
    steps: [apply('a', withData({ x: '1' })), apply('b', withData({ x: '2' }), { conflicts: ['a .data.x'] })],
    expected: withData({ x: '1' }),
    owners: { 'a Apply': '.data.x' },
  },
  {
    name: 'a forced apply takes over the field',
    steps: [apply('a', withData({ x: '1' })), forceApply('b', withData({ x: '2' }))],
    expected: withData({ x: '2' }),
    owners: { 'b Apply': '.data.x' },
  },
  {
    name: 'a forced apply takes over only the fields whose values differ',
    steps: [apply('a', withData({ x: '1', y: '1' })), forceApply('b', withData({ x: '2', y: '1' }))],
    owners: { 'a Apply': '.data.y', 'b Apply': '.data.x .data.y' },
  },
  {
    name: 'a manager cannot change a field that it shares',
    steps: [
      apply('a', withData({ x: '1' })),
      apply('b', withData({ x: '1' })),
      apply('a', withData({ x: '2' }), { conflicts: ['b .data.x'] }),
    ],
    expected: withData({ x: '1' }),
  },
  {
    name: 'a conflict is reported for each other owner',
    steps: [
      apply('a', withData({ x: '1' })),
      apply('b', withData({ x: '1' })),
      apply('c', withData({ x: '2' }), { conflicts: ['a .data.x', 'b .data.x'] }),
    ],
  },
  {
    name: 'an update takes over the fields that it changes',
    steps: [apply('a', withData({ x: '1', y: '1' })), update('b', withData({ x: '2', y: '1' }))],
    owners: { 'a Apply': '.data.y', 'b Update': '.data.x' },
  },
  {
    name: 'applying the old value after an update is a conflict',
    steps: [
      apply('a', withData({ x: '1' })),
      update('b', withData({ x: '2' })),
      apply('a', withData({ x: '1' }), { conflicts: ['b .data.x'] }),
    ],
    expected: withData({ x: '2' }),
  },
  {
    name: 'applying the value that an update set shares the field',
    steps: [
      apply('a', withData({ x: '1' })),
      update('b', withData({ x: '2' })),
      apply('a', withData({ x: '2' })),
    ],
    owners: { 'a Apply': '.data.x', 'b Update': '.data.x' },
  },
  {
    name: 'an update that changes nothing owns nothing',
    steps: [apply('a', withData({ x: '1' })), update('b', withData({ x: '1' }))],
    owners: { 'a Apply': '.data.x' },
  },
  {
    name: 'an update owns the keys that it adds, but not the existing map',
    steps: [apply('a', withData({ x: '1' })), update('b', withData({ x: '1', y: '1' }))],
    owners: { 'a Apply': '.data.x', 'b Update': '.data.y' },
  },
  {
    name: 'a field that an update removes has no owner',
    steps: [apply('a', withData({ x: '1', y: '1' })), update('b', withData({ x: '1' }))],
    expected: withData({ x: '1' }),
    owners: { 'a Apply': '.data.x' },
  },
  {
    name: 'the next apply restores a field that an update removed, without a conflict',
    steps: [
      apply('a', withData({ x: '1', y: '1' })),
      update('b', withData({ x: '1' })),
      apply('a', withData({ x: '1', y: '1' })),
    ],
    expected: withData({ x: '1', y: '1' }),
  },
  {
    name: 'a manager that updates a field twice still owns it',
    steps: [update('a', withData({ x: '1' })), update('a', withData({ x: '2' }))],
    owners: { 'a Update': '.data .data.x' },
  },
  {
    name: "a manager's update takes a field from its own Apply entry",
    steps: [apply('a', withData({ x: '1' })), update('a', withData({ x: '2' }))],
    owners: { 'a Update': '.data.x' },
  },
  {
    name: "a manager's apply conflicts with its own update",
    steps: [
      apply('a', withData({ x: '1' })),
      update('a', withData({ x: '2' })),
      apply('a', withData({ x: '3' }), { conflicts: ['a .data.x'] }),
    ],
  },
  {
    name: 'a field that its only owner omits is removed',
    steps: [apply('a', withData({ x: '1', y: '1' })), apply('a', withData({ x: '1' }))],
    expected: withData({ x: '1' }),
    owners: { 'a Apply': '.data.x' },
  },
  {
    name: 'an omitted field stays if another manager also applied it',
    steps: [
      apply('a', withData({ x: '1', y: '1' })),
      apply('b', withData({ y: '1' })),
      apply('a', withData({ x: '1' })),
    ],
    expected: withData({ x: '1', y: '1' }),
    owners: { 'a Apply': '.data.x', 'b Apply': '.data.y' },
  },
  {
    name: 'an omitted field stays if an earlier update also owns it',
    steps: [
      update('u', withData({ x: '1', y: '1' })),
      apply('a', withData({ y: '1' })),
      apply('a', withLabels({ l: '1' })),
    ],
    expected: { data: { x: '1', y: '1' } },
  },
  {
    name: 'a field that nobody applied is left alone',
    steps: [update('u', withData({ x: '1' })), apply('a', withData({ y: '1' })), apply('a', {})],
    expected: withData({ x: '1' }),
    owners: { 'u Update': '.data .data.x' },
  },
  {
    name: 'a manager that applies no fields loses its entry',
    steps: [apply('a', withData({ x: '1' })), apply('b', withData({ y: '1' })), apply('a', {})],
    expected: withData({ y: '1' }),
    owners: { 'b Apply': '.data.y' },
  },
  {
    name: 'a map is removed with its last key',
    steps: [
      apply('a', { ...withData({ x: '1' }), ...withLabels({ l: '1' }) }),
      apply('a', withLabels({ l: '1' })),
    ],
    expected: { data: undefined },
  },
  {
    name: 'a map in metadata is removed with its last key',
    steps: [
      apply('a', { ...withData({ x: '1' }), ...withLabels({ l: '1' }) }),
      apply('a', withData({ x: '1' })),
    ],
    expected: { metadata: { name: 'x', labels: undefined } },
  },
  {
    name: 'a field is handed over when both managers apply it and then the first omits it',
    steps: [
      apply('a', withData({ x: '1', y: '1' })),
      apply('b', withData({ y: '1' })),
      apply('a', withData({ x: '1' })),
      apply('b', withData({ y: '2' })),
    ],
    expected: withData({ x: '1', y: '2' }),
    owners: { 'a Apply': '.data.x', 'b Apply': '.data.y' },
  },
  {
    name: 'an omitted field keeps its value after a controller has updated it',
    kind: deploymentKind,
    steps: [
      apply('a', deploymentWith({ replicas: 1, paused: true })),
      update('hpa', deploymentWith({ replicas: 5, paused: true })),
      apply('a', deploymentWith({ paused: true })),
    ],
    expected: { spec: { paused: true, replicas: 5 } },
    owners: { 'a Apply': '.spec.paused', 'hpa Update': '.spec.replicas' },
  },
  {
    name: 'false and zero count as values',
    kind: deploymentKind,
    steps: [
      apply('a', deploymentWith({ replicas: 0, paused: false })),
      apply('b', deploymentWith({ replicas: 1 }), { conflicts: ['a .spec.replicas'] }),
    ],
    expected: { spec: { replicas: 0, paused: false } },
  },
  {
    name: 'conflicts of several fields are reported together',
    kind: deploymentKind,
    steps: [
      apply('a', deploymentWith({ replicas: 1, minReadySeconds: 1 })),
      apply('b', deploymentWith({ replicas: 2, minReadySeconds: 2 }), {
        conflicts: ['a .spec.minReadySeconds', 'a .spec.replicas'],
      }),
    ],
  },
  {
    name: 'a nested object is removed with its last field',
    kind: podKind,
    steps: [
      apply('a', withContainers({ name: 'c', securityContext: { runAsUser: 1 } })),
      apply('a', withContainerNames('c')),
    ],
    expected: withContainerNames('c'),
    owners: { 'a Apply': '.spec.containers[name="c"] .spec.containers[name="c"].name' },
  },
  {
    name: 'a nested object stays if another manager owns a field in it',
    kind: podKind,
    steps: [
      apply('a', withContainers({ name: 'c', securityContext: { runAsUser: 1 } })),
      apply('b', withContainers({ name: 'c', securityContext: { runAsGroup: 2 } })),
      apply('a', withContainerNames('c')),
    ],
    expected: withContainers({ name: 'c', securityContext: { runAsGroup: 2 } }),
  },
  {
    name: 'applying {} empties a nested object but does not remove it',
    kind: podKind,
    steps: [
      apply('a', { spec: { volumes: [{ name: 'v', emptyDir: { medium: 'Memory' } }] } }),
      apply('a', { spec: { volumes: [{ name: 'v', emptyDir: {} }] } }),
    ],
    expected: { spec: { volumes: [{ name: 'v', emptyDir: {} }] } },
  },
  {
    name: 'two managers can apply different labels',
    steps: [apply('a', withLabels({ a: '1' })), apply('b', withLabels({ b: '1' }))],
    expected: { metadata: { name: 'x', labels: { a: '1', b: '1' } } },
    owners: { 'a Apply': '.metadata.labels.a', 'b Apply': '.metadata.labels.b' },
  },
  {
    name: 'an atomic map is one field',
    kind: podKind,
    steps: [
      apply('a', { spec: { nodeSelector: { disk: 'ssd' } } }),
      apply('b', { spec: { nodeSelector: { zone: 'z' } } }, { conflicts: ['a .spec.nodeSelector'] }),
      forceApply('b', { spec: { nodeSelector: { zone: 'z' } } }),
    ],
    expected: { spec: { nodeSelector: { zone: 'z' } } },
    owners: { 'b Apply': '.spec.nodeSelector' },
  },
  {
    name: 'an atomic object is one field',
    kind: podKind,
    steps: [
      apply(
        'a',
        withContainers({
          name: 'c',
          env: [{ name: 'E', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } }],
        }),
      ),
      apply(
        'b',
        withContainers({
          name: 'c',
          env: [{ name: 'E', valueFrom: { fieldRef: { fieldPath: 'metadata.uid' } } }],
        }),
        { conflicts: ['a .spec.containers[name="c"].env[name="E"].valueFrom.fieldRef'] },
      ),
    ],
  },
  {
    name: 'a whole selector is one field',
    kind: deploymentKind,
    steps: [
      apply('a', deploymentWith({ selector: { matchLabels: { a: '1' } } })),
      apply('b', deploymentWith({ selector: { matchLabels: { b: '1' } } }), {
        conflicts: ['a .spec.selector'],
      }),
    ],
  },
  {
    name: 'a status update gets a separate managedFields entry',
    kind: deploymentKind,
    steps: [
      update('a', deploymentWith({ replicas: 1 })),
      update('a', { spec: { replicas: 1 }, status: { replicas: 1 } }, { subresource: 'status' }),
    ],
    owners: { 'a Update': '.spec.replicas', 'a Update status': '.status .status.replicas' },
  },
  {
    name: 'an apply conflicts with a manager of the status subresource',
    kind: deploymentKind,
    steps: [
      update('c', { spec: { replicas: 1 }, status: { replicas: 1 } }, { subresource: 'status' }),
      apply('a', { status: { replicas: 2 } }, { conflicts: ['c .status.replicas'] }),
    ],
  },
];
