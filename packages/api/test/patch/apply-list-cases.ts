import { deploymentKind, podKind, serviceKind } from '../../src/index.js';
import {
  type ApplyCase,
  apply,
  update,
  withContainerNames,
  withContainers,
  withData,
  withFinalizers,
  withPorts,
  withTemplate,
} from './apply-steps.js';

const pathA = '.spec.containers[name="a"]';
const pathB = '.spec.containers[name="b"]';

/**
 * Server-side apply test cases for lists, run by apply-table.test.ts. The first argument of each step is the
 * field manager. The kind is ConfigMap unless a case names another. `owners` maps "manager operation" to the
 * field paths that it owns at the end. `conflicts` lists the expected conflicts as "manager path".
 */
export const listCases: readonly ApplyCase[] = [
  {
    name: 'a list item is owned by the manager that applied it',
    kind: podKind,
    steps: [apply('one', withContainerNames('a')), apply('two', withContainerNames('b'))],
    expected: withContainerNames('a', 'b'),
    owners: { 'one Apply': `${pathA} ${pathA}.name`, 'two Apply': `${pathB} ${pathB}.name` },
  },
  {
    name: 'a manager removes only its own items',
    kind: podKind,
    steps: [
      apply('one', withContainerNames('a', 'b')),
      apply('two', withContainerNames('c')),
      apply('one', withContainerNames('a')),
    ],
    expected: withContainerNames('a', 'c'),
  },
  {
    name: 'an item that two managers applied stays when one of them omits it',
    kind: podKind,
    steps: [
      apply('one', withContainerNames('a', 'b', 'c')),
      apply('two', withContainerNames('c', 'd')),
      apply('one', withContainerNames('a')),
    ],
    expected: withContainerNames('a', 'c', 'd'),
  },
  {
    name: 'two managers can own different fields of one item',
    kind: podKind,
    steps: [
      apply('one', withContainers({ name: 'a', image: 'i' })),
      apply('two', withContainers({ name: 'a', tty: true })),
    ],
    expected: withContainers({ name: 'a', image: 'i', tty: true }),
    owners: {
      'one Apply': `${pathA} ${pathA}.image ${pathA}.name`,
      'two Apply': `${pathA} ${pathA}.name ${pathA}.tty`,
    },
  },
  {
    name: "changing another manager's field in an item is a conflict",
    kind: podKind,
    steps: [
      apply('one', withContainers({ name: 'a', image: 'i' })),
      apply('two', withContainers({ name: 'a', image: 'j' }), { conflicts: [`one ${pathA}.image`] }),
    ],
  },
  {
    name: 'an omitted item is removed even if an update added a field to it',
    kind: podKind,
    steps: [
      apply('one', withContainers({ name: 'a', image: 'i' }, { name: 'b' })),
      update('u', withContainers({ name: 'a', image: 'i', tty: true }, { name: 'b' })),
      apply('one', withContainerNames('b')),
    ],
    expected: withContainerNames('b'),
  },
  {
    name: 'an item that an update added stays',
    kind: podKind,
    steps: [
      apply('one', withContainerNames('a')),
      update('u', withContainerNames('a', 'b')),
      apply('one', withContainerNames('a')),
    ],
    expected: withContainerNames('a', 'b'),
    owners: { 'one Apply': `${pathA} ${pathA}.name`, 'u Update': `${pathB} ${pathB}.name` },
  },
  {
    name: 'the next apply restores an item that an update removed',
    kind: podKind,
    steps: [
      apply('one', withContainerNames('a', 'b')),
      update('u', withContainerNames('a')),
      apply('one', withContainerNames('a', 'b')),
    ],
    expected: withContainerNames('a', 'b'),
  },
  {
    name: 'a list is removed with its last item',
    kind: podKind,
    steps: [
      apply('one', withContainers({ name: 'a', volumeMounts: [{ mountPath: '/x', name: 'v' }] })),
      apply('one', withContainerNames('a')),
    ],
    expected: withContainerNames('a'),
  },
  {
    name: 'items of nested lists have their own owners',
    kind: podKind,
    steps: [
      apply('one', withContainers({ name: 'a', env: [{ name: 'X', value: '1' }] })),
      apply('two', withContainers({ name: 'a', env: [{ name: 'Y', value: '2' }] })),
      apply('one', withContainerNames('a')),
    ],
    expected: withContainers({ name: 'a', env: [{ name: 'Y', value: '2' }] }),
  },
  {
    name: 'Service ports are keyed by port and protocol, and an omitted protocol means TCP',
    kind: serviceKind,
    steps: [
      apply('one', withPorts({ port: 80, protocol: 'TCP', targetPort: 1 })),
      apply('two', withPorts({ port: 80, protocol: 'UDP', targetPort: 2 })),
      apply('three', withPorts({ port: 80, nodePort: 30000 })),
    ],
    expected: withPorts(
      { port: 80, protocol: 'TCP', targetPort: 1, nodePort: 30000 },
      { port: 80, protocol: 'UDP', targetPort: 2 },
    ),
  },
  {
    name: 'changing the key of an item replaces the item',
    kind: serviceKind,
    steps: [
      apply('one', withPorts({ port: 80, name: 'web' })),
      apply('one', withPorts({ port: 81, name: 'web' })),
    ],
    expected: withPorts({ port: 81, name: 'web' }),
  },
  {
    name: 'each value of a set has its own owners',
    steps: [apply('one', withFinalizers('x/a')), apply('two', withFinalizers('x/a', 'x/b'))],
    expected: { metadata: { name: 'x', finalizers: ['x/a', 'x/b'] } },
    owners: {
      'one Apply': '.metadata.finalizers[="x/a"]',
      'two Apply': '.metadata.finalizers[="x/a"] .metadata.finalizers[="x/b"]',
    },
  },
  {
    name: 'a value of a set is removed when its last owner omits it',
    steps: [
      apply('one', withFinalizers('x/a', 'x/b')),
      apply('two', withFinalizers('x/b')),
      apply('one', withFinalizers('x/a')),
      apply('two', withData({ x: '1' })),
    ],
    expected: { metadata: { name: 'x', finalizers: ['x/a'] } },
  },
  {
    name: 'an atomic list is replaced by its owner',
    kind: podKind,
    steps: [
      apply('one', withContainers({ name: 'a', args: ['1', '2'] })),
      apply('one', withContainers({ name: 'a', args: ['2'] })),
    ],
    expected: withContainers({ name: 'a', args: ['2'] }),
  },
  {
    name: 'another manager cannot change an atomic list',
    kind: podKind,
    steps: [
      apply('one', withContainers({ name: 'a', args: ['1', '2'] })),
      apply('two', withContainers({ name: 'a', args: ['2'] }), { conflicts: [`one ${pathA}.args`] }),
      apply('three', withContainers({ name: 'a', args: ['1', '2'] })),
    ],
  },
  {
    name: 'tolerations are atomic',
    kind: podKind,
    steps: [
      apply('one', { spec: { tolerations: [{ key: 'x', operator: 'Exists' }] } }),
      apply('two', { spec: { tolerations: [{ key: 'y' }] } }, { conflicts: ['one .spec.tolerations'] }),
    ],
  },
  {
    name: 'owner references are keyed by uid',
    steps: [
      update('gc', { metadata: { ownerReferences: [{ apiVersion: 'v1', kind: 'K', name: 'n', uid: '1' }] } }),
      apply('one', { metadata: { ownerReferences: [{ apiVersion: 'v1', kind: 'K', name: 'm', uid: '2' }] } }),
    ],
    expected: {
      metadata: {
        name: 'x',
        ownerReferences: [
          { apiVersion: 'v1', kind: 'K', name: 'n', uid: '1' },
          { apiVersion: 'v1', kind: 'K', name: 'm', uid: '2' },
        ],
      },
    },
  },
  {
    name: 'host aliases are keyed by ip, and their hostnames are atomic',
    kind: podKind,
    steps: [
      apply('one', { spec: { hostAliases: [{ ip: '1.1.1.1', hostnames: ['a'] }] } }),
      apply(
        'two',
        { spec: { hostAliases: [{ ip: '1.1.1.1', hostnames: ['b'] }] } },
        {
          conflicts: ['one .spec.hostAliases[ip="1.1.1.1"].hostnames'],
        },
      ),
      apply('two', { spec: { hostAliases: [{ ip: '2.2.2.2', hostnames: ['b'] }] } }),
    ],
    expected: {
      spec: {
        hostAliases: [
          { ip: '1.1.1.1', hostnames: ['a'] },
          { ip: '2.2.2.2', hostnames: ['b'] },
        ],
      },
    },
  },
  {
    name: 'volume mounts are keyed by mountPath',
    kind: deploymentKind,
    steps: [
      apply(
        'one',
        withTemplate({ containers: [{ name: 'a', volumeMounts: [{ name: 'v', mountPath: '/1' }] }] }),
      ),
      apply(
        'two',
        withTemplate({ containers: [{ name: 'a', volumeMounts: [{ name: 'v', mountPath: '/2' }] }] }),
      ),
    ],
    expected: withTemplate({
      containers: [
        {
          name: 'a',
          volumeMounts: [
            { name: 'v', mountPath: '/1' },
            { name: 'v', mountPath: '/2' },
          ],
        },
      ],
    }),
  },
];
