/*
 * No container has Docker's socket, so the wrappers run `docker inspect` and `docker events` on the host, and
 * the CLI passes their output to history-0 in batches. Each entry ends with a semicolon:
 *
 *   container ID PROJECT SERVICE;
 *   state ID STATUS EXIT_CODE OOM_KILLED FINISHED_AT;
 *   event NANOSECONDS ID ACTION [SIGNAL];
 *
 * Docker keeps only its last 256 events, and none across its own restart. A batch has all events of the
 * engine from its first to its last, so it covers that period. A container's last exit is kept permanently.
 */

import type { DockerAction, StepRecord } from '@kubelab/telemetry';
import { WireError } from '@kubelab/wire';
import { Multimap } from './model/multimap.js';
import { machineNameOf } from './model/names.js';
import { mergeSpans, type Span } from './model/spans.js';
import { detectionMs, timingErrorMs } from './model/tolerances.js';

const outputLengthMax = 128 * 2 ** 10;
/** The limit of each list of a record. The oldest items are dropped. */
const itemsMax = 1_000;
const actionsBySignal: Readonly<Record<string, DockerAction>> = { 9: 'kill', 15: 'stop' };
const endingEvents = { pause: 'unpause', disconnect: 'connect' } as const;
const relevantActions = ['kill', 'die', 'destroy', 'start', 'pause', 'unpause', 'disconnect', 'connect'];

interface DockerEvent {
  readonly timeMs: number;
  readonly id: string;
  /** Docker's action, or `finished` for an exit that is known only from the container's state. */
  readonly action: string;
  readonly signal: string;
}

/** The merged content of all batches so far, as plain JSON. */
export interface DockerRecord {
  readonly containers: readonly { readonly id: string; readonly project: string; readonly service: string }[];
  /** Oldest first. */
  readonly events: readonly DockerEvent[];
  /** The periods of which no event is missing. */
  readonly coverage: readonly Span[];
}

type DockerFault = {
  /** Absent for an exit whose reason Docker has forgotten. */
  readonly dockerAction?: DockerAction;
  readonly timeMs: number;
  readonly untilMs?: number;
};

interface Cluster {
  /** The ID of history-0's container, which identifies the Compose project. Some engines hide it. */
  readonly container: string | undefined;
  readonly components: readonly string[];
  readonly nowMs: number;
}

/** Batches may overlap, and arrive in any order. Throws WireError if `output` is invalid. */
export function addBatch(record: DockerRecord, output: unknown): DockerRecord {
  if (typeof output !== 'string' || output.length > outputLengthMax)
    throw new WireError(
      'invalidArgument',
      `'output' must be a string of at most ${outputLengthMax} characters`,
    );
  const containers = [...output.matchAll(/container (\w{12}) ([\w.-]{1,255}) ([\w.-]{1,255});/g)].map(
    ([, id = '', project = '', service = '']) => ({ id, project, service }),
  );
  const events = [...output.matchAll(/event (\d{13})\d{6} (\w{12}) (\w+) ?(\w{0,10});/g)]
    .map(([, timeMs, id = '', action = '', signal = '']) => ({ timeMs: Number(timeMs), id, action, signal }))
    .filter(({ action }) => relevantActions.includes(action));
  // Docker restarts a container that exits by itself, so one that stays down after a SIGKILL was killed.
  const exits = [...output.matchAll(/state (\w{12}) (\w+ -?\d+ \w+) (\S{1,40});/g)]
    .map(([, id = '', state, time = '']) => {
      const signal = state === 'exited 137 false' ? '9' : '';
      return { timeMs: Date.parse(time), id, action: 'finished', signal };
    })
    .filter(({ timeMs }) => timeMs > 0);
  const timesMs = [...output.matchAll(/event (\d{13})\d{6} /g)].map(([, timeMs]) => Number(timeMs));
  const covered = timesMs.length === 0 ? [] : [{ fromMs: Math.min(...timesMs), toMs: Math.max(...timesMs) }];
  return {
    containers: latestUnique([...record.containers, ...containers]),
    events: latestUnique([...record.events, ...events, ...exits].sort((a, b) => a.timeMs - b.timeMs)),
    coverage: mergeSpans([...record.coverage, ...covered]).slice(-itemsMax),
  };
}

function latestUnique<Item>(items: readonly Item[]): Item[] {
  const lastPositions = new Map(items.map((item, index) => [JSON.stringify(item), index]));
  return items.filter((item, index) => lastPositions.get(JSON.stringify(item)) === index).slice(-itemsMax);
}

/** Returns a step for each fault in this cluster's Compose project, and each component that it hit. */
export function dockerStepsIn(record: DockerRecord, { container, components, nowMs }: Cluster): StepRecord[] {
  const projects = new Set(
    record.containers
      .filter(({ id, service }) => container?.startsWith(id) ?? service === 'history-0')
      .map(({ project }) => project),
  );
  const eventsById = Multimap.of(record.events, ({ id }) => [id]);
  const ownContainers = record.containers.filter(
    ({ project }) => projects.size === 1 && projects.has(project),
  );
  const faultsOf = (name: string | undefined) =>
    ownContainers.flatMap(({ id, service }) =>
      service === name ? faultsIn(eventsById.list(id), nowMs) : [],
    );
  return components.flatMap((instance) => {
    const machine = machineNameOf(instance);
    // A machine's container only holds the network, so pausing it has no effect.
    const machineFaults = faultsOf(machine)
      .filter(({ dockerAction }) => dockerAction !== 'pause')
      .map((fault) => ({ machine, ...fault }));
    return [...faultsOf(instance), ...machineFaults].map(
      (fault): StepRecord => ({
        kind: 'docker.fault',
        subject: `component/${instance}`,
        instance,
        text: fault.dockerAction === undefined ? 'exits' : `gets Docker's ${fault.dockerAction}`,
        ...fault,
      }),
    );
  });
}

/** `allEvents` belong to one container. */
function faultsIn(allEvents: readonly DockerEvent[], nowMs: number): DockerFault[] {
  const events = allEvents.filter(({ action }) => action !== 'finished');
  const isForgotten = ({ action, timeMs }: DockerEvent) =>
    action === 'finished' &&
    !events.some((event) => event.action === 'die' && Math.abs(event.timeMs - timeMs) < detectionMs);
  return [
    ...allEvents
      .filter(isForgotten)
      .map(
        ({ timeMs, signal }): DockerFault => (signal === '' ? { timeMs } : { dockerAction: 'kill', timeMs }),
      ),
    ...events.flatMap((event, index) =>
      faultAt(event, events.slice(0, index), events.slice(index + 1), nowMs),
    ),
  ];
}

function faultAt(
  { timeMs, action, signal }: DockerEvent,
  earlierEvents: readonly DockerEvent[],
  laterEvents: readonly DockerEvent[],
  nowMs: number,
): DockerFault | [] {
  const signalAction = action === 'kill' ? actionsBySignal[signal] : undefined;
  if (signalAction !== undefined) {
    const next = laterEvents.find((event) => ['start', 'destroy'].includes(event.action));
    const exitMs = laterEvents.find((event) => event.action === 'die')?.timeMs ?? timeMs;
    const isRemoval =
      signalAction === 'kill' && next?.action === 'destroy' && next.timeMs - exitMs < timingErrorMs;
    return { dockerAction: isRemoval ? 'remove' : signalAction, timeMs };
  }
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
}
