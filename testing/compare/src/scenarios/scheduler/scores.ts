// The scheduler's score plugins. Each scenario runs on Kubernetes and on kubelab, and the results are
// compared. An `exclusive` scenario runs alone and starts without nodes. The final snapshot records the node
// that each pod was bound to.

import type { Scenario } from '../../contract.js';
import {
  appMetadata,
  hostLabel,
  inZone,
  makePod,
  makeService,
  selectorIn,
  withCapacity,
  withContainer,
  withRequests,
  zoneLabel,
} from '../cluster/objects.js';
import { createAndSettle, schedulePods } from '../cluster/steps.js';

const preferredAffinity = (affinityKind: string, ...terms: object[]) => ({
  affinity: { [affinityKind]: { preferredDuringSchedulingIgnoredDuringExecution: terms } },
});
const labelSelector = { matchLabels: { app: 'web' } };

export const scoreScenarios: readonly Scenario[] = [
  {
    name: 'score-resources',
    covers: ['NodeResourcesFit', 'NodeResourcesBalancedAllocation'],
    exclusive: true,
    async run(session) {
      await session.kubelet.addNode('a', withCapacity({ cpu: '4', memory: '19Gi' }));
      await session.kubelet.addNode('b', withCapacity({ cpu: '13', memory: '5Gi' }));
      await session.kubelet.addNode('c', withCapacity({ cpu: '7', memory: '8Gi' }));
      // Each row holds one pod's requests: [CPUs, GiB of memory].
      const cpuAndMemoryRequests = [
        [1, 4],
        [3, 1],
        [2, 2],
        [1, 1],
        [1, 3],
        [4, 1],
        [1, 2],
        [2, 1],
      ];
      await schedulePods(
        session,
        ...cpuAndMemoryRequests.map(([cpu, gibibytes], index) =>
          makePod(`web-${index}`, withRequests({ cpu, memory: `${gibibytes}Gi` })),
        ),
      );
      await session.snapshot('placed');
    },
  },
  {
    name: 'score-nodes',
    covers: ['NodeAffinity', 'TaintToleration', 'ImageLocality'],
    exclusive: true,
    async run(session) {
      for (const name of ['a', 'b']) await session.kubelet.addNode(name, inZone(name));
      await session.kubelet.addNode('c', {
        status: { images: [{ names: ['large:latest'], sizeBytes: 2e9 }] },
      });
      await session.kubectl('taint node a busy:PreferNoSchedule');
      await session.settle();
      const zonePreferences = preferredAffinity(
        'nodeAffinity',
        { weight: 80, preference: selectorIn(zoneLabel, 'a') },
        { weight: 20, preference: selectorIn(zoneLabel, 'b') },
      );
      const largeImage = withContainer({ image: 'large' });
      await schedulePods(
        session,
        makePod('avoids', zonePreferences),
        makePod('tolerates', { ...zonePreferences, tolerations: [{ key: 'busy', operator: 'Exists' }] }),
        makePod('image', largeImage),
        makePod('image-and-zones', { ...largeImage, ...zonePreferences }),
      );
      await session.snapshot('placed');
    },
  },
  {
    name: 'score-pods',
    covers: ['InterPodAffinity', 'PodTopologySpread'],
    exclusive: true,
    async run(session) {
      await session.kubelet.addNode('a', { ...inZone('a'), ...withCapacity({ cpu: '64' }) });
      await session.kubelet.addNode('b', { ...inZone('b'), ...withCapacity({ cpu: '2' }) });
      const term = { weight: 10, podAffinityTerm: { topologyKey: hostLabel, labelSelector } };
      const constraint = {
        maxSkew: 1,
        topologyKey: zoneLabel,
        whenUnsatisfiable: 'ScheduleAnyway',
        labelSelector,
      };
      await createAndSettle(session, makeService('cache', { selector: { app: 'cache' } }));
      await schedulePods(
        session,
        makePod(appMetadata('web')),
        makePod('near', preferredAffinity('podAffinity', term)),
        makePod('far', preferredAffinity('podAntiAffinity', term)),
        makePod('spread', { topologySpreadConstraints: [constraint] }),
        makePod(appMetadata('attracted')),
        makePod(appMetadata('cache-1', 'cache')),
        makePod(appMetadata('cache-2', 'cache')),
      );
      await session.snapshot('placed');
    },
  },
];
