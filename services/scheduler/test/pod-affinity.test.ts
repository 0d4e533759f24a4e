// Table tests for the InterPodAffinity plugin. Nodes a1 and a2 are in zone a, and b1 is in zone b. The
// "symmetry" cases test the terms of existing pods against the incoming pod.

import type { Namespace, Pod, PodAffinityTerm } from '@kubelab/api';
import t from 'tap';
import { createPodInfo } from '../src/framework/pod-info.js';
import {
  type ClusterOptions,
  chosenNodeOrMessage,
  createCluster,
  listerOf,
  makePod,
  node,
  scoresOf,
  zoneLabel,
} from './support.js';

const nodes = [
  node('a1', { labels: { [zoneLabel]: 'a' } }),
  node('a2', { labels: { [zoneLabel]: 'a' } }),
  node('b1', { labels: { [zoneLabel]: 'b' } }),
];
const termForApp = (app: string, overrides: Partial<PodAffinityTerm> = {}): PodAffinityTerm => ({
  topologyKey: zoneLabel,
  labelSelector: { matchLabels: { app } },
  ...overrides,
});
const withAffinity = (...requiredTerms: PodAffinityTerm[]) => ({
  affinity: { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: requiredTerms } },
});
const withAntiAffinity = (...requiredTerms: PodAffinityTerm[]) => ({
  affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: requiredTerms } },
});
const perHost = { topologyKey: 'kubernetes.io/hostname' };
const dbPodOn = (boundTo: string, overrides: Parameters<typeof makePod>[1] = {}) =>
  makePod('db', { boundTo, labels: { app: 'db' }, ...overrides });
const noNodesMessage = (reason: string, count = 3) => `0/3 nodes are available: ${count} ${reason}.`;
const affinityMismatch = noNodesMessage("node(s) didn't match pod affinity rules");
const namespaces = listerOf<Namespace>(
  ['default', 'prod', 'dev'].map((name) => ({
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name, labels: { tier: name } },
  })),
);

