import { UsageError } from '@kubelab/terminal';
import { dialWire, noBytes, type WireContext, WireError } from '@kubelab/wire';
import type { TlsMaterial, World } from '@kubelab/world';
import { isRecord } from '@kubelab/world/helpers';
import type { ClusterOptions } from '../cluster/cluster-options.js';
import { supervisorAddress } from '../cluster/topology.js';
import { probeForFailure } from './connect-failure.js';
import { type ClusterStatus, type ControlAction, supervisorMethods } from './contract.js';
import { supervisorDownAdvice } from './docker-advice.js';
import { describeOverload, LoadAwareDeadline } from './overload.js';
import type { Change, ChangeProgress } from './reconfigure-contract.js';

const defaultTimeoutMs = 15_000;
/** Before it accepts a change, the supervisor may wait 30 s for a list of pods. */
const reconfigureTimeoutMs = 45_000;
/**
 * The supervisor waits 1.5 s for unresponsive components. The remaining time is a margin for a busy machine.
 */
const statusTimeoutMs = 6_000;
/** After this time without a connection, the supervisor counts as unreachable. */
const connectDeadlineMs = 2_000;
/**
 * The supervisor of containers takes longer to examine unresponsive components, and it waits for restarts.
 */
const containerTimeoutFactor = 4;
/**
 * How long to wait for a supervisor that is listening but does not respond. The timeout grows with the
 * machine's load.
 */
const slowResponseMs = 15_000;
/** These methods can be sent twice. Others are only retried if they were certainly not sent. */
const idempotentMethods: readonly string[] = [
  supervisorMethods.status,
  supervisorMethods.progress,
  supervisorMethods.changeProgress,
  supervisorMethods.shutdown,
];

export interface ControlRequest {
  readonly name: string;
  readonly action: ControlAction;
  /** If true, an action on a kubelet also affects the node's pods. */
  readonly wholeNode: boolean;
}

/** An affected component, and its ProcessState before the action. */
export interface AffectedComponent {
  readonly name: string;
  readonly before: string;
}

/** Connects other commands to the supervisor of a running cluster. */
export interface SupervisorClient {
  status(): Promise<ClusterStatus>;
  /** Returns the status when the number of ready components differs from `ready`, or after a second. */
  progress(ready: number): Promise<ClusterStatus>;
  control(request: ControlRequest): Promise<readonly AffectedComponent[]>;
  /** Adds, removes or replaces a component. Returns the names of the affected instances. */
  reconfigure(change: Change): Promise<readonly string[]>;
  changeProgress(name: string): Promise<ChangeProgress>;
  shutdown(): Promise<void>;
  close(): Promise<void>;
}

/**
 * Whether this cluster's supervisor is listening. Another cluster's supervisor fails the TLS handshake. A
 * process cluster listens on loopback, where only a slow listener causes a timeout.
 */
export async function isSupervisorListening(
  world: World,
  cluster: ClusterOptions,
  tls: TlsMaterial,
): Promise<boolean> {
  const failure = await probeForFailure(world, supervisorAddress(cluster), tls);
  return failure === undefined || (failure === 'timeout' && cluster.containers !== true);
}

/**
 * Opens the RPC connection. The `head` of a message is its JSON part. Calls wait if the supervisor is slow,
 * and throw `NoSupervisorError` if it is not running.
 */
