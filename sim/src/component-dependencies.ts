import {
  type ComponentConfig,
  debugService,
  type RunningComponent,
  withLifecycleSteps,
} from '@kubelab/component';
import { createTelemetry, formatLogLine } from '@kubelab/telemetry';
import { createLinks } from '@kubelab/wire';
import type { World } from '@kubelab/world';
import type { SimulationRecorder } from './recording.js';

export interface ObservationOptions {
  /** Adds the components' logs to the timeline. */
  readonly withLogs: boolean;
  /** Components keep journals and record their starts and stops, for a history-0. */
  readonly withHistory?: boolean | undefined;
  readonly recorder?: SimulationRecorder | undefined;
  /** Adds a line to the timeline. */
  readonly note: (what: string) => void;
}

export type ComponentDependencies = Pick<ComponentConfig, 'name' | 'telemetry' | 'links' | 'debug'>;

/** Does for a simulated component what runComponent() does for a process. */
export function runSimulated(
  world: World,
  component: string,
  { withLogs, withHistory = false, recorder, note }: ObservationOptions,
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
  recorder?.follow(telemetry);
  const links = createLinks();
  const processInfo = () => ({ pid: 0, memoryBytes: 0 });
  const debug = debugService({
    world,
    name,
    component,
    telemetry,
    links,
    processInfo,
    running: () => undefined,
  });
  const run = () => start({ name, telemetry, links, debug });
  return withHistory ? withLifecycleSteps(world, telemetry, run) : run();
}
