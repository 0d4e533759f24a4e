import t from 'tap';
import { readCgroupPressure } from '../src/runtime/namespace/cgroups/cgroup-details.js';
import { parseStat } from '../src/runtime/process/proc.adapter.js';
import { processUsageOf } from '../src/runtime/process/stats.js';
import { StatsCollector } from '../src/stats/collector.js';
import { buildStatsSummary, formatKubeletMetrics, formatResourceMetrics } from '../src/stats/endpoints.js';
import { type StatsSnapshot, toUsageReport } from '../src/stats/snapshot.js';
import {
  eventually,
  freshDirectory,
  log,
  mainContainerStatus,
  PodApi,
  shellPod,
  startKubelet,
  world,
} from './cluster.js';

t.test('the stat line in /proc is parsed, whatever the name of the command', async (t) => {
  // The CPU times (150, 50, 30 and 20 ticks) add up to 2.5 s. The RSS is 256 pages, or 1 MiB.
  const fields = ['S', 7, 42, 42, 0, -1, 0, 0, 0, 0, 0, 150, 50, 30, 20, 20, 0, 1, 0, 9, 1e6, 256, 1];
  const expectedRow = { pid: 42, parentPid: 7, session: 42, cpuNanoSeconds: 2.5e9, rssBytes: 2 ** 20 };
  for (const name of ['sh', 'a b', ') (', ''])
    t.strictSame(parseStat(`42 (${name}) ${fields.join(' ')}`), expectedRow, name);
  t.equal(parseStat(''), undefined);
});

t.test('the usage of a container includes its process sessions and their descendants', async (t) => {
  // Each process uses a different power of ten as its CPU time, so a sum shows which processes were counted.
  const makeProcessRow = (pid: number, parentPid: number, session: number) => ({
    pid,
    parentPid,
    session,
    cpuNanoSeconds: 10 ** (pid % 10),
    rssBytes: 1,
  });
  // Process 11 is the container's shim, 12 is its command, 13 started its own session, 14 outlived its
  // parent, and 15 belongs to another container.
  const processTable = [
    makeProcessRow(11, 1, 11),
    makeProcessRow(12, 11, 11),
    makeProcessRow(13, 12, 13),
    makeProcessRow(14, 1, 11),
    makeProcessRow(15, 1, 15),
  ];
  t.strictSame(processUsageOf(processTable, [11]), { cpuNanoSeconds: 11_110, rssBytes: 4, processes: 4 });
  t.strictSame(processUsageOf(processTable, [15]), { cpuNanoSeconds: 100_000, rssBytes: 1, processes: 1 });
  t.strictSame(processUsageOf(processTable, [99]), { cpuNanoSeconds: 0, rssBytes: 0, processes: 0 });
});

const webContainer = { id: 'u_web_0', name: 'web', image: 'web', startedAtMs: 60_000, processes: 2 };
const snapshot: StatsSnapshot = {
  nodeName: 'node-1',
  timeMs: Date.UTC(2026, 0, 1),
  kubelet: { cpuNanoSeconds: 4e9, cpuNanoCores: 100, memoryBytes: 1_000, startedAtMs: 0 },
  machine: { cpus: 2, memoryBytes: 8_000, availableMemoryBytes: 5_000, freeDiskBytes: undefined },
  pods: [
    {
      namespace: 'default',
      name: 'web',
      uid: 'u',
      startedAtMs: 0,
      containers: [
        { ...webContainer, cpuNanoSeconds: 2e9, cpuNanoCores: 50, memoryBytes: 300 },
        {
          ...webContainer,
          id: 'u_new_0',
          name: 'new',
          cpuNanoSeconds: 1e9,
          cpuNanoCores: undefined,
          memoryBytes: 7,
        },
      ],
    },
  ],
};

t.test('the summary and the metrics endpoints report the same snapshot', async (t) => {
  t.match(buildStatsSummary(snapshot), {
    node: { nodeName: 'node-1', cpu: { usageNanoCores: 150, usageCoreNanoSeconds: 7e9 } },
    pods: [
      {
        podRef: { name: 'web', namespace: 'default', uid: 'u' },
        cpu: { usageCoreNanoSeconds: 3e9 },
        memory: { workingSetBytes: 307 },
        process_stats: { process_count: 4 },
      },
    ],
  });
  const labels = 'container="web",namespace="default",pod="web"';
  t.match(formatResourceMetrics(snapshot), `\ncontainer_cpu_usage_seconds_total{${labels}} 2\n`);
  t.match(formatResourceMetrics(snapshot), '\nnode_memory_working_set_bytes 1307\n');
  t.match(
    formatResourceMetrics(snapshot),
    '\npod_cpu_usage_seconds_total{namespace="default",pod="web"} 3\n',
  );
  t.match(formatKubeletMetrics(snapshot), '\nkubelet_running_containers{container_state="running"} 2\n');
});

t.test('the usage report omits a container that has no CPU rate yet', async (t) => {
  t.strictSame(toUsageReport(snapshot, 10_000), {
    timeMs: snapshot.timeMs,
    windowMs: 10_000,
    nodes: [{ name: 'node-1', cpuNanoCores: 150, memoryBytes: 1_307 }],
    pods: [
      {
        namespace: 'default',
        name: 'web',
        containers: [{ name: 'web', cpuNanoCores: 50, memoryBytes: 300 }],
      },
    ],
  });
});

