// The scheduler's filter plugins and queue. Each scenario runs on Kubernetes and on kubelab, and the results
// are compared. An `exclusive` scenario runs alone and starts without nodes. `session.snapshot(label)`
// records the scenario's objects and Events, except those listed as `nondeterministic`.

import type { Scenario } from '../../contract.js';
import {
  appMetadata,
  inZone,
  makeManifest,
  makePod,
  selectorIn,
  withCapacity,
  withContainer,
  withRequests,
  zoneLabel,
} from '../cluster/objects.js';
import { createAndSettle, deleteAndWait, schedulePods, untilRunning } from '../cluster/steps.js';

const requiredNodeAffinity = (...nodeSelectorTerms: object[]) => ({
  affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } },
});
const nodeNameTerm = (...names: string[]) => ({
  matchFields: names.map((name) => ({ key: 'metadata.name', operator: 'In', values: [name] })),
});
const interPodRule = (affinityKind: string, app: string, topologyKey = zoneLabel) => {
  const term = { topologyKey, labelSelector: { matchLabels: { app } } };
  return { affinity: { [affinityKind]: { requiredDuringSchedulingIgnoredDuringExecution: [term] } } };
};
const topologySpread = (fields: object = {}) => ({
  topologySpreadConstraints: [
    {
      maxSkew: 1,
      topologyKey: zoneLabel,
      whenUnsatisfiable: 'DoNotSchedule',
      labelSelector: { matchLabels: { app: 'web' } },
      ...fields,
    },
  ],
});