/** `pods` are already bound. `expected` is the chosen node or the failure message. */
const filterCases: readonly (Partial<ClusterOptions> & {
  title: string;
  incomingPod: Pod;
  expected: string | readonly string[];
})[] = [
  {
    title: 'affinity: selects the zone of the matching pod',
    incomingPod: makePod('p', withAffinity(termForApp('db'))),
    pods: [dbPodOn('b1')],
    expected: 'b1',
  },
  {
    title: 'affinity: no pod matches',
    incomingPod: makePod('p', withAffinity(termForApp('db'))),
    expected: affinityMismatch,
  },
  {
    title: 'affinity: the first pod of a group with affinity to itself',
    incomingPod: makePod('p', { labels: { app: 'db' }, ...withAffinity(termForApp('db')) }),
    expected: 'a1',
  },
  {
    title: 'affinity: the second pod of a group joins the zone of the first pod',
    incomingPod: makePod('p', { labels: { app: 'db' }, ...withAffinity(termForApp('db')) }),
    pods: [dbPodOn('b1')],
    expected: 'b1',
  },
  {
    title: 'affinity: another namespace does not count',
    incomingPod: makePod('p', withAffinity(termForApp('db'))),
    pods: [dbPodOn('b1', { namespace: 'prod' })],
    expected: affinityMismatch,
  },
  {
    title: 'affinity: a named namespace counts',
    incomingPod: makePod('p', withAffinity(termForApp('db', { namespaces: ['prod'] }))),
    pods: [dbPodOn('b1', { namespace: 'prod' })],
    expected: 'b1',
  },
  {
    title: 'affinity: namespaceSelector selects namespaces by label',
    incomingPod: makePod(
      'p',
      withAffinity(termForApp('db', { namespaceSelector: { matchLabels: { tier: 'prod' } } })),
    ),
    pods: [dbPodOn('b1', { namespace: 'prod' }), dbPodOn('a1', { namespace: 'dev' })],
    listers: { namespaces },
    expected: 'b1',
  },
  {
    title: 'affinity: an empty namespaceSelector means all',
    incomingPod: makePod('p', withAffinity(termForApp('db', { namespaceSelector: {} }))),
    pods: [dbPodOn('b1', { namespace: 'dev' })],
    listers: { namespaces },
    expected: 'b1',
  },
  {
    title: 'affinity: a node without the topology label is rejected',
    incomingPod: makePod('p', withAffinity(termForApp('db', { topologyKey: 'rack' }))),
    pods: [dbPodOn('b1')],
    expected: affinityMismatch,
  },
  {
    title: 'affinity: one pod must match all terms',
    incomingPod: makePod(
      'p',
      withAffinity(termForApp('db'), {
        ...termForApp('x'),
        labelSelector: { matchLabels: { tier: 'back' } },
      }),
    ),
    pods: [dbPodOn('b1'), makePod('y', { boundTo: 'a1', labels: { app: 'db', tier: 'back' } })],
    expected: 'a2',
  },
  {
    title: "affinity: matchLabelKeys requires the pod's own value",
    incomingPod: makePod('p', {
      labels: { version: '2' },
      ...withAffinity(termForApp('db', { matchLabelKeys: ['version'] })),
    }),
    pods: [
      dbPodOn('a1', { labels: { app: 'db', version: '1' } }),
      makePod('new', { boundTo: 'b1', labels: { app: 'db', version: '2' } }),
    ],
    expected: 'b1',
  },
  {
    title: 'affinity: mismatchLabelKeys demands another value',
    incomingPod: makePod('p', {
      labels: { tenant: 'x' },
      ...withAffinity(termForApp('db', { mismatchLabelKeys: ['tenant'] })),
    }),
    pods: [
      dbPodOn('a1', { labels: { app: 'db', tenant: 'x' } }),
      makePod('new', { boundTo: 'b1', labels: { app: 'db', tenant: 'y' } }),
    ],
    expected: 'b1',
  },
  {
    title: 'anti-affinity: avoids the zone of the matching pod',
    incomingPod: makePod('p', withAntiAffinity(termForApp('db'))),
    pods: [dbPodOn('a1')],
    expected: 'b1',
  },
  {
    title: 'anti-affinity: avoids the hosts of matching pods',
    incomingPod: makePod('p', withAntiAffinity(termForApp('db', perHost))),
    pods: [dbPodOn('a1'), makePod('y', { boundTo: 'b1', labels: { app: 'db' } })],
    expected: 'a2',
  },
  {
    title: 'anti-affinity: unschedulable if every zone has a matching pod',
    incomingPod: makePod('p', withAntiAffinity(termForApp('db'))),
    pods: [dbPodOn('a1'), makePod('y', { boundTo: 'b1', labels: { app: 'db' } })],
    expected: noNodesMessage("node(s) didn't match pod anti-affinity rules"),
  },
  {
    title: 'anti-affinity: a node without the label is fine',
    incomingPod: makePod('p', withAntiAffinity(termForApp('db', { topologyKey: 'rack' }))),
    pods: [dbPodOn('a1')],
    expected: 'b1',
  },
  {
    title: 'anti-affinity: each term applies separately',
    incomingPod: makePod('p', withAntiAffinity(termForApp('db', perHost), termForApp('x', perHost))),
    pods: [dbPodOn('a1'), makePod('y', { boundTo: 'a2', labels: { app: 'x' } })],
    expected: 'b1',
  },
  {
    title: 'symmetry: the anti-affinity of an existing pod applies',
    incomingPod: makePod('p', { labels: { app: 'web' } }),
    pods: [dbPodOn('a1', withAntiAffinity(termForApp('web')))],
    expected: 'b1',
  },
  {
    title: 'symmetry: unschedulable if existing pods rule out every zone',
    incomingPod: makePod('p', { labels: { app: 'web' } }),
    pods: [
      dbPodOn('a1', withAntiAffinity(termForApp('web'))),
      makePod('y', { boundTo: 'b1', ...withAntiAffinity(termForApp('web')) }),
    ],
    expected: noNodesMessage("node(s) didn't satisfy existing pods anti-affinity rules"),
  },
  {
    title: "symmetry: an existing pod's term covers only its own namespace",
    incomingPod: makePod('p', {
      labels: { app: 'web' },
      namespace: 'prod',
      nodeSelector: { [zoneLabel]: 'b' },
    }),
    pods: [dbPodOn('b1', withAntiAffinity(termForApp('web')))],
    expected: 'b1',
  },
  {
    title: 'symmetry: the namespaceSelector of an existing pod applies',
    incomingPod: makePod('p', { labels: { app: 'web' }, namespace: 'prod' }),
    nodes: nodes.slice(0, 2),
    pods: [
      dbPodOn(
        'a1',
        withAntiAffinity(termForApp('web', { namespaceSelector: { matchLabels: { tier: 'prod' } } })),
      ),
    ],
    listers: { namespaces },
    expected: "0/2 nodes are available: 2 node(s) didn't satisfy existing pods anti-affinity rules.",
  },
  {
    title: 'the message combines the reasons of all nodes',
    incomingPod: makePod('p', { labels: { app: 'web' }, ...withAffinity(termForApp('db')) }),
    pods: [dbPodOn('a1', withAntiAffinity(termForApp('web')))],
    expected:
      "0/3 nodes are available: 1 node(s) didn't match pod affinity rules, 2 node(s) didn't satisfy existing pods anti-affinity rules.",
  },
];

for (const { title, incomingPod, expected, ...options } of filterCases) {
  t.test(title, async (t) =>
    t.equal(chosenNodeOrMessage(createCluster({ nodes, ...options }).schedule(incomingPod)), expected),
  );
}