function dialSupervisor(context: WireContext, cluster: ClusterOptions, tls: TlsMaterial) {
  const { world } = context;
  // Users pause and disconnect containers on purpose, so commands do not wait for a slow supervisor in a
  // container.
  const waitsIfSlow = cluster.containers !== true;
  let openedConnections = 0;
  const client = dialWire(context, {
    addresses: [supervisorAddress(cluster)],
    tls,
    to: 'supervisor',
    onOpen: () => {
      openedConnections += 1;
    },
    ...(waitsIfSlow && { connectTimeoutMs: slowResponseMs, silenceMaxMs: slowResponseMs }),
  });
  const call = async (method: string, head: object, timeoutMs: number): Promise<unknown> => {
    const deadline = new LoadAwareDeadline(world, slowResponseMs);
    const isIdempotent = idempotentMethods.includes(method);
    for (let attempt = 1; ; attempt += 1) {
      const closedConnections = openedConnections - Number(client.connected);
      const unreachableAbort = new AbortController();
      // On a busy machine a handshake takes seconds, so the first dial is always awaited.
      const isUnreachable = () => !client.connected && client.dialFailures > 0;
      const unreachableTimer = world.timers.setInterval(
        () => isUnreachable() && unreachableAbort.abort(),
        connectDeadlineMs,
      );
      const options = {
        deadlineMs: timeoutMs * (waitsIfSlow ? attempt : containerTimeoutFactor),
        signal: unreachableAbort.signal,
      };
      try {
        return (await client.request(method, { head, payload: noBytes }, options)).head;
      } catch (error) {
        if (!(error instanceof WireError)) throw error;
        const isRetryableTimeout = waitsIfSlow && isIdempotent && error.code === 'deadlineExceeded';
        if (client.connected && !isRetryableTimeout) throw new UsageError(error.message);
        // If no connection was open during this attempt, the request was not sent.
        const mayRetry = isIdempotent || openedConnections === closedConnections;
        const isClosed = error.code === 'canceled' && !unreachableAbort.signal.aborted;
        if (!waitsIfSlow || isClosed || !(await isSupervisorListening(world, cluster, tls))) {
          throw new NoSupervisorError(cluster);
        }
        if (!mayRetry || (await deadline.hasPassed())) throw await notRespondingError(world);
      } finally {
        unreachableTimer.cancel();
      }
    }
  };
  return { call, close: () => client.close() };
}

async function notRespondingError(world: World): Promise<UsageError> {
  const cause = (await describeOverload(world)) ?? 'its process may be suspended';
  return new UsageError(`the cluster is running, but its supervisor is not responding: ${cause}`);
}

export function connectSupervisor(
  context: WireContext,
  cluster: ClusterOptions,
  tls: TlsMaterial,
): SupervisorClient {
  const { call, close } = dialSupervisor(context, cluster, tls);
  const requestStatus = async (method: string, request: object) => {
    const head = await call(method, request, statusTimeoutMs);
    if (!isClusterStatus(head)) throw new Error('the supervisor sent a malformed status');
    return head;
  };
  return {
    status: () => requestStatus(supervisorMethods.status, {}),
    progress: (ready) => requestStatus(supervisorMethods.progress, { ready }),
    control: async (request) => {
      const head = await call(supervisorMethods.control, request, defaultTimeoutMs);
      const states = readStringList(head, 'states');
      return readStringList(head, 'names').map((name, at) => ({ name, before: states[at] ?? '' }));
    },
    reconfigure: async (change) =>
      readStringList(await call(supervisorMethods.reshape, change, reconfigureTimeoutMs), 'names'),
    changeProgress: async (name) => {
      const head = await call(supervisorMethods.changeProgress, { name }, defaultTimeoutMs);
      const { done, waitsFor } = isRecord(head) ? head : {};
      const waitReason = typeof waitsFor === 'string' ? { waitsFor } : {};
      return { name, steps: readStringList(head, 'steps'), done: done === true, ...waitReason };
    },
    shutdown: async () => {
      await call(supervisorMethods.shutdown, {}, connectDeadlineMs);
    },
    close,
  };
}

/** Thrown when the supervisor cannot be reached. */
export class NoSupervisorError extends UsageError {
  constructor({ containers, byHand }: ClusterOptions) {
    const processClusterMessage = byHand
      ? "this cluster was built by hand and has no supervisor; 'kubelab by-hand check' shows its state, and 'kubelab by-hand --help' lists its commands"
      : "no cluster is running here; start one with 'npm start' (or 'kubelab up')";
    super(
      containers === true
        ? `${supervisorDownAdvice}. 'docker compose up -d' starts the whole cluster`
        : processClusterMessage,
    );
  }
}

function readStringList(head: unknown, field: string): string[] {
  const list = isRecord(head) ? head[field] : undefined;
  return Array.isArray(list) ? list.map(String) : [];
}

function isClusterStatus(head: unknown): head is ClusterStatus {
  return isRecord(head) && typeof head.ready === 'boolean' && Array.isArray(head.components);
}
