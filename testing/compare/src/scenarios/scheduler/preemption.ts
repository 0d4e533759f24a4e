// Pod preemption. Each scenario runs on Kubernetes and on kubelab, and the results are compared. An
// `exclusive` scenario runs alone and starts without nodes. `session.snapshot(label)` records the scenario's
// objects and Events.

import type { Scenario, Session } from '../../contract.js';
import { appMetadata, makeManifest, makePod, withCapacity, withRequests } from '../cluster/objects.js';
import { createAndSettle, schedulePods, untilRunning } from '../cluster/steps.js';

const makePriorityPod = (name: string, priorityClassName: string, cpu: number, nodeName?: string) =>
  makePod(appMetadata(name, name), { priorityClassName, nodeName, ...withRequests({ cpu }) });

/**
 * Creates three PriorityClasses and nodes with 4 CPUs. Victims stay terminating until `completePreemption` is
 * called.
 */
async function setUp(session: Session, ...nodeNames: string[]): Promise<void> {
  for (const [name, value] of Object.entries({ low: 1, middle: 10, high: 100 }))
    await session.create(makeManifest('scheduling.k8s.io/v1', 'PriorityClass', name, { value }));
  for (const name of nodeNames) await session.kubelet.addNode(name, withCapacity({ cpu: '4' }));
  await session.kubelet.holdTermination(true);
}

async function completePreemption(session: Session, preemptor: string): Promise<void> {
  await session.kubelet.holdTermination(false);
  await untilRunning(session, preemptor);
  await session.snapshot('placed', { nondeterministic: ['Event:FailedScheduling'] });
}

export const preemptionScenarios: readonly Scenario[] = [
  {
    name: 'preemption-victims',
    covers: ['DefaultPreemption'],
    exclusive: true,
    async run(session) {
      await setUp(session, 'a');
      await schedulePods(
        session,
        makePriorityPod('victim', 'low', 2),
        makePriorityPod('spared', 'middle', 1),
        makePriorityPod('tiny', 'low', 0),
        makePriorityPod('urgent', 'high', 3),
      );
      await session.snapshot('nominated');
      await session.kubectl('get pods -o wide');
      await schedulePods(session, makePriorityPod('late', 'low', 1));
      await session.delete('pods/tiny', { gracePeriodSeconds: 0 });
      await session.snapshot('the place is kept');
      await completePreemption(session, 'urgent');
    },
  },
  {
    name: 'preemption-choice',
    covers: ['DefaultPreemption'],
    exclusive: true,
    async run(session) {
      await setUp(session, 'a', 'b', 'c');
      await schedulePods(
        session,
        makePriorityPod('guarded', 'low', 4, 'a'),
        makePriorityPod('important', 'middle', 4, 'b'),
        makePriorityPod('left', 'low', 2, 'c'),
        makePriorityPod('right', 'low', 2, 'c'),
      );
      await createAndSettle(
        session,
        makeManifest('policy/v1', 'PodDisruptionBudget', 'guarded', {
          spec: { minAvailable: 1, selector: { matchLabels: { app: 'guarded' } } },
        }),
      );
      await schedulePods(session, makePriorityPod('urgent', 'high', 4));
      await session.snapshot('nominated');
      await completePreemption(session, 'urgent');
    },
  },
  {
    name: 'preemption-hopeless',
    covers: ['DefaultPreemption'],
    exclusive: true,
    async run(session) {
      await setUp(session, 'a', 'b');
      await schedulePods(
        session,
        makePriorityPod('large', 'high', 3, 'a'),
        makePriorityPod('small', 'low', 1, 'a'),
        makePriorityPod('peer', 'middle', 4, 'b'),
        makePriorityPod('waits', 'middle', 2),
        makePriorityPod('huge', 'high', 5),
      );
      await session.snapshot('nobody is preempted');
    },
  },
  {
    name: 'preemption-outdone',
    covers: ['DefaultPreemption'],
    exclusive: true,
    async run(session) {
      await setUp(session, 'a');
      await schedulePods(session, makePriorityPod('victim', 'low', 4), makePriorityPod('first', 'middle', 4));
      await session.settle();
      await schedulePods(session, makePriorityPod('second', 'high', 4));
      await session.snapshot('the nomination has moved');
      await completePreemption(session, 'second');
    },
  },
];
