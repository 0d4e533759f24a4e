import { quantityValue } from '@kubelab/api';
import type { Telemetry } from '@kubelab/telemetry';
import { StatsCollector } from '../../stats/collector.js';
import { type SamplerDependencies, UsageSampler } from '../../stats/usage-sampler.js';
import type { SimulatedMachine } from './contract.js';

/**
 * Periodically records the CPU and memory usage of a simulated node and its pods in the telemetry journal,
 * for the dashboard's charts.
 */
export function startUsageSampling(
  { nodeName, runtime, capacity }: SimulatedMachine,
  { world, telemetry, pods }: Pick<SamplerDependencies, 'world' | 'pods'> & { readonly telemetry: Telemetry },
): { stop(): void } {
  const { log, journal, tracer } = telemetry;
  const commonOptions = { world, log, runtime };
  const machine = { cpus: quantityValue(capacity.cpu), memoryBytes: quantityValue(capacity.memory) };
  const collector = new StatsCollector({
    ...commonOptions,
    machine,
    nodeName,
    dataDirectory: '/',
    isSimulated: true,
  });
  const sampler = new UsageSampler({ ...commonOptions, journal, pods, allocatable: capacity });
  collector.start(
    () => tracer.nowMs(),
    (timeMs, snapshot) => sampler.recordSnapshot(timeMs, snapshot),
  );
  return collector;
}
