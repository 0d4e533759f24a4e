import {
  type ComponentConfig,
  debugService,
  type RunningComponent,
  withLifecycleSteps,
} from '@kubelab/component';
import { createTelemetry, formatLogLine } from '@kubelab/telemetry';
import { createLinks, type Links } from '@kubelab/wire';
import type { World } from '@kubelab/world';
import type { SimulationRecorder } from './recording.js';

/**
 * Selects the information that a simulation records about its components. The timeline is the text log of a
 * simulation run.
 */
export interface ObservationOptions {
  /** Adds the components' logs to the timeline. */
  readonly withLogs: boolean;
  /**
   * Makes components record their starts, stops and other events in journals, which the history service
   * collects.
   */
  readonly withHistory?: boolean | undefined;
  /** How long a host has waited for a CPU so far. Default: never. */
  readonly cpuWaitedMsOf?: ((host: string) => number) | undefined;
  /** Returns the message faults of a host's outgoing links. Default: none. */
  readonly linksOf?: ((host: string) => Links | undefined) | undefined;
  readonly recorder?: SimulationRecorder | undefined;
  /** Adds a line to the timeline. */
  readonly note: (line: string) => void;
}

export type ComponentDependencies = Pick<ComponentConfig, 'name' | 'telemetry' | 'links' | 'debug'>;

/**
 * Starts a component inside the simulation, after creating its telemetry, its `links` (the injected network
 * faults of its connections) and its debug service. This is the simulated counterpart of runComponent().
 */
export function runSimulated(
  world: World,
  component: string,
  { withLogs, withHistory = false, cpuWaitedMsOf, linksOf, recorder, note }: ObservationOptions,
  start: (dependencies: ComponentDependencies) => Promise<RunningComponent>,
): Promise<RunningComponent> {
  const { host: name } = world;
  const telemetry = createTelemetry({
    component,
    instance: name,
    world,
    level: withLogs ? 'info' : 'silent',
    destination: { write: (line) => note(formatLogLine(line, { colour: false })) },
    keepsJournal: withHistory,
  });
  recorder?.recordTelemetry(telemetry);
  const links = linksOf?.(name) ?? createLinks();
  const processInfo = () => ({ pid: 0, memoryBytes: 0 });
  let running: RunningComponent | undefined;
  const debug = debugService({
    world,
    name,
    component,
    telemetry,
    links,
    processInfo,
    running: () => running,
  });
  const run = async () => {
    running = await start({ name, telemetry, links, debug });
    return running;
  };
  const readCpuTimes = () => ({ ranMs: 0, waitedMs: cpuWaitedMsOf?.(name) ?? 0 });
  return withHistory ? withLifecycleSteps(world, telemetry, run, readCpuTimes) : run();
}
