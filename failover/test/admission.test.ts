// Tests how the load of the machine is measured, and when it leaves room for further work.
import { createSimulation } from '@kubelab/world';
import t from 'tap';
import { LoadAdmission, type MachineState, mayStart, type Work } from '../src/schedule/admission.js';
import { LoadMonitor } from '../src/schedule/load.js';

const calm: MachineState = {
  cpus: 2,
  runningRows: 1,
  startingClusters: 0,
  idleClusters: 0,
  sinceLastStartMs: 10_000,
  pressure: 0.2,
  usage: { used: 0.5, idle: 1.5 },
  slowdown: 0,
};
const cases: readonly [name: string, state: Partial<MachineState>, admitted: string][] = [
  ['a calm machine', {}, 'row cluster'],
  ['moderate pressure', { pressure: 0.5 }, 'row'],
  ['high pressure', { pressure: 0.6 }, ''],
  ['unknown pressure', { pressure: undefined }, ''],
  ['one CPU, half of which a row uses', { usage: { used: 0.5, idle: 0.5 } }, 'row'],
  ['one CPU that is faster', { usage: { used: 0.25, idle: 0.75 } }, 'row cluster'],
  ['two rows on slow CPUs', { runningRows: 2, usage: { used: 1, idle: 1 } }, 'row cluster'],
  ['three rows on slow CPUs', { runningRows: 3, usage: { used: 1.5, idle: 0.5 } }, 'row'],
  ['many CPUs, most of which other programs use', { usage: { used: 12, idle: 4 } }, 'row cluster'],
  ['unknown usage', { usage: undefined }, 'row cluster'],
  ['a probe whose requests slow down', { slowdown: 0.2 }, ''],
  ['right after another start', { sinceLastStartMs: 500 }, ''],
  ['soon after another start', { sinceLastStartMs: 2_000 }, 'row cluster'],
  ['soon after another start, under some pressure', { sinceLastStartMs: 2_000, pressure: 0.4 }, ''],
  ['right after another start, with many CPUs', { sinceLastStartMs: 1_000, cpus: 16 }, 'row cluster'],
  ['while a cluster starts', { startingClusters: 1 }, 'row'],
  ['while a cluster starts, with many CPUs', { startingClusters: 1, cpus: 16 }, 'row cluster'],
  ['while a cluster waits for a row', { idleClusters: 1 }, 'row'],
  [
    'no running row, under any load',
    { runningRows: 0, pressure: 1, slowdown: 1, sinceLastStartMs: 0 },
    'row',
  ],
];
for (const [name, state, admitted] of cases)
  t.equal(
    (['row', 'cluster'] as const).filter((work) => mayStart(work, { ...calm, ...state })).join(' '),
    admitted,
    name,
  );

t.test('work waits until the pressure falls, and then starts one by one', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('cli');
  const startMs = world.clock.nowMs();
  const seconds = () => Math.round((world.clock.nowMs() - startMs) / 1_000);
  const admission = new LoadAdmission(
    world,
    { pressure: () => (seconds() < 20 ? 0.9 : 0.1), usage: () => undefined, slowdowns: new Set() },
    2,
  );
  const admit = async (work: Work, waitMsMax = Infinity) =>
    (await admission.admit(work, (waitedMs) => waitedMs < waitMsMax)) ? seconds() : 'never';
  const starts = Promise.all([
    admit('row'),
    admit('cluster'),
    admit('row'),
    admit('row'),
    admit('row', 5_000),
  ]);
  await simulation.run({ untilMs: 60_000 });
  t.strictSame(await starts, [0, 22, 20, 21, 'never']);
});

/** Monitors ten seconds. `files` has the content of /proc after a number of seconds. */
async function monitor(files: (seconds: number) => Record<string, string>) {
  const simulation = createSimulation({ seed: 1 });
  const { timers, clock, disk } = simulation.world('cli');
  const startMs = clock.monotonicMs();
  const nowMs = () => Math.round((clock.monotonicMs() - startMs) / 1_000) * 1_000;
  const readFile = async (path: string) => {
    const text = files(nowMs() / 1_000)[path.replace('/proc/', '')];
    return text === undefined ? disk.readFile(path) : Buffer.from(text);
  };
  const load = new LoadMonitor({ disk: { readFile }, timers, clock: { nowMs, monotonicMs: nowMs } });
  const end = new AbortController();
  await Promise.all([load.run(end.signal), simulation.run({ untilMs: 10_500 }).then(() => end.abort())]);
  return load;
}

