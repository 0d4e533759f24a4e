// Pod preemption. Each scenario runs on Kubernetes and on kubelab, and the results are compared.

import type { Scenario, Session } from '../../contract.js';
import { appMetadata, makeManifest, makePod, requesting, withCapacity } from '../cluster/objects.js';
import { prepare, schedule, untilRunning } from '../cluster/steps.js';

const priorityPod = (name: string, priorityClassName: string, cpu: number, nodeName?: string) =>
  makePod(appMetadata(name, name), { priorityClassName, nodeName, ...requesting({ cpu }) });

/** Creates three PriorityClasses and nodes with 4 CPUs. Victims stay terminating until `completePreemption` is called. */
async function setUp(session: Session, ...nodeNames: string[]): Promise<void> {
  for (const [name, value] of Object.entries({ low: 1, middle: 10, high: 100 }))
    await session.create(makeManifest('scheduling.k8s.io/v1', 'PriorityClass', name, { value }));
  for (const name of nodeNames) await session.kubelet.addNode(name, withCapacity({ cpu: '4' }));
  await session.kubelet.holdTermination(true);
}

async function completePreemption(session: Session, preemptor: string): Promise<void> {
  await session.kubelet.holdTermination(false);
  await untilRunning(session, preemptor);
  await session.snapshot('placed', { random: ['Event:FailedScheduling'] });
}

export const preemptionScenarios: readonly Scenario[] = [
  {
    name: 'preemption-victims',
    covers: ['DefaultPreemption'],
    exclusive: true,
    async run(session) {
      await setUp(session, 'a');
      await schedule(
        session,
        priorityPod('victim', 'low', 2),
        priorityPod('spared', 'middle', 1),
        priorityPod('tiny', 'low', 0),
        priorityPod('urgent', 'high', 3),
      );
      await session.snapshot('nominated');
      await session.kubectl('get pods -o wide');
      await schedule(session, priorityPod('late', 'low', 1));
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
      await schedule(
        session,
        priorityPod('guarded', 'low', 4, 'a'),
        priorityPod('important', 'middle', 4, 'b'),
        priorityPod('left', 'low', 2, 'c'),
        priorityPod('right', 'low', 2, 'c'),
      );
      await prepare(
        session,
        makeManifest('policy/v1', 'PodDisruptionBudget', 'guarded', {
          spec: { minAvailable: 1, selector: { matchLabels: { app: 'guarded' } } },
        }),
      );
      await schedule(session, priorityPod('urgent', 'high', 4));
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
      await schedule(
        session,
        priorityPod('large', 'high', 3, 'a'),
        priorityPod('small', 'low', 1, 'a'),
        priorityPod('peer', 'middle', 4, 'b'),
        priorityPod('waits', 'middle', 2),
        priorityPod('huge', 'high', 5),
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
      await schedule(session, priorityPod('victim', 'low', 4), priorityPod('first', 'middle', 4));
      await session.settle();
      await schedule(session, priorityPod('second', 'high', 4));
      await session.snapshot('the nomination has moved');
      await completePreemption(session, 'second');
    },
  },
];
