import type { Scenario } from '../../contract.js';
import { autoscaler, labels, replicaSet } from './manifests.js';
import { condition, count, reach } from './steps.js';

const web = 'horizontalpodautoscalers/web';
const average = { type: 'AverageValue', averageValue: '1' };
const external = {
  type: 'External',
  external: { metric: { name: 'queue', selector: { matchLabels: labels } }, target: average },
};

export const autoscalerScenarios: readonly Scenario[] = [
  {
    name: 'autoscaler-minimum',
    covers: ['horizontalpodautoscaling'],
    slow: true,
    run: async (session) => {
      await session.create(replicaSet(), autoscaler({ minReplicas: 2 }));
      await reach(session, 'replicasets/web', { readyReplicas: 2 });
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
      await session.create(replicaSet({ replicas: 4 }));
      await reach(session, 'replicasets/web', { readyReplicas: 4 });
      await session.create(autoscaler());
      await count(session, 'pods', 3);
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
        await session.create(autoscaler({ scaleTargetRef: { ...target, name } }, { name }));
      await session.create(replicaSet({ replicas: 0 }), autoscaler());
      await condition(session, web, 'ScalingDisabled');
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
        { type: 'Pods', pods: { metric: { name: 'requests' }, target: average } },
        { type: 'Object', object: { metric: { name: 'hits' }, describedObject, target: average } },
        external,
      ];
      await session.create(replicaSet(), autoscaler({ metrics }));
      await condition(session, web, 'ScalingActive');
      await session.snapshot('no adapter');
      await session.kubectl('get hpa');
    },
  },
  {
    name: 'autoscaler-ambiguous',
    covers: ['horizontalpodautoscaling'],
    slow: true,
    run: async (session) => {
      await session.create(replicaSet());
      await reach(session, 'replicasets/web', { readyReplicas: 1 });
      await session.create(autoscaler({ metrics: [external] }, { name: 'first' }));
      await condition(session, 'horizontalpodautoscalers/first', 'ScalingActive');
      await session.create(autoscaler({ metrics: [external] }));
      await condition(session, web, 'AmbiguousSelector');
      // The message lists both autoscalers in random order.
      await session.kubectl('get hpa web -o jsonpath={.status.conditions[*].reason}');
    },
  },
];
