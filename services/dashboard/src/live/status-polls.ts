import { type HostCondition, parseConditions } from '@kubelab/component/host-conditions';
import { type DebugStatus, debugMethods } from '@kubelab/component/methods';
import type { WireContext } from '@kubelab/wire';
import type { Timer } from '@kubelab/world';
import { stringOrEmpty } from '@kubelab/world/helpers';
import type { ComponentClients } from '../component-clients.js';
import type { RestartCounts } from './restart-counts.js';

const pollMs = 1_000;
/** The interval while the dashboard is not in use, when only restarts are counted. */
const idlePollMs = 15_000;
/** The dashboard counts as in use for this long after its last request. */
const idleAfterMs = 10_000;
/** The base timeout of a status request. It is extended automatically when the machine is busy. */
const timeoutMs = 800;
/** After this many polls without a response, a component counts as unresponsive and not just busy. */
const unresponsiveAfterPolls = 3;
/** A component that keeps exiting at its start never responds, so its restart count is read this often. */
const downPollsPerRefresh = 5;
/** An added component that has not responded yet counts as starting for this long. */
const startupGraceMs = 30_000;

export interface ComponentState {
  readonly name: string;
  /** The component's kind as last reported, such as `etcd-raft`, `apiserver` or `kubelet`. */
  readonly component: string;
  /**
   * `silent`: the process exists but does not respond (busy, paused or disconnected). `down`: nothing
   * listens.
   */
  readonly state: 'running' | 'starting' | 'silent' | 'down';
  /**
   * When the component began or ceased to respond. This is the start of its process, the end of its
   * connection or, if it stopped responding, its last response.
   */
  readonly sinceMs: number;
  readonly role: string;
  /** The name of a custom program that replaces the built-in component, as last reported. */
  readonly program?: string;
  readonly ready: boolean;
  /** The host conditions that the component observes, if any. */
  readonly conditions?: readonly HostCondition[];
  /** In its latest response, the component said that it had to wait for a CPU. */
  readonly isShortOfCpu?: true;
  readonly isThrottled?: true;
  readonly memoryBytes: number | null;
  readonly pid: number | null;
  readonly uptimeMs: number | null;
  /** The supervisor's count. In a cluster without one, the restarts that the dashboard has seen. */
  readonly restarts: number;
}

/**
 * Requests the state of every component from its debug service, which works for processes and containers.
 * Polls once a second while the dashboard is in use, otherwise less often. A process exit is noticed
 * immediately.
 */
export interface StatusPolls {
  /** Returns the last known states. Calling this counts as using the dashboard. */
  states(): readonly ComponentState[];
  /** Marks the dashboard as in use, which keeps the polls at once a second. */
  markInUse(): void;
  stop(): void;
}

export interface StatusListener {
  readonly onChange: () => void;
  /** Called after each response. */
  readonly onResponse?: (state: ComponentState, previousState: ComponentState) => void;
  /** Called once when a component has not responded for a while, and again only after it has responded. */
  readonly onUnresponsive: (name: string) => void;
}

