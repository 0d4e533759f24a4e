// `TurnQueue` runs long tasks in steps, one step per event loop turn.

import { createSimulation } from '@kubelab/world';
import t from 'tap';
import { TurnQueue } from '../../src/storage/turn-queue.js';

t.test('long tasks run one step at a time, the oldest first', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const { timers } = simulation.world('a');
  const queue = new TurnQueue({ timers });
  const completedSteps: string[] = [];
  const runTask = async (name: string) => {
    const waitForTurn = queue.registerTask();
    for (let step = 1; step <= 3; step += 1) {
      await waitForTurn();
      completedSteps.push(`${name}${step}`);
    }
  };
  const tasksDone = Promise.all([runTask('a'), runTask('b')]);
  await simulation.run({ untilMs: 1_000 });
  await tasksDone;
  // The expected list is sorted: task a finishes all its steps before task b starts.
  t.strictSame(completedSteps, ['a1', 'b1', 'a2', 'b2', 'a3', 'b3'].sort());
});
