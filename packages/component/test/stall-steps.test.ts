import { createTelemetry } from '@kubelab/telemetry';
import { createSimulation } from '@kubelab/world';
import t from 'tap';
import { watchProcessStalls } from '../src/stall-steps.js';

/**
 * Each case has the cause of a 5 s stall, the CPU times that the kernel reports afterwards, and the steps
 * (timeline entries for incident reports) that the component must record, each as its kind and any CPU limit.
 */
const cases = [
  ['a pause', { ranMs: 0, waitedMs: 100 }, ['component.stalled']],
  ['waiting for a free CPU', { ranMs: 100, waitedMs: 4_800 }, ['machine.overloaded']],
  [
    'a CPU limit',
    { ranMs: 50, waitedMs: 0, throttledMs: 4_900, cpuLimit: 0.01 },
    ['machine.overloaded 0.01'],
  ],
  [
    'a CPU limit that was raised meanwhile',
    { ranMs: 50, waitedMs: 0, throttledMs: 4_900, cpuLimit: 8 },
    ['machine.overloaded 4'],
  ],
  [
    'a busy machine despite a limit',
    { ranMs: 50, waitedMs: 4_800, throttledMs: 100, cpuLimit: 2 },
    ['machine.overloaded'],
  ],
  ["the component's own computation", { ranMs: 4_900, waitedMs: 0 }, []],
] as const;

for (const [reason, cpuTimesAfterStall, expectedStepKinds] of cases)
  t.test(`a stall is classified correctly when its cause is ${reason}`, async (t) => {
    const simulation = createSimulation({ seed: 1 });
    const world = simulation.world('dns-0');
    const destination = { write: () => undefined };
    const telemetry = createTelemetry({
      component: 'dns',
      instance: 'dns-0',
      world,
      destination,
      keepsJournal: true,
    });
    watchProcessStalls(world, telemetry, () =>
      simulation.nowMs === 0 ? { ranMs: 0, waitedMs: 0, cpuLimit: 4 } : cpuTimesAfterStall,
    );
    simulation.pause('dns-0');
    simulation.world('other').timers.setTimeout(() => simulation.resume('dns-0'), 5_000);
    await simulation.run({ untilMs: 20_000 });
    t.strictSame(
      (telemetry.journal.read('steps', 0, 2 ** 20)?.lines ?? [])
        .map((line) => JSON.parse(line))
        .map(({ kind, cpuLimit = '' }) => `${kind} ${cpuLimit}`.trim()),
      expectedStepKinds,
    );
  });

t.test('a process counts as throttled only while its CPU limit applies', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('dns-0');
  const destination = { write: () => undefined };
  const telemetry = createTelemetry({ component: 'dns', instance: 'dns-0', world, destination });
  let cpuLimit: number | undefined = 0.02;
  const readCpuTimes = () => ({ ranMs: 0, waitedMs: 0, throttledMs: simulation.nowMs, cpuLimit });
  const watch = watchProcessStalls(world, telemetry, readCpuTimes);
  await simulation.run({ untilMs: 3_000 });
  t.ok(watch.isThrottled());
  cpuLimit = undefined;
  t.notOk(watch.isThrottled());
});

for (const [component, instance] of [
  ['kube-proxy', 'endpoint-0'],
  ['load-balancer', 'load-balancer-0'],
] as const)
  t.test(`${instance} reports the start of a pause to within 250 ms`, async (t) => {
    const simulation = createSimulation({ seed: 1 });
    const world = simulation.world(instance);
    const destination = { write: () => undefined };
    const telemetry = createTelemetry({ component, instance, world, destination, keepsJournal: true });
    watchProcessStalls(world, telemetry);
    const pausedAtMs = telemetry.tracer.nowMs();
    simulation.pause(instance);
    simulation.world('other').timers.setTimeout(() => simulation.resume(instance), 5_000);
    await simulation.run({ untilMs: 6_000 });
    const [line = '{}'] = telemetry.journal.read('steps', 0, 2 ** 20)?.lines ?? [];
    t.equal(Math.round(JSON.parse(line).timeMs - pausedAtMs), 250);
  });
