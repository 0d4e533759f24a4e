// Tests queueing hints (KEP-4247): which cluster events requeue a pod that a plugin rejected.
import t from 'tap';
import { createPodInfo } from '../src/framework/pod-info.js';
import type { ClusterEvent, NodeEventKind, PodEventKind } from '../src/queue/cluster-event.js';
import { HintTable } from '../src/queue/hint-table.js';
import {
  createCluster,
  makeContainer,
  makePod,
  type NodeOptions,
  node,
  type PodOptions,
  termForApp,
  withAffinity,
  withAntiAffinity,
  withRequests,
  withZoneSpread,
  zoneLabel,
} from './support.js';
import { makePvc } from './volume-objects.js';

const nodeEvent = (kind: NodeEventKind, before?: NodeOptions, after?: NodeOptions): ClusterEvent => ({
  kind,
  node: { before: before && node('a', before), after: after && node('a', after) },
});
const podEvent = (kind: PodEventKind, before?: PodOptions, after?: PodOptions): ClusterEvent => ({
  kind,
  pod: { before: before && makePod('x', before), after: after && makePod('x', after) },
});
const nodeAdded = (options: NodeOptions) => nodeEvent('Node/Add', undefined, options);
const nodeLabelsChanged = (before: NodeOptions, after: NodeOptions) =>
  nodeEvent('Node/UpdateLabel', before, after);
const taintsChanged = (before: NodeOptions, after: NodeOptions) =>
  nodeEvent('Node/UpdateTaint', before, after);
const podAdded = (options: PodOptions) => podEvent('AssignedPod/Add', undefined, options);
const podDeleted = (options: PodOptions) => podEvent('AssignedPod/Delete', options);
const podLabelsChanged = (before: PodOptions, after: PodOptions) =>
  podEvent('AssignedPod/UpdateLabel', before, after);
const podScaledDown = (after: PodOptions) =>
  podEvent('AssignedPod/ScaleDown', withRequests('2', '2Gi'), after);
/** The rejected pod itself gains a toleration for `key`. Without a key, the pod tolerates every taint. */
const tolerationAdded = (key?: string) =>
  podEvent(
    'TargetPod/UpdateToleration',
    {},
    { tolerations: [{ key: 'other' }, { key, operator: 'Exists' }] },
  );
const pvcChanged = (name: string): ClusterEvent => ({
  kind: 'PersistentVolumeClaim/Change',
  object: makePvc(name),
});

const webLabels = { labels: { app: 'web' } };
const inEastZone = { labels: { [zoneLabel]: 'east' } };
const cordonedNode = { unschedulable: true };
const taintedNode = { taints: [{ key: 'k', effect: 'NoSchedule' }] };
const withHostPort = (hostPort: number) => ({
  containers: [makeContainer({}, { ports: [{ containerPort: 1, hostPort }] })],
});
const allResources = {
  cpu: '1',
  memory: '1Gi',
  'ephemeral-storage': '1Gi',
  'a.io/gpu': '1',
  'a.io/nic': '1',
};
const withDisks = (...names: string[]) => ({
  volumes: names.map((name) => ({ name, gcePersistentDisk: { pdName: name } })),
});
const withPvcs = (...names: string[]) => ({
  volumes: names.map((name) => ({ name, persistentVolumeClaim: { claimName: name } })),
});

/**
 * Each case has a plugin, a title, the rejected pod, the events that must requeue the pod, and the events
 * that must not.
 */
