/*
 * No container has Docker's socket, so the wrappers run `docker ps` and `docker events` on the host, and the
 * CLI passes their output to history-0. Each entry ends with a semicolon:
 *
 *   container ID PROJECT SERVICE;
 *   event NANOSECONDS ID ACTION [SIGNAL];
 *
 * Docker keeps only its last 256 events, and none across its own restart. So a missing event proves nothing.
 */

import type { DockerAction, StepRecord } from '@kubelab/telemetry';
import { WireError } from '@kubelab/wire';
import { Multimap } from './model/multimap.js';
import { machineNameOf } from './model/names.js';
import { timingErrorMs } from './model/tolerances.js';

const outputLengthMax = 128 * 2 ** 10;
const actionsBySignal: Readonly<Record<string, DockerAction>> = { 9: 'kill', 15: 'stop' };
const endingEvents = { pause: 'unpause', disconnect: 'connect' } as const;

interface DockerEvent {
  readonly timeMs: number;
  readonly service: string;
  readonly action: string;
  readonly signal: string;
}

type DockerFault = {
  readonly dockerAction: DockerAction;
  readonly timeMs: number;
  readonly untilMs?: number;
};

interface Cluster {
  /** The ID of history-0's container, which identifies the Compose project. Some engines hide it. */
  readonly container: string | undefined;
  readonly components: readonly string[];
  readonly nowMs: number;
}

/** Returns a step for each fault and each component that it hit. Throws WireError if `output` is invalid. */
export function dockerStepsIn(output: unknown, { container, components, nowMs }: Cluster): StepRecord[] {
  if (typeof output !== 'string' || output.length > outputLengthMax)
    throw new WireError(
      'invalidArgument',
      `'output' must be a string of at most ${outputLengthMax} characters`,
    );
  const eventsByService = Multimap.of(parseEvents(output, container), ({ service }) => [service]);
  return components.flatMap((instance) => {
    const machine = machineNameOf(instance);
    const ownFaults = faultsIn(eventsByService.list(instance), nowMs);
    // A machine's container only holds the network, so pausing it has no effect.
    const machineFaults = faultsIn(eventsByService.list(machine ?? ''), nowMs)
      .filter(({ dockerAction }) => dockerAction !== 'pause')
      .map((fault) => ({ machine, ...fault }));
    return [...ownFaults, ...machineFaults].map(
      (fault): StepRecord => ({
        kind: 'docker.fault',
        subject: `component/${instance}`,
        instance,
        text: `gets Docker's ${fault.dockerAction}`,
        ...fault,
      }),
    );
  });
}

/** Returns the events of the project that contains `ownContainer`, oldest first. */
function parseEvents(output: string, ownContainer: string | undefined): DockerEvent[] {
  const containers = [...output.matchAll(/container (\w{12}) (\S+) (\S+);/g)];
  const candidates = containers.filter(
    ([, id = '', , service]) => ownContainer?.startsWith(id) ?? service === 'history-0',
  );
  const ownProject = candidates.length === 1 ? candidates[0]?.[2] : undefined;
  const servicesById = new Map(
    containers.filter(([, , project]) => project === ownProject).map(([, id, , service]) => [id, service]),
  );
  return [...output.matchAll(/event (\d{13})\d{6} (\w{12}) (\w+) ?(\w*);/g)]
    .flatMap(([, timeMs, id, action = '', signal = '']) => {
      const service = servicesById.get(id);
      return service === undefined ? [] : { timeMs: Number(timeMs), service, action, signal };
    })
    .sort((a, b) => a.timeMs - b.timeMs);
}

/** `events` belong to one container. */
function faultsIn(events: readonly DockerEvent[], nowMs: number): DockerFault[] {
  return events.flatMap(({ timeMs, action, signal }, index): DockerFault | [] => {
    const [earlierEvents, laterEvents] = [events.slice(0, index), events.slice(index + 1)];
    const signalAction = action === 'kill' ? actionsBySignal[signal] : undefined;
    if (signalAction !== undefined) return { dockerAction: signalAction, timeMs };
    if (action !== 'pause' && action !== 'disconnect') return [];
    // Some versions log a disconnect twice.
    const previous = earlierEvents.at(-1);
    if (previous?.action === action && timeMs - previous.timeMs < timingErrorMs) return [];
    // Docker also disconnects a container that exits. Depending on its version, `die` comes first or next.
    const hasExited =
      earlierEvents.findLast((event) => ['die', 'start'].includes(event.action))?.action === 'die';
    const next = laterEvents.find((event) => event.action !== 'disconnect');
    const mayBeExiting =
      (next === undefined || next.action === 'die') && (next?.timeMs ?? nowMs) - timeMs < timingErrorMs;
    if (action === 'disconnect' && (hasExited || mayBeExiting)) return [];
    const end = laterEvents.find((event) => event.action === endingEvents[action]);
    return { dockerAction: action, timeMs, ...(end && { untilMs: end.timeMs }) };
  });
}
