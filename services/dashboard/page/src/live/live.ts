import type { HostCondition } from '@kubelab/component/host-conditions';
import type { Connection } from '@kubelab/telemetry/connections';
import type { ListedMessage } from '@kubelab/telemetry/contents';
import type { RaftMemberStatus } from '@kubelab/telemetry/recording';
import { signal } from '@preact/signals';
import { clusterNowMs, setClusterClock } from '../cluster-clock.js';
import { type Flow, FlowReader, type TrafficFrame } from '../model/flows.js';
import { reconnectLater } from '../session.js';
import { browserCluster, onClusterRewind } from '../tab/browser-cluster.js';
import { type Socket, transport } from '../transport.js';
import { addConnections } from './connections.js';

/**
 * The WebSocket over which the dashboard receives component states, traffic and Raft status. It reconnects
 * after an interruption and keeps the previous data.
 */
export interface ComponentState {
  readonly conditions?: readonly HostCondition[];
  readonly name: string;
  readonly component: string;
  /** `silent` means that the component is not responding. */
  readonly state: 'running' | 'starting' | 'silent' | 'down';
  /** When the component last started or stopped responding. */
  readonly sinceMs: number;
  readonly role: string;
  /** The name of a custom program that replaces the built-in component. */
  readonly program?: string;
  readonly ready: boolean;
  readonly isShortOfCpu?: true;
  readonly isThrottled?: true;
  readonly memoryBytes: number | null;
  readonly pid: number | null;
  readonly uptimeMs: number | null;
  readonly restarts: number;
}

/** One WebSocket message from the server. */
interface Frame {
  /** Carries the server's time, to which the dashboard sets its clock. */
  readonly hello?: { readonly nowMs: number };
  readonly states?: readonly ComponentState[];
  readonly connections?: readonly Connection[];
  readonly traffic?: TrafficFrame;
  readonly raft?: {
    readonly atMs: number;
    readonly members: readonly RaftMemberStatus[];
    /** Members whose connection has closed. */
    readonly gone: readonly string[];
    /** The server has not polled the members since this time. */
    readonly unobservedSinceMs?: number;
  };
  readonly messages?: {
    readonly edge: readonly [string, string];
    readonly records: readonly ListedMessage[];
  };
}

const reconnectMs = 1_000;

export const socketState = signal<'connecting' | 'open' | 'closed'>('connecting');
export const components = signal<readonly ComponentState[]>([]);
/** When the latest states arrived. */
export let statesReceivedAtMs: number | undefined;

type FlowListener = (flows: readonly Flow[]) => void;
type RaftListener = (report: NonNullable<Frame['raft']>) => void;
type MessagesListener = (records: readonly ListedMessage[]) => void;

const flowListeners = new Set<FlowListener>();
const raftListeners = new Set<RaftListener>();
let flowReader = new FlowReader();
let wantsContents = false;
let raftDetailViewCount = 0;
let socket: Socket | undefined;
let edgeSubscription:
  | { readonly edge: readonly [string, string]; readonly listener: MessagesListener }
  | undefined;

/** Whether the cluster is known to have no component of this kind. */
export function lacksComponent(kind: string): boolean {
  return components.value.length > 0 && !components.value.some(({ component }) => component === kind);
}

/** Subscribes to flows. A flow counts the messages of one kind that one component has sent to another. */
export function onFlow(listener: FlowListener): () => void {
  flowListeners.add(listener);
  return () => void flowListeners.delete(listener);
}

export function onRaft(listener: RaftListener): () => void {
  raftListeners.add(listener);
  return () => void raftListeners.delete(listener);
}

/**
 * Subscribes to the messages between two components (an edge): first the recent messages, then each new
 * message. Only one edge can be watched at a time.
 */
export function watchEdge(edge: readonly [string, string], listener: MessagesListener): () => void {
  const subscription = { edge, listener };
  edgeSubscription = subscription;
  sendSubscription();
  return () => {
    if (edgeSubscription !== subscription) return;
    edgeSubscription = undefined;
    sendSubscription();
  };
}

/** Turns the components' capture of message contents on or off. */
export function setContentCapture(isWanted: boolean): void {
  if (isWanted === wantsContents) return;
  wantsContents = isWanted;
  sendSubscription();
}

/** Requests frequent Raft reports, for log indexes and election timers. Returns a function that ends this. */
export function followRaftDetails(): () => void {
  raftDetailViewCount += 1;
  sendSubscription();
  return () => {
    raftDetailViewCount -= 1;
    sendSubscription();
  };
}

function sendSubscription(): void {
  if (socket?.readyState !== WebSocket.OPEN) return;
  // An in-browser cluster handles a hidden tab itself, and can be paused at any moment to inspect Raft.
  const savings = browserCluster.peek()
    ? {}
    : { hidden: document.hidden, raftDetails: raftDetailViewCount > 0 };
  socket.send(JSON.stringify({ edge: edgeSubscription?.edge ?? null, contents: wantsContents, ...savings }));
}

document.addEventListener('visibilitychange', sendSubscription);

export function connectLiveData(): void {
  if (socket !== undefined) return;
  const newSocket = transport.openSocket('/dashboard/live');
  socket = newSocket;
  flowReader = new FlowReader();
  newSocket.addEventListener('open', () => {
    socketState.value = 'open';
    sendSubscription();
  });
  newSocket.addEventListener('message', ({ data }: MessageEvent<string>) => handleFrame(JSON.parse(data)));
  newSocket.addEventListener('close', () => {
    socket = undefined;
    socketState.value = 'closed';
    reconnectLater(connectLiveData, reconnectMs);
  });
}

function handleFrame(frame: Frame): void {
  // Synchronize with the server's clock, except for an in-browser cluster, whose Web Worker sets the clock.
  if (frame.hello !== undefined && browserCluster.peek() === undefined)
    setClusterClock({ nowMs: frame.hello.nowMs, speed: 1 });
  if (frame.states !== undefined) {
    statesReceivedAtMs = clusterNowMs();
    components.value = frame.states;
  }
  if (frame.connections !== undefined) addConnections(frame.connections);
  if (frame.traffic !== undefined) {
    const flows = flowReader.read(frame.traffic);
    if (flows.length > 0) for (const listener of flowListeners) listener(flows);
  }
  if (frame.raft !== undefined) for (const listener of raftListeners) listener(frame.raft);
  const { messages } = frame;
  if (messages !== undefined && edgeSubscription?.edge.join() === messages.edge.join())
    edgeSubscription.listener(messages.records);
}

onClusterRewind(() => {
  components.value = [];
  connectLiveData();
});