t.test("pressure comes from the kernel's totals, or else from the waits of this process", async (t) => {
  // Processes wait all the time from second 4 to second 7.
  const waited = (seconds: number) => Math.min(3, Math.max(0, seconds - 4));
  for (const load of [
    await monitor((seconds) => ({
      'pressure/cpu': `some avg10=0.00 total=${waited(seconds) * 1e6}\nfull total=0\n`,
    })),
    await monitor((seconds) => ({
      'self/schedstat': `${1 + seconds - waited(seconds)} ${waited(seconds)} 9\n`,
    })),
  ]) {
    t.equal(load.pressure({ fromMs: 0, toMs: 10_000 }), 0.3);
    t.equal(load.pressure({ fromMs: 8_000, toMs: 10_500 }), 0);
    t.strictSame(load.busyPeriods(), [{ fromMs: 4_000, toMs: 7_000 }]);
  }
  const unmeasured = await monitor(() => ({}));
  t.strictSame(
    [unmeasured.pressure({ fromMs: 0, toMs: 9_000 }), unmeasured.busyPeriods()],
    [undefined, undefined],
  );
});

t.test('under a CPU quota, the pressure is that of the cgroup with the quota', async (t) => {
  const pressureWith = async (quota: string) => {
    const load = await monitor((seconds) => ({
      'pressure/cpu': `some total=${seconds * 0.9e6}\n`,
      'self/cgroup': '0::/runner/job\n',
      '/sys/fs/cgroup/runner/job/cpu.max': 'max 100000\n',
      '/sys/fs/cgroup/runner/job/cpu.pressure': 'some total=0\n',
      '/sys/fs/cgroup/runner/cpu.max': `${quota} 100000\n`,
      '/sys/fs/cgroup/runner/cpu.pressure': `some total=${seconds * 0.2e6}\n`,
    }));
    return load.pressure({ fromMs: 0, toMs: 10_000 });
  };
  t.strictSame([await pressureWith('200000'), await pressureWith('max')], [0.2, 0.9]);
});

t.test('low-priority jobs cause no pressure, unless they delay this process', async (t) => {
  const pressureWith = async ({ niced = 50, ownWait = 0, ownNice = 0 }) => {
    const load = await monitor((seconds) => ({
      'pressure/cpu': `some total=${seconds * 1e6}\n`,
      'self/status': 'Cpus_allowed_list:\t0\n',
      'self/stat': `7 (a) b) R${' 0'.repeat(15)} ${ownNice} 1 0\n`,
      'self/schedstat': `${1 + seconds * (100 - ownWait)} ${seconds * ownWait} 9\n`,
      stat: `cpu0 ${(100 - niced) * seconds} ${niced * seconds} 0 0 0 0 0 0`,
    }));
    return load.pressure({ fromMs: 0, toMs: 10_000 });
  };
  t.equal(await pressureWith({}), 0.25);
  t.equal(await pressureWith({ niced: 1 }), 1, 'the other processes take all CPUs');
  t.equal(await pressureWith({ ownWait: 80 }), 0.8, 'the jobs are in another scheduling group');
  t.equal(await pressureWith({ ownNice: 10 }), 1, 'the test itself has a low priority');
});

t.test('usage counts only the CPUs on which the test may run', async (t) => {
  const usageWith = async (allowed: string) => {
    const load = await monitor((seconds) => {
      const line = (name: string, busy: number) =>
        `${name} ${busy * seconds} 0 0 ${(90 - busy) * seconds} ${10 * seconds} 0 0 0 ${busy * seconds} 0`;
      return {
        'pressure/cpu': 'some total=0\n',
        'self/status': `Cpus_allowed:\tf\nCpus_allowed_list:\t${allowed}\n`,
        stat: [line('cpu ', 1), ...[50, 0, 25, 75].map((busy, cpu) => line(`cpu${cpu}`, busy))].join('\n'),
      };
    });
    return load.usage({ fromMs: 2_000, toMs: 8_000 });
  };
  t.strictSame(await usageWith('0-63'), { used: 1.5, idle: 2.5 });
  t.strictSame(await usageWith('0'), { used: 0.5, idle: 0.5 });
  t.strictSame(await usageWith('1,2-3'), { used: 1, idle: 2 });
  t.equal(await usageWith('8'), undefined);
});
