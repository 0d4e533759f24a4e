import type { MessageRecord } from '@kubelab/telemetry';
import type { WireContext } from '@kubelab/wire';
import { isRecord } from '@kubelab/world/helpers';
import type { ComponentClients } from '../component-clients.js';
import type { MessageFeed } from './message-feed.js';
import { RaftReports } from './raft-reports.js';
import type { SocketHandler } from './socket.adapter.js';
import type { ComponentState } from './status-polls.js';

const frameIntervalMs = 100;
const raftPollMs = 200;
const statesIntervalMs = 1_000;
/**
 * Streams stay open for this long after the last browser has disconnected or hidden the page, so that a page
 * reload does not restart them.
 */
const lingerMs = 10_000;
const viewersMax = 50;
/**
 * A frame contains at most this many messages of the selected edge, which is the link between two components.
 */
const edgeMessagesMax = 200;
const backlogMessagesMax = 3_000;

interface Viewer {
  /** Returns false if the browser reads too slowly and missed this frame. */
  readonly send: (frame: string) => boolean;
  /**
   * Whether the browser has the complete tables that map the numbers in traffic frames to edges and kinds.
   */
  hasNameTables: boolean;
  /** The link whose messages the browser shows, in both directions. */
  selectedEdge: readonly [string, string] | undefined;
  unsentMessages: MessageRecord[];
  wantsContents: boolean;
  wantsRaftDetails: boolean;
  isHidden: boolean;
}

/**
 * Sends live data to the connected browsers, each over one WebSocket. A browser receives { hello }, then {
 * states }, { traffic } several times a second, { raft } after changes, and { messages } of the link that it
 * selects with { edge: [from, to] | null }; `*` stands for any component. Message contents are captured while
 * any browser requests { contents: true }. After { raftDetails: false }, a Raft group with a leader is polled
 * only once a second. After { hidden: true }, the browser gets only states and Raft reports, and keeps no
 * stream or poll running.
 */
export class Viewers {
  readonly #context: WireContext;
  readonly #feed: MessageFeed;
  readonly #getStates: () => readonly ComponentState[];
  readonly #viewers = new Set<Viewer>();
  readonly #raftReports: RaftReports;
  #timers: { cancel(): void }[] = [];
  #lingerTimer: { cancel(): void } | undefined;

  constructor(
    context: WireContext,
    clients: ComponentClients,
    feed: MessageFeed,
    states: () => readonly ComponentState[],
  ) {
    this.#context = context;
    this.#raftReports = new RaftReports(context.world, clients, (raft) => this.#broadcast({ raft }));
    this.#feed = feed;
    this.#getStates = states;
  }