export const filterScenarios: readonly Scenario[] = [
  {
    name: 'default-binder',
    covers: ['DefaultBinder', 'NodeName'],
    async run(session) {
      await schedulePods(session, makePod('web'), makePod('placed', { nodeName: 'node-0' }));
      await session.create(makePod('foreign', { schedulerName: 'other' }));
      await session.snapshot('bound');
      await session.kubectl('describe pod web');
      await session.kubectl('events');
      await session.kubectl('get events --field-selector source=default-scheduler');
    },
  },
  {
    name: 'scheduling-gates',
    covers: ['SchedulingGates'],
    async run(session) {
      await session.create(makePod('web', { schedulingGates: [{ name: 'a' }, { name: 'b' }] }));
      await session.snapshot('two gates');
      await session.kubectl('get pods');
      await session.patch('pods/web', { spec: { schedulingGates: [{ name: 'b' }] } });
      await session.snapshot('one gate');
      await session.patch('pods/web', { spec: { schedulingGates: null } });
      await untilRunning(session, 'web');
      await session.snapshot('no gate');
    },
  },
  {
    name: 'no-nodes',
    covers: [],
    exclusive: true,
    async run(session) {
      await schedulePods(session, makePod('web'));
      await session.snapshot('waits');
      await session.kubelet.addNode('a');
      await untilRunning(session, 'web');
      await session.snapshot('runs', { nondeterministic: ['Event:FailedScheduling'] });
    },
  },
  {
    name: 'cordoned-node',
    covers: ['NodeUnschedulable', 'node-lifecycle'],
    exclusive: true,
    async run(session) {
      await session.kubelet.addNode('a');
      await session.kubectl('cordon a');
      await session.settle();
      await schedulePods(
        session,
        makePod('tolerant', { tolerations: [{ operator: 'Exists' }] }),
        makePod('web'),
      );
      await session.snapshot('cordoned');
      await session.kubectl('uncordon a');
      await untilRunning(session, 'web');
      await session.snapshot('open', { nondeterministic: ['Event:FailedScheduling'] });
    },
  },
  {
    name: 'untolerated-taints',
    covers: ['TaintToleration'],
    exclusive: true,
    async run(session) {
      for (const name of ['a', 'b']) await session.kubelet.addNode(name);
      await session.kubectl('taint node a team=red:NoSchedule');
      await session.kubectl('taint node b gpu:NoSchedule');
      await session.settle();
      const podOfTeam = (value: string) => makePod(value, { tolerations: [{ key: 'team', value }] });
      await schedulePods(session, podOfTeam('red'), podOfTeam('blue'), makePod('plain'));
      await session.snapshot('tainted');
      await session.patch(
        'pods/plain',
        [{ op: 'add', path: '/spec/tolerations/-', value: { key: 'gpu', operator: 'Exists' } }],
        'json',
      );
      await untilRunning(session, 'plain');
      await session.kubectl('taint node a team-');
      await untilRunning(session, 'blue');
      await session.snapshot('all run');
    },
  },
  {
    name: 'node-affinity',
    covers: ['NodeAffinity'],
    exclusive: true,
    async run(session) {
      await session.kubelet.addNode('a', { metadata: { labels: { cores: '4' } } });
      await session.kubelet.addNode('b', { metadata: { labels: { cores: '16' } } });
      await schedulePods(
        session,
        makePod(
          'greater',
          requiredNodeAffinity({ matchExpressions: [{ key: 'cores', operator: 'Gt', values: ['8'] }] }),
        ),
        makePod('either', requiredNodeAffinity(selectorIn('cores', '1'), selectorIn('cores', '4'))),
        makePod('empty-term', requiredNodeAffinity({})),
        makePod('by-name', requiredNodeAffinity(nodeNameTerm('a'))),
        makePod('unknown-name', requiredNodeAffinity(nodeNameTerm('c'))),
        makePod('two-names', requiredNodeAffinity(nodeNameTerm('a', 'b'))),
        makePod('too-large', {
          ...requiredNodeAffinity(nodeNameTerm('a')),
          ...withRequests({ cpu: '100k' }),
        }),
        makePod('ssd', { nodeSelector: { disk: 'ssd' } }),
      );
      await session.snapshot('decided');
      await session.kubectl('label node b disk=ssd');
      await untilRunning(session, 'ssd');
      await session.snapshot('labelled');
    },
  },
  {
    name: 'host-ports',
    covers: ['NodePorts'],
    exclusive: true,
    async run(session) {
      await session.kubelet.addNode('a');
      const podWithHostPort = (name: string, port: object) =>
        makePod(name, withContainer({ ports: [{ containerPort: 80, hostPort: 8080, ...port }] }));
      await schedulePods(
        session,
        podWithHostPort('first', { hostIP: '10.0.0.1' }),
        podWithHostPort('second', { hostIP: '10.0.0.2' }),
        podWithHostPort('udp', { protocol: 'UDP' }),
        podWithHostPort('any', {}),
      );
      await session.snapshot('taken');
      await deleteAndWait(session, 'pods/first');
      await session.snapshot('still taken');
      await session.kubelet.setPod('second', 'succeeded');
      await untilRunning(session, 'any');
      await session.snapshot('free');
    },
  },
  {
    name: 'insufficient-resources',
    covers: ['NodeResourcesFit'],
    exclusive: true,
    async run(session) {
      await session.kubelet.addNode(
        'a',
        withCapacity({ cpu: '2', memory: '2Gi', pods: '2', 'example.com/gpu': '1' }),
      );
      const gpuSpec = withContainer({ resources: { limits: { 'example.com/gpu': '1' } } });
      const initContainer = { name: 'init', image: 'web', resources: { requests: { cpu: '1500m' } } };
      await schedulePods(
        session,
        makePod('huge', withRequests({ cpu: '3', memory: '3Gi', 'ephemeral-storage': '1Pi' })),
        makePod('whole', { resources: { requests: { memory: '3Gi' } } }),
        makePod('sidecar', {
          ...withRequests({ cpu: '1' }),
          initContainers: [{ ...initContainer, restartPolicy: 'Always' }],
        }),
        makePod('init', { ...withRequests({ cpu: '1' }), initContainers: [initContainer] }),
        makePod('gpu-1', gpuSpec),
        makePod('gpu-2', gpuSpec),
        makePod('small'),
      );
      await session.snapshot('full');
      await session.patch('nodes/a/status', withCapacity({ pods: '3' }));
      await untilRunning(session, 'small');
      await session.snapshot('one more place');
    },
  },
  {
    name: 'repeated-failures',
    covers: ['NodeResourcesFit'],
    exclusive: true,
    async run(session) {
      await session.kubelet.addNode('a', withCapacity({ cpu: '4' }));
      const smallPodNames = ['p', 'q', 'r', 't'];
      await schedulePods(
        session,
        ...smallPodNames.map((name) => makePod(name, withRequests({ cpu: '1' }))),
        makePod('large', withRequests({ cpu: '4' })),
      );
      for (const name of smallPodNames) {
        await session.snapshot(`with ${name}`);
        await session.delete(`pods/${name}`, { gracePeriodSeconds: 0 });
      }
      await session.snapshot('placed without a backoff');
      await session.kubectl('describe pod large');
    },
  },
  {
    name: 'pod-affinity',
    covers: ['InterPodAffinity'],
    exclusive: true,
    async run(session) {
      for (const name of ['a', 'b']) await session.kubelet.addNode(name, inZone(name));
      await schedulePods(
        session,
        makePod('near', interPodRule('podAffinity', 'db')),
        makePod(appMetadata('no-key', 'own'), interPodRule('podAffinity', 'own', 'rack')),
        makePod(appMetadata('first', 'group'), {
          ...interPodRule('podAffinity', 'group'),
          nodeSelector: { [zoneLabel]: 'a' },
        }),
        makePod(appMetadata('second', 'group'), interPodRule('podAffinity', 'group')),
      );
      await session.snapshot('waits');
      await session.create(makePod(appMetadata('db', 'db'), { nodeName: 'b' }));
      await untilRunning(session, 'near');
      await session.kubectl('label node a unrelated=yes');
      await session.snapshot('follows');
    },
  },
  {
    name: 'pod-anti-affinity',
    covers: ['InterPodAffinity'],
    exclusive: true,
    async run(session) {
      for (const name of ['a', 'b']) await session.kubelet.addNode(name, inZone(name));
      const antiAffinity = interPodRule('podAntiAffinity', 'web');
      await schedulePods(
        session,
        makePod(appMetadata('first'), { ...antiAffinity, nodeName: 'a' }),
        makePod(appMetadata('second'), antiAffinity),
        makePod(appMetadata('third'), antiAffinity),
        makePod(appMetadata('plain')),
      );
      await session.kubectl('label pod second unrelated=yes');
      await session.snapshot('two wait');
      await deleteAndWait(session, 'pods/plain');
      await deleteAndWait(session, 'pods/first');
      await untilRunning(session, 'third');
      await session.snapshot('replaced');
    },
  },
  {
    name: 'topology-spread',
    covers: ['PodTopologySpread'],
    exclusive: true,
    async run(session) {
      for (const name of ['a', 'b']) await session.kubelet.addNode(name, inZone(name));
      await session.kubelet.addNode('c');
      await schedulePods(
        session,
        makePod(appMetadata('first'), { nodeName: 'a' }),
        makePod(appMetadata('second'), topologySpread({ matchLabelKeys: ['version'] })),
        makePod(appMetadata('third'), topologySpread({ minDomains: 3 })),
      );
      await session.kubectl('label node a unrelated=yes');
      await session.kubectl('label pod first unrelated=yes');
      await session.snapshot('too few zones');
      await session.patch('nodes/c', inZone('c'));
      await untilRunning(session, 'third');
      const zoneASelector = { nodeSelector: { [zoneLabel]: 'a' } };
      await schedulePods(
        session,
        makePod(appMetadata('fourth'), { ...zoneASelector, ...topologySpread() }),
        makePod(appMetadata('fifth'), { ...zoneASelector, ...topologySpread() }),
        makePod(appMetadata('sixth'), {
          ...zoneASelector,
          ...topologySpread({ nodeAffinityPolicy: 'Ignore' }),
        }),
      );
      await session.snapshot('three zones');
    },
  },
  {
    name: 'queue-order',
    covers: ['PrioritySort'],
    exclusive: true,
    async run(session) {
      await session.kubelet.addNode('a', withCapacity({ pods: '1' }));
      await createAndSettle(
        session,
        makeManifest('scheduling.k8s.io/v1', 'PriorityClass', 'polite', {
          value: 10,
          preemptionPolicy: 'Never',
        }),
      );
      await schedulePods(
        session,
        makePod('holder'),
        makePod('low'),
        makePod('high', { priorityClassName: 'polite' }),
      );
      await session.snapshot('both wait');
      const backoffEndsAtMs = Date.now() + 2_000;
      await session.until('both backoffs have ended', async () => Date.now() > backoffEndsAtMs);
      await deleteAndWait(session, 'pods/holder');
      await untilRunning(session, 'high');
      await session.snapshot('the higher one runs');
    },
  },
];
