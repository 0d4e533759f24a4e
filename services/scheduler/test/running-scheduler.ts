import { oldestVersion, type Pod } from '@kubelab/api';
import { Client } from '@kubelab/client';
import { MemoryApi } from '@kubelab/client/memory-api';
import { Metrics, silentTelemetry } from '@kubelab/telemetry';
import { createSimulation } from '@kubelab/world';
import type { Test } from 'tap';
import { parseConfiguration } from '../src/config/configuration.js';
import { Scheduler } from '../src/scheduler.js';

export const defaultConfig = 'apiVersion: kubescheduler.config.k8s.io/v1\nkind: KubeSchedulerConfiguration\n';

/** Starts a complete scheduler with a simulated apiserver, in virtual time. */
export async function setUp(
  t: Test,
  config = defaultConfig,
  api = new MemoryApi(),
  kubernetesVersion = oldestVersion,
) {
  const simulation = createSimulation({ seed: 7 });
  const world = { ...simulation.world('scheduler-0'), kubernetesVersion };
  const { log, journal, tracer } = silentTelemetry(world, 'scheduler', 'scheduler-0');
  const metrics = new Metrics();
  // The journal is the telemetry buffer from which the history service collects scheduling decisions.
  const journalEntries: unknown[] = [];
  const scheduler = new Scheduler({
    journal: {
      ...journal,
      isEnabled: true,
      addLazy: (_category, line) => journalEntries.push(JSON.parse(line())),
    },
    world,
    log,
    tracer,
    client: new Client(api),
    configuration: parseConfiguration(config),
    metrics,
  });
  const leaderAbort = new AbortController();
  let nowMs = 0;
  const advanceTime = async (forMs: number) => {
    nowMs += forMs;
    simulation.schedule(nowMs - simulation.nowMs, () => {}); // Advances the time even if nothing else is scheduled.
    await simulation.run({ untilMs: nowMs });
  };
  scheduler.start();
  const leaderLoop = scheduler.lead(leaderAbort.signal);
  await advanceTime(100);
  t.teardown(async () => {
    leaderAbort.abort();
    scheduler.stop();
    await advanceTime(100);
    await leaderLoop;
  });
  const nodeOf = (name: string) => (api.get('pods', `default/${name}`) as Pod | undefined)?.spec?.nodeName;
  const scheduledCondition = (name: string) =>
    (api.get('pods', `default/${name}`) as Pod | undefined)?.status?.conditions?.find(
      ({ type }) => type === 'PodScheduled',
    );
  const putPod = (added: Pod) => api.put('pods', added);
  return {
    api,
    scheduler,
    advance: advanceTime,
    nodeOf,
    scheduledCondition,
    putPod,
    metrics,
    journalEntries,
    tracer,
    loseLeadership: () => leaderAbort.abort(),
  };
}
