import { Metrics } from '@kubelab/telemetry';
import { createSimulation } from '@kubelab/world';
import t from 'tap';
import { QueueMetrics } from '../src/queue-metrics.js';
import { WorkQueue } from '../src/work-queue.js';

t.test(
  "a work queue reports its depth, work in progress and durations under client-go's names",
  async (t) => {
    const simulation = createSimulation({ seed: 1 });
    const world = simulation.world('controller-manager');
    const metrics = new Metrics();
    const queue = new WorkQueue(world, new QueueMetrics(world, metrics).observerFor('deployment'));
    // Virtual time advances only from one event to the next, so this helper schedules a timer at the target
    // time.
    const advanceTime = async (ms: number) => {
      let hasElapsed = false;
      world.timers.setTimeout(() => {
        hasElapsed = true;
      }, ms);
      await simulation.run({ untilMs: simulation.nowMs + 2 * ms, until: () => hasElapsed });
    };
    const metricValue = (series: string) =>
      Number(
        metrics
          .text()
          .split('\n')
          .find((sample) => sample.startsWith(`${series} `))
          ?.split(' ')[1],
      );
    world.timers.setTimeout(() => {
      queue.add('a');
      queue.add('a');
      queue.add('b');
    }, 10);
    await advanceTime(3_010);
    const label = '{name="deployment"}';
    t.equal(
      metricValue(`workqueue_adds_total${label}`),
      2,
      'a key that is already queued is not counted again',
    );
    t.equal(metricValue(`workqueue_depth${label}`), 2);
    const key = await queue.take();
    world.timers.setTimeout(() => queue.add('a'), 1_000);
    await advanceTime(2_000);
    t.equal(metricValue(`workqueue_depth${label}`), 2, 'a key that is added during its reconcile waits');
    t.equal(metricValue(`workqueue_queue_duration_seconds_sum${label}`), 3);
    t.equal(metricValue(`workqueue_longest_running_processor_seconds${label}`), 2);
    t.equal(metricValue(`workqueue_unfinished_work_seconds${label}`), 2);
    queue.retry(String(key));
    queue.done(String(key));
    t.equal(metricValue(`workqueue_work_duration_seconds_sum${label}`), 2);
    t.equal(metricValue(`workqueue_work_duration_seconds_bucket{name="deployment",le="1"}`), 0);
    t.equal(metricValue(`workqueue_work_duration_seconds_bucket{name="deployment",le="10"}`), 1);
    t.equal(metricValue(`workqueue_retries_total${label}`), 1);
    t.equal(metricValue(`workqueue_unfinished_work_seconds${label}`), 0);
    queue.stop();
  },
);