  createSocketHandler(): SocketHandler {
    let viewer: Viewer | undefined;
    return {
      onOpen: (send, close) => {
        if (this.#viewers.size >= viewersMax)
          return close(`the limit of ${viewersMax} open dashboards is reached`);
        viewer = {
          send,
          hasNameTables: false,
          selectedEdge: undefined,
          unsentMessages: [],
          wantsContents: false,
          wantsRaftDetails: true,
          isHidden: false,
        };
        this.#startStreams();
        send(
          JSON.stringify({ hello: { nowMs: this.#context.world.clock.nowMs() }, states: this.#getStates() }),
        );
        this.#sendRecentConnections(viewer);
        this.#viewers.add(viewer);
        this.#raftReports.resendAll();
      },
      onMessage: (value) => {
        if (viewer !== undefined) this.#handleRequest(viewer, value);
      },
      onClose: () => {
        if (viewer !== undefined) this.#viewers.delete(viewer);
        if (this.#viewers.size > 0) this.#updateCapture();
        this.#stopStreamsIfUnwatched();
      },
    };
  }

  statesChanged(): void {
    if (this.#viewers.size === 0) return;
    this.#broadcast({ states: this.#getStates() });
    if (!this.#pollsRaftOften()) void this.#raftReports.poll(this.#getStates());
  }

  stop(): void {
    this.#lingerTimer?.cancel();
    this.#stopStreams();
  }

  #handleRequest(viewer: Viewer, value: unknown): void {
    if (!isRecord(value)) return;
    viewer.wantsContents = value.contents === true;
    viewer.wantsRaftDetails = value.raftDetails !== false;
    this.#updateCapture();
    this.#setHidden(viewer, value.hidden === true);
    const [from, to] = Array.isArray(value.edge) ? value.edge.map(String) : [];
    if (from === undefined || to === undefined) {
      viewer.selectedEdge = undefined;
      return;
    }
    viewer.selectedEdge = [from, to];
    viewer.unsentMessages = [];
    viewer.send(
      JSON.stringify({
        messages: {
          edge: viewer.selectedEdge,
          records: this.#feed.archive
            .select((record) => isOnEdge([from, to], record))
            .slice(-backlogMessagesMax),
        },
      }),
    );
  }

  #setHidden(viewer: Viewer, isHidden: boolean): void {
    if (viewer.isHidden === isHidden) return;
    viewer.isHidden = isHidden;
    viewer.hasNameTables = false;
    if (isHidden) {
      this.#stopStreamsIfUnwatched();
    } else {
      this.#startStreams();
      this.statesChanged();
      this.#sendRecentConnections(viewer);
    }
  }

  #visibleViewers(): Viewer[] {
    return [...this.#viewers].filter(({ isHidden }) => !isHidden);
  }

  #pollsRaftOften(): boolean {
    return this.#visibleViewers().some(
      ({ wantsRaftDetails }) => wantsRaftDetails || !this.#raftReports.isSettled,
    );
  }

  #sendRecentConnections({ send }: Viewer): void {
    const connections = this.#feed.connections.recentConnections.all();
    if (connections.length > 0) send(JSON.stringify({ connections }));
  }

  #stopStreamsIfUnwatched(): void {
    if (this.#visibleViewers().length > 0) return;
    this.#lingerTimer?.cancel();
    this.#lingerTimer = this.#context.world.timers.setTimeout(() => this.#stopStreams(), lingerMs);
  }

  #updateCapture(): void {
    this.#feed.setCapture([...this.#viewers].some(({ wantsContents }) => wantsContents));
  }

  #startStreams(): void {
    this.#lingerTimer?.cancel();
    this.#lingerTimer = undefined;
    if (this.#timers.length > 0) return;
    const { timers } = this.#context.world;
    // The Raft status is requested first, so that it does not queue behind the backlog of messages.
    void this.#raftReports.poll(this.#getStates());
    this.#feed.start((record) => this.#bufferMessage(record));
    this.#timers = [
      timers.setInterval(() => this.#sendFrame(), this.#feed.pacing?.batchMs ?? frameIntervalMs),
      timers.setInterval(() => {
        if (this.#visibleViewers().length > 0) this.statesChanged();
      }, statesIntervalMs),
      timers.setInterval(() => {
        if (this.#pollsRaftOften()) void this.#raftReports.poll(this.#getStates());
      }, raftPollMs),
    ];
  }

  #stopStreams(): void {
    for (const timer of this.#timers) timer.cancel();
    this.#timers = [];
    this.#feed.stop();
    this.#updateCapture();
  }

  #bufferMessage(record: MessageRecord): void {
    for (const { selectedEdge, unsentMessages } of this.#viewers)
      if (
        selectedEdge !== undefined &&
        isOnEdge(selectedEdge, record) &&
        unsentMessages.length < edgeMessagesMax
      )
        unsentMessages.push(record);
  }

  #sendFrame(): void {
    this.#sendTraffic();
    const connections = this.#feed.connections.takeAssembled();
    if (connections.length > 0) this.#broadcast({ connections }, this.#visibleViewers());
    for (const viewer of this.#visibleViewers()) {
      if (viewer.selectedEdge === undefined || viewer.unsentMessages.length === 0) continue;
      viewer.send(
        JSON.stringify({ messages: { edge: viewer.selectedEdge, records: viewer.unsentMessages } }),
      );
      viewer.unsentMessages = [];
    }
  }

  /**
   * Sends the message counts. Includes the complete name tables for browsers that have just connected or
   * missed a frame.
   */
  #sendTraffic(): void {
    const { traffic } = this.#feed;
    const frame = traffic.takeFrame();
    if (frame.flow.length === 0) return;
    const text = JSON.stringify({ traffic: frame });
    for (const viewer of this.#visibleViewers()) {
      const viewerText = viewer.hasNameTables
        ? text
        : JSON.stringify({ traffic: { ...frame, ...traffic.nameTables() } });
      viewer.hasNameTables = viewer.send(viewerText);
    }
  }

  #broadcast(frame: object, viewers: Iterable<Viewer> = this.#viewers): void {
    const text = JSON.stringify(frame);
    for (const { send } of viewers) send(text);
  }
}

function isOnEdge([end, otherEnd]: readonly [string, string], { from, to }: MessageRecord): boolean {
  const goesFromTo = (a: string, b: string) => matchesEnd(a, from) && matchesEnd(b, to);
  return goesFromTo(end, otherEnd) || goesFromTo(otherEnd, end);
}

/**
 * The diagram has one `client` box, so `client` also matches kubectl and kubelab, whose messages carry their
 * real names.
 */
function matchesEnd(end: string, name: string): boolean {
  return end === '*' || end === name || (end === 'client' && /^(kubectl|kubelab)/.test(name));
}