export function pollStatus(
  context: WireContext,
  clients: ComponentClients,
  listener: StatusListener,
  restartCounts?: RestartCounts,
): StatusPolls {
  const { timers, clock } = context.world;
  const pendingNames = new Set<string>();
  const missedPolls = new Map<string, number>();
  const respondedAtMs = new Map<string, number>();
  const addedAtMs = new Map<string, number>();
  const isStarting = (name: string) =>
    !respondedAtMs.has(name) &&
    clock.nowMs() - (addedAtMs.get(name) ?? Number.NEGATIVE_INFINITY) < startupGraceMs;
  const states = new Map<string, ComponentState>();
  const stateOf = (name: string) => states.get(name) ?? initialState(name);
  const updateState = (newState: ComponentState) => {
    const previousState = stateOf(newState.name);
    states.set(newState.name, newState);
    if (newState.restarts !== previousState.restarts) restartCounts?.refresh();
    if (JSON.stringify(urgentFields(previousState)) !== JSON.stringify(urgentFields(newState)))
      listener.onChange();
  };
  const poll = async (name: string) => {
    const requestedAtMs = clock.nowMs();
    const client = clients.client(name);
    pendingNames.add(name);
    const { values, missing } = await clients.queryMany([name], debugMethods.status, null, timeoutMs);
    pendingNames.delete(name);
    const status = values[0]?.value;
    // The component was removed meanwhile.
    if (clients.client(name) !== client) return;
    if (status !== undefined) {
      // The component may have restarted several times, and have run for longer than before.
      if (missedPolls.delete(name) || stateOf(name).state === 'down') restartCounts?.refresh();
      respondedAtMs.set(name, clock.nowMs());
      const previousState = stateOf(name);
      updateState(stateFromResponse(previousState, status, clock.nowMs()));
      return listener.onResponse?.(stateOf(name), previousState);
    }
    if (isStarting(name)) return;
    const lastResponseAtMs = respondedAtMs.get(name) ?? requestedAtMs;
    // Ignore this failure if a later request, on a new connection, has already succeeded.
    if (lastResponseAtMs > requestedAtMs && isResponding(stateOf(name))) return;
    const missedCount = (missedPolls.get(name) ?? 0) + 1;
    missedPolls.set(name, missedCount);
    const isDown = missing[0]?.reason === 'down' && clients.provesExit(name);
    // A busy component can miss one poll. A paused component misses the next as well.
    if (isDown || missedCount > 1)
      updateState(stateWithoutResponse(stateOf(name), isDown ? 'down' : 'silent', lastResponseAtMs));
    if (isDown && missedCount % downPollsPerRefresh === 0) restartCounts?.refresh();
    if (missedCount === unresponsiveAfterPolls) listener.onUnresponsive(name);
  };
  const stopListening = clients.onConnection((name, change) => {
    if (change === 'added' || change === 'removed') {
      for (const map of [states, missedPolls, respondedAtMs, addedAtMs]) map.delete(name);
      if (change === 'added') addedAtMs.set(name, clock.nowMs());
      listener.onChange();
    } else if (change === 'opened') void poll(name);
    else if (!isStarting(name))
      updateState(
        stateWithoutResponse(stateOf(name), change === 'refused' ? 'down' : 'silent', clock.nowMs()),
      );
  });
  let usedAtMs = clock.monotonicMs();
  let isIdle = false;
  let nextPollTimer: Timer;
  const pollAll = () => {
    isIdle = clock.monotonicMs() - usedAtMs > idleAfterMs;
    nextPollTimer = timers.setTimeout(pollAll, isIdle ? idlePollMs : pollMs);
    for (const name of clients.names) if (!pendingNames.has(name)) void poll(name);
  };
  pollAll();
  const markInUse = () => {
    usedAtMs = clock.monotonicMs();
    if (!isIdle) return;
    nextPollTimer.cancel();
    pollAll();
  };
  return {
    states: () => {
      markInUse();
      return clients.names
        .map(stateOf)
        .map((state) => ({ ...state, restarts: restartCounts?.of(state.name) ?? state.restarts }));
    },
    markInUse,
    stop: () => {
      stopListening();
      nextPollTimer.cancel();
    },
  };
}

/**
 * Returns the part of a state whose change is sent immediately. Memory and uptime are
 * sent together with other changes.
 */
function urgentFields({ memoryBytes: _memory, uptimeMs: _uptime, ...rest }: ComponentState) {
  return rest;
}

/** The state before the first response or failure. */
function initialState(name: string): ComponentState {
  return {
    name,
    component: kindByName(name),
    state: 'starting',
    sinceMs: 0,
    role: '',
    ready: false,
    memoryBytes: null,
    pid: null,
    uptimeMs: null,
    restarts: 0,
  };
}

/** Used until the component reports its kind. */
function kindByName(name: string): string {
  const stem = name.replace(/-\d+$/, '');
  return stem === 'node' ? 'kubelet' : stem;
}

export function isResponding({ state }: ComponentState): boolean {
  return state === 'running' || state === 'starting';
}

function stateFromResponse(
  previousState: ComponentState,
  status: DebugStatus,
  nowMs: number,
): ComponentState {
  const { name, restarts } = previousState;
  const uptimeMs = numberOrNull(status.uptimeMs);
  const hasRestarted =
    uptimeMs !== null && previousState.uptimeMs !== null && uptimeMs < previousState.uptimeMs;
  const isNewProcess = hasRestarted || previousState.uptimeMs === null;
  const ready = status.ready === true;
  const conditions = parseConditions(status.conditions);
  return {
    name,
    component: name.startsWith('endpoint-') ? 'endpoint' : stringOrEmpty(status.component),
    state: ready ? 'running' : 'starting',
    sinceMs: isNewProcess
      ? nowMs - (uptimeMs ?? 0)
      : isResponding(previousState)
        ? previousState.sinceMs
        : nowMs,
    role: stringOrEmpty(status.role),
    ...(typeof status.program === 'string' ? { program: status.program } : {}),
    ready,
    ...(conditions.length > 0 && { conditions }),
    ...(status.isShortOfCpu === true && { isShortOfCpu: true }),
    ...(status.isThrottled === true && { isThrottled: true }),
    memoryBytes: numberOrNull(status.memoryBytes),
    pid: numberOrNull(status.pid),
    uptimeMs,
    restarts: restarts + (hasRestarted ? 1 : 0),
  };
}

/**
 * `sinceMs` does not change when an unresponsive component turns out to be down. A component stays `down`
 * until it responds.
 */
function stateWithoutResponse(
  previousState: ComponentState,
  state: 'silent' | 'down',
  atMs: number,
): ComponentState {
  const sinceMs = isResponding(previousState) ? atMs : previousState.sinceMs;
  const { conditions: _outdated, isThrottled: _unknown, ...lastingFields } = previousState;
  return {
    ...lastingFields,
    state: previousState.state === 'down' ? 'down' : state,
    sinceMs,
    ready: false,
    role: '',
    pid: null,
    memoryBytes: null,
  };
}

function numberOrNull(value: unknown): number | null {
  return typeof value === 'number' ? value : null;
}
