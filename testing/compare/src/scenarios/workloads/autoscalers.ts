// The HorizontalPodAutoscaler controller. Each scenario runs on Kubernetes and on kubelab, and the results
// are compared.

import type { Event } from '@kubelab/api';
import type { Scenario, Session } from '../../contract.js';
import { labels, makeAutoscaler, makeReplicaSet, makeTemplate } from './manifests.js';
import { withMetricsAdapter } from './metrics-adapter.js';
import { untilCondition, untilCount, untilStatus } from './steps.js';

const webHpa = 'horizontalpodautoscalers/web';
const averageTarget = { type: 'AverageValue', averageValue: '1' };
const externalMetric = {
  type: 'External',
  external: { metric: { name: 'queue', selector: { matchLabels: labels } }, target: averageTarget },
};

const utilizationTarget = (averageUtilization: number) => ({ type: 'Utilization', averageUtilization });
const resourceMetric = (name: string, target: object) => ({ type: 'Resource', resource: { name, target } });
const cpuMetric = (percent: number) => resourceMetric('cpu', utilizationTarget(percent));
const serviceMetric = (target: object) => ({
  type: 'Object',
  object: {
    metric: { name: 'hits' },
    describedObject: { apiVersion: 'v1', kind: 'Service', name: 'web' },
    target,
  },
});

/**
 * For each case, creates a ReplicaSet whose pods request 100m of CPU, and records the first scaling decision
 * of its autoscaler.
 */
async function recordFirstDecisions(
  session: Session,
  cases: readonly (readonly [name: string, replicas: number, metrics: object[], behavior?: object])[],
): Promise<void> {
  const { spec } = makeTemplate('web:1', {
    containers: [{ name: 'main', image: 'web:1', resources: { requests: { cpu: '100m' } } }],
  });
  for (const [name, replicas] of cases)
    await session.create(
      makeReplicaSet(
        { replicas, selector: { matchLabels: { name } }, template: { metadata: { labels: { name } }, spec } },
        { name },
      ),
    );
  await Promise.all(
    cases.map(([name, replicas]) => untilStatus(session, `replicasets/${name}`, { readyReplicas: replicas })),
  );
  for (const [name, , metrics, behavior] of cases) {
    const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'ReplicaSet', name };
    await session.create(makeAutoscaler({ scaleTargetRef, maxReplicas: 5, metrics, behavior }, { name }));
  }
  for (const [name] of cases) {
    await untilCondition(session, `horizontalpodautoscalers/${name}`, 'ScalingActive');
    session.record(name, await session.get(`horizontalpodautoscalers/${name}`));
    // Deletes the autoscaler before its next decision, which is due in 15 s.
    await session.delete(`horizontalpodautoscalers/${name}`);
  }
  await session.settle();
  const events = (await session.list<Event>('events')).filter(
    ({ involvedObject }) => involvedObject.kind === 'HorizontalPodAutoscaler',
  );
  session.record(
    'Events',
    events.map(({ involvedObject, message }) => `${involvedObject.name}: ${message}`).sort(),
  );
}