t.test('the anti-affinity of a nominated pod', async (t) => {
  const scheduleWithNomination = (incomingPod: Pod, pods: readonly Pod[] = []) => {
    const { nominator, schedule } = createCluster({ nodes, pods });
    const nominatedPod = makePod('db', { priority: 10, ...withAntiAffinity(termForApp('web', perHost)) });
    nominator.set(createPodInfo(nominatedPod), 'a1');
    return chosenNodeOrMessage(schedule(incomingPod));
  };
  const webPod = (overrides: Parameters<typeof makePod>[1] = {}) =>
    makePod('p', { labels: { app: 'web' }, nodeSelector: { [perHost.topologyKey]: 'a1' }, ...overrides });
  const ownTerm = withAntiAffinity(termForApp('other'));
  const conflict = /1 node\(s\) didn't satisfy existing pods anti-affinity rules/;
  t.match(scheduleWithNomination(webPod(ownTerm)), conflict, 'applies although no bound pod has its term');
  const otherConflict = dbPodOn('b1', withAntiAffinity(termForApp('web')));
  t.match(scheduleWithNomination(webPod(), [otherConflict]), conflict, 'applies with a different bound term');
  t.equal(scheduleWithNomination(webPod({ ...ownTerm, labels: {} })), 'a1', 'applies only to matching pods');
  t.equal(scheduleWithNomination(webPod({ ...ownTerm, priority: 11 })), 'a1', 'yields to a higher priority');
  // kube-scheduler 1.34.3 binds this pod too, because its preFilter skips the plugin.
  t.equal(scheduleWithNomination(webPod()), 'a1', 'is skipped if no other term concerns the incoming pod');
});

const weightedTerms = (weight: number, app: string) => [{ weight, podAffinityTerm: termForApp(app) }];
const preferredAffinity = (weight: number, app: string) => ({
  affinity: { podAffinity: { preferredDuringSchedulingIgnoredDuringExecution: weightedTerms(weight, app) } },
});
const preferredAntiAffinity = (weight: number, app: string) => ({
  affinity: {
    podAntiAffinity: { preferredDuringSchedulingIgnoredDuringExecution: weightedTerms(weight, app) },
  },
});
const configWithArgs = (text: string) => `
apiVersion: kubescheduler.config.k8s.io/v1
kind: KubeSchedulerConfiguration
profiles: [{ pluginConfig: [{ name: InterPodAffinity, args: ${text} }] }]`;

/** `expected` has the plugin's score for each node, or is undefined if the plugin skips scoring. */
const scoreCases: readonly (Partial<ClusterOptions> & {
  title: string;
  incomingPod: Pod;
  expected: Record<string, number> | undefined;
})[] = [
  {
    title: 'preferred affinity favors the zone of the matching pod',
    incomingPod: makePod('p', preferredAffinity(5, 'db')),
    pods: [dbPodOn('a1')],
    expected: { a1: 100, a2: 100, b1: 0 },
  },
  {
    title: 'preferred: more pods weigh more',
    incomingPod: makePod('p', preferredAffinity(5, 'db')),
    pods: [
      dbPodOn('a1'),
      makePod('x', { boundTo: 'a2', labels: { app: 'db' } }),
      makePod('y', { boundTo: 'b1', labels: { app: 'db' } }),
    ],
    expected: { a1: 100, a2: 100, b1: 0 },
  },
  {
    title: 'preferred anti-affinity favors other zones',
    incomingPod: makePod('p', preferredAntiAffinity(5, 'db')),
    pods: [dbPodOn('a1')],
    expected: { a1: 0, a2: 0, b1: 100 },
  },
  { title: 'no pod matches', incomingPod: makePod('p', preferredAffinity(5, 'db')), expected: undefined },
  {
    title: 'symmetry: preferred affinity of an existing pod',
    incomingPod: makePod('p', { labels: { app: 'web' } }),
    pods: [dbPodOn('b1', preferredAffinity(3, 'web'))],
    expected: { a1: 0, a2: 0, b1: 100 },
  },
  {
    title: 'symmetry: preferred anti-affinity of an existing pod',
    incomingPod: makePod('p', { labels: { app: 'web' } }),
    pods: [dbPodOn('b1', preferredAntiAffinity(3, 'web'))],
    expected: { a1: 100, a2: 100, b1: 0 },
  },
  {
    title: 'symmetry: required affinity of an existing pod has weight 1',
    incomingPod: makePod('p', { labels: { app: 'web' } }),
    pods: [dbPodOn('b1', withAffinity(termForApp('web')))],
    expected: { a1: 0, a2: 0, b1: 100 },
  },
  {
    title: 'hardPodAffinityWeight 0',
    incomingPod: makePod('p', { labels: { app: 'web' } }),
    pods: [dbPodOn('b1', withAffinity(termForApp('web')))],
    expected: undefined,
    config: configWithArgs('{ hardPodAffinityWeight: 0 }'),
  },
  {
    title: 'ignorePreferredTermsOfExistingPods',
    incomingPod: makePod('p', { labels: { app: 'web' } }),
    pods: [dbPodOn('b1', preferredAffinity(3, 'web'))],
    expected: undefined,
    config: configWithArgs('{ ignorePreferredTermsOfExistingPods: true }'),
  },
];

for (const { title, incomingPod, expected, ...options } of scoreCases) {
  t.test(`score: ${title}`, async (t) =>
    t.strictSame(
      scoresOf(createCluster({ nodes, ...options }).schedule(incomingPod), 'InterPodAffinity'),
      expected,
    ),
  );
}