const cases: [
  plugin: string,
  waitsFor: string,
  PodOptions,
  helpful: ClusterEvent[],
  useless: ClusterEvent[],
][] = [
  [
    'NodeName',
    'the node in spec.nodeName',
    { boundTo: 'a' },
    [nodeAdded({})],
    [{ kind: 'Node/Add', node: { after: node('b') } }],
  ],
  [
    'NodeAffinity',
    'a node that begins to match',
    { nodeSelector: inEastZone.labels },
    [nodeAdded(inEastZone), nodeLabelsChanged({}, inEastZone)],
    [nodeAdded({}), nodeLabelsChanged(inEastZone, inEastZone), nodeLabelsChanged(inEastZone, {})],
  ],
  [
    'NodeUnschedulable',
    'a schedulable node or a toleration',
    {},
    [nodeAdded({}), taintsChanged(cordonedNode, {}), tolerationAdded()],
    [
      nodeAdded(cordonedNode),
      taintsChanged(taintedNode, {}),
      taintsChanged(cordonedNode, cordonedNode),
      tolerationAdded('k'),
    ],
  ],
  [
    'TaintToleration',
    'a node without the taint',
    {},
    [nodeAdded({}), taintsChanged(taintedNode, {})],
    [nodeAdded(taintedNode), taintsChanged({}, {})],
  ],
  [
    'NodePorts',
    'its host port to become free',
    withHostPort(80),
    [podDeleted(withHostPort(80))],
    [podDeleted(withHostPort(81))],
  ],
  [
    'NodeResourcesFit',
    'a node with enough of every requested resource',
    { containers: [makeContainer(allResources)] },
    [nodeAdded({ extraResources: allResources })],
    ['pods', ...Object.keys(allResources)].map((name) =>
      nodeAdded({ extraResources: { ...allResources, [name]: '0' } }),
    ),
  ],
  [
    'NodeResourcesFit',
    'a resize that frees a requested resource',
    withRequests('1'),
    [podScaledDown(withRequests('1', '2Gi'))],
    [podScaledDown(withRequests('2', '1Gi'))],
  ],
  [
    'InterPodAffinity',
    'a pod that matches its affinity',
    withAffinity(termForApp('web')),
    [podAdded(webLabels), podLabelsChanged({}, webLabels), nodeLabelsChanged({}, inEastZone)],
    [podAdded({}), podLabelsChanged(webLabels, webLabels), nodeLabelsChanged({}, webLabels)],
  ],
  [
    'InterPodAffinity',
    'the removal of a pod that matches its anti-affinity',
    withAntiAffinity(termForApp('web'), termForApp('db')),
    [podDeleted(webLabels), podLabelsChanged(webLabels, {})],
    [
      podAdded(webLabels),
      podDeleted({}),
      podLabelsChanged(webLabels, webLabels),
      nodeLabelsChanged({}, webLabels),
    ],
  ],
  [
    'InterPodAffinity',
    'the deletion of a pod with conflicting anti-affinity',
    webLabels,
    [podDeleted(withAntiAffinity(termForApp('web'))), nodeLabelsChanged({}, inEastZone)],
    [
      podDeleted(withAntiAffinity(termForApp('db'))),
      podLabelsChanged(withAntiAffinity(termForApp('web')), withAntiAffinity(termForApp('web'))),
    ],
  ],
  [
    'PodTopologySpread',
    'a change of the counts or domains',
    withZoneSpread(),
    [
      podAdded(webLabels),
      podDeleted(webLabels),
      nodeAdded(inEastZone),
      nodeEvent('Node/Delete', inEastZone),
      nodeLabelsChanged({}, inEastZone),
      taintsChanged(inEastZone, inEastZone),
    ],
    [
      podAdded({}),
      podAdded({ namespace: 'other', ...webLabels }),
      podLabelsChanged(webLabels, webLabels),
      nodeAdded({}),
      nodeLabelsChanged(inEastZone, inEastZone),
    ],
  ],
  [
    'PodTopologySpread',
    'a change of the nodes that it selects',
    { nodeSelector: webLabels.labels, ...withZoneSpread() },
    [nodeLabelsChanged(inEastZone, { labels: { ...inEastZone.labels, ...webLabels.labels } })],
    [nodeAdded(webLabels)],
  ],
  [
    'VolumeRestrictions',
    'one of its disks to be released',
    withDisks('x', 'y'),
    [podDeleted(withDisks('y', 'z'))],
    [podDeleted(withDisks('z')), podDeleted(withPvcs('x'))],
  ],
  [
    'VolumeRestrictions',
    'its PVC to be released or changed',
    withPvcs('x'),
    [podDeleted(withPvcs('x', 'y')), pvcChanged('x')],
    [podDeleted({ namespace: 'other', ...withPvcs('x') }), pvcChanged('y')],
  ],
  [
    'DynamicResources',
    'devices released by a failed binding',
    {},
    [podDeleted({ resourceClaims: [] })],
    [podDeleted({}), podDeleted({ resourceClaims: [], startTime: '2026-01-01T00:00:00Z' })],
  ],
];

for (const [plugin, awaitedChange, options, requeueingEvents, ignoredEvents] of cases)
  t.test(`${plugin}: a pod waits for ${awaitedChange}`, async (t) => {
    const table = new HintTable(createCluster({ nodes: [] }).profile);
    const requeues = (event: ClusterEvent) =>
      table.shouldRequeue(plugin, createPodInfo(makePod('p', options)), event);
    t.strictSame([...requeueingEvents, ...ignoredEvents].filter(requeues), requeueingEvents);
  });
