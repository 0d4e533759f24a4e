// Tests how the load of the machine is measured.
import { createSimulation } from '@kubelab/world';
import t from 'tap';
import { LoadMonitor } from '../src/schedule/load.js';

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