t.test('a container is reported at the age of 10 s, before its second periodic measurement', async (t) => {
  const api = new PodApi();
  const kubelet = await startKubelet(freshDirectory(), api);
  t.teardown(() => kubelet.destroy());
  api.putPod(shellPod('new', 'exec sleep 60'));
  await eventually('the container runs', () => mainContainerStatus(api.pod('new'))?.state?.running);
  const startedAtMs = (await kubelet.runtime.ListContainers())[0]?.startedAtMs ?? 0;
  const stats = await kubelet.runtime.ListContainerStats();
  const state = { ageMs: 0, measurements: 0, isRuntimeDown: false };
  const createCollector = () =>
    new StatsCollector({
      world: {
        ...world,
        clock: { ...world.clock, nowMs: () => startedAtMs + state.ageMs, monotonicMs: () => state.ageMs },
      },
      log,
      machine: snapshot.machine,
      nodeName: 'n',
      dataDirectory: '/',
      runtime: {
        ListPodSandbox: () => kubelet.runtime.ListPodSandbox(),
        ListContainers: () => kubelet.runtime.ListContainers(),
        ListContainerStats: async () => {
          if (state.isRuntimeDown) throw new Error('the runtime is down');
          state.measurements += 1;
          // Half a CPU, and one more byte per millisecond.
          return stats.map((item) => ({
            ...item,
            cpuNanoSeconds: state.ageMs * 5e5,
            memoryBytes: state.ageMs,
          }));
        },
      },
    });
  const reportedAt = async (ageMs: number, collector: StatsCollector) => {
    state.ageMs = ageMs;
    return (await collector.usageReport()).pods.flatMap(({ containers }) => containers);
  };
  const collector = createCollector();
  t.strictSame(await reportedAt(4_000, collector), []);
  t.strictSame(await reportedAt(9_999, collector), []);
  t.equal(state.measurements, 1, 'nothing is measured on demand before that age');
  t.strictSame(await reportedAt(10_000, collector), [
    { name: 'main', cpuNanoCores: 5e8, memoryBytes: 10_000 },
  ]);
  t.equal((await collector.usageReport()).timeMs, startedAtMs + 4_000, 'the window begins before the start');
  t.strictSame(await reportedAt(60_000, createCollector()), [], 'an old container gets no lifetime average');
  state.isRuntimeDown = true;
  t.strictSame(await reportedAt(11_000, collector), [], 'a runtime error does not fail the report');
});

t.test('the usage of real processes includes their child processes', async (t) => {
  const api = new PodApi();
  const kubelet = await startKubelet(freshDirectory(), api);
  t.teardown(() => kubelet.destroy());
  api.putPod(
    shellPod('busy', 'sleep 60 & sleep 60 & i=0; while [ $i -lt 200000 ]; do i=$((i+1)); done; sleep 60'),
  );
  api.putPod(shellPod('idle', 'exec sleep 60'));
  for (const name of ['busy', 'idle'])
    await eventually(`${name} runs`, () => mainContainerStatus(api.pod(name))?.state?.running);
  let containerStats = await kubelet.runtime.ListContainerStats();
  const statsOf = (name: string) => containerStats.find(({ podSandboxId }) => podSandboxId === `uid-${name}`);
  for (let attempt = 0; attempt < 100 && (statsOf('busy')?.cpuNanoSeconds ?? 0) < 1e8; attempt += 1) {
    await new Promise((resolve) => setTimeout(resolve, 50));
    containerStats = await kubelet.runtime.ListContainerStats();
  }
  const [busyStats, idleStats] = [statsOf('busy'), statsOf('idle')];
  t.ok((busyStats?.cpuNanoSeconds ?? 0) >= 1e8, 'a busy loop uses CPU time');
  t.ok((idleStats?.cpuNanoSeconds ?? 0) < (busyStats?.cpuNanoSeconds ?? 0));
  t.ok((idleStats?.memoryBytes ?? 0) > 100_000);
  t.ok((busyStats?.processes ?? 0) > (idleStats?.processes ?? 0), 'child processes are counted');
});

t.test('the summary has pressure stall metrics only where the kernel provides them', async (t) => {
  const pressureFrom = (name: string) =>
    readCgroupPressure(async (file) =>
      file === name ? 'some avg10=1.50 avg60=0.25 avg300=0.05 total=42\n' : '',
    );
  const pressure = {
    container: await pressureFrom('cpu.pressure'),
    pod: await pressureFrom('io.pressure'),
    node: await pressureFrom('memory.pressure'),
  };
  const pods = snapshot.pods.map((pod) => ({
    ...pod,
    containers: pod.containers.map((container) => ({ ...container, pressure })),
  }));
  const psi = { some: { avg10: 1.5, avg60: 0.25, avg300: 0.05, total: 42 }, full: { total: 0 } };
  const summary = buildStatsSummary({ ...snapshot, pods });
  t.has(summary, { node: { memory: { psi } }, pods: [{ io: { psi }, containers: [{ cpu: { psi } }] }] });
  t.equal(JSON.stringify(summary).match(/"psi"/g)?.length, 4);
  t.notMatch(JSON.stringify(buildStatsSummary(snapshot)), /"psi"|"io"/);
});