export const autoscalerScenarios: readonly Scenario[] = [
  {
    name: 'autoscaler-minimum',
    covers: ['horizontalpodautoscaling'],
    slow: true,
    run: async (session) => {
      await session.create(makeReplicaSet(), makeAutoscaler({ minReplicas: 2 }));
      await untilStatus(session, 'replicasets/web', { readyReplicas: 2 });
      await session.snapshot('raised');
      await session.kubectl('get hpa');
      await session.kubectl('describe hpa web');
    },
  },
  {
    name: 'autoscaler-maximum',
    covers: ['horizontalpodautoscaling'],
    slow: true,
    run: async (session) => {
      await session.create(makeReplicaSet({ replicas: 4 }));
      await untilStatus(session, 'replicasets/web', { readyReplicas: 4 });
      await session.create(makeAutoscaler());
      await untilCount(session, 'pods', 3);
      await session.snapshot('lowered');
    },
  },
  {
    name: 'autoscaler-no-target',
    covers: ['horizontalpodautoscaling'],
    slow: true,
    run: async (session) => {
      const targets = {
        absent: { apiVersion: 'apps/v1', kind: 'Deployment' },
        unknown: { apiVersion: 'example.com/v1', kind: 'Thing' },
        unscalable: { apiVersion: 'apps/v1', kind: 'DaemonSet' },
      };
      for (const [name, target] of Object.entries(targets))
        await session.create(makeAutoscaler({ scaleTargetRef: { ...target, name } }, { name }));
      await session.create(makeReplicaSet({ replicas: 0 }), makeAutoscaler());
      await untilCondition(session, webHpa, 'ScalingDisabled');
      await session.snapshot('disabled');
    },
  },
  {
    name: 'autoscaler-no-metrics',
    covers: ['horizontalpodautoscaling'],
    slow: true,
    run: async (session) => {
      const describedObject = { apiVersion: 'v1', kind: 'Service', name: 'web' };
      const metrics = [
        { type: 'Pods', pods: { metric: { name: 'requests' }, target: averageTarget } },
        { type: 'Object', object: { metric: { name: 'hits' }, describedObject, target: averageTarget } },
        externalMetric,
      ];
      await session.create(makeReplicaSet(), makeAutoscaler({ metrics }));
      await untilCondition(session, webHpa, 'ScalingActive');
      await session.snapshot('no adapter');
      await session.kubectl('get hpa');
    },
  },
  {
    name: 'autoscaler-ambiguous',
    covers: ['horizontalpodautoscaling'],
    slow: true,
    run: async (session) => {
      await session.create(makeReplicaSet());
      await untilStatus(session, 'replicasets/web', { readyReplicas: 1 });
      await session.create(makeAutoscaler({ metrics: [externalMetric] }, { name: 'first' }));
      await untilCondition(session, 'horizontalpodautoscalers/first', 'ScalingActive');
      await session.create(makeAutoscaler({ metrics: [externalMetric] }));
      await untilCondition(session, webHpa, 'AmbiguousSelector');
      // Records only the reasons, because the message lists both autoscalers in random order.
      await session.kubectl('get hpa web -o jsonpath={.status.conditions[*].reason}');
    },
  },
  {
    name: 'autoscaler-metrics',
    covers: ['horizontalpodautoscaling'],
    exclusive: true,
    slow: true,
    run: async (session) => {
      await session.kubelet.addNode('a');
      const noStabilization = { scaleDown: { stabilizationWindowSeconds: 0 } };
      // Each row is [name, initial replicas, metrics, behavior]. The fake adapter reports about 155m of CPU
      // and 100Mi of memory for each of a workload's first two pods.
      await withMetricsAdapter(session, () =>
        recordFirstDecisions(session, [
          ['rate', 1, [cpuMetric(10)]],
          ['maximum', 2, [cpuMetric(10)], {}],
          ['tolerated', 2, [cpuMetric(150)]],
          ['stabilized', 2, [cpuMetric(900)]],
          ['down', 2, [cpuMetric(900)], noStabilization],
          ['partial', 4, [cpuMetric(900)], noStabilization],
          [
            'policy',
            1,
            [cpuMetric(10)],
            { scaleUp: { policies: [{ type: 'Pods', value: 1, periodSeconds: 60 }] } },
          ],
          ['delayed', 1, [cpuMetric(10)], { scaleUp: { stabilizationWindowSeconds: 60 } }],
          ['memory', 1, [resourceMetric('memory', { type: 'AverageValue', averageValue: '60Mi' })]],
          ['no-request', 1, [resourceMetric('memory', utilizationTarget(50))]],
          ['one-missing', 1, [resourceMetric('memory', utilizationTarget(50)), cpuMetric(100)]],
          [
            'container',
            1,
            [
              {
                type: 'ContainerResource',
                containerResource: { name: 'cpu', container: 'main', target: utilizationTarget(100) },
              },
            ],
          ],
          ['pods', 1, [{ type: 'Pods', pods: { metric: { name: 'requests' }, target: averageTarget } }]],
          ['object', 1, [serviceMetric({ type: 'Value', value: '4' })]],
          ['object-average', 3, [serviceMetric(averageTarget)]],
          ['external', 1, [externalMetric]],
        ]),
      );
    },
  },
];
