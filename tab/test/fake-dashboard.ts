import { setTimeout as sleep } from 'node:timers/promises';
import type {
  FromWorker,
  InitialState,
  PageRequest,
  Phase,
  Reply,
  WebsiteAssets,
  WorkerCalls,
} from '@kubelab/dashboard/tab';
import { propertiesOf } from '@kubelab/world/helpers';
import { DashboardServer } from '../src/view/dashboard-server.js';

/**
 * A test client that sends the dashboard's messages to a `DashboardServer` and records what the server sends
 * back.
 */
export class FakeDashboard {
  readonly server: DashboardServer;
  /** The states that the server has reported, such as 'replaying' and 'ready'. */
  readonly phases: Phase[] = [];
  /** The labels of the user actions that the server has recorded. */
  readonly inputLabels: string[] = [];
  elapsedMs = 0;
  /** The terminal output so far. */
  output = '';
  readonly #repliesById: Reply[][] = [];

  constructor(website: WebsiteAssets, initialState: InitialState) {
    this.server = new DashboardServer(website, initialState, (message) => this.#receive(message));
  }

  /** Simulates a page reload during which the Web Worker keeps running. */
  reload(): Promise<void> {
    this.inputLabels.length = 0;
    this.output = '';
    return this.server.attach((message) => this.#receive(message));
  }

  async call<Name extends keyof WorkerCalls>(
    name: Name,
    ...args: Parameters<WorkerCalls[Name]>
  ): Promise<Awaited<ReturnType<WorkerCalls[Name]>>> {
    const replies: Reply[] = [];
    this.server.receive({ type: 'call', id: this.#repliesById.push(replies) - 1, name, args });
    await eventually(() => replies.length > 0);
    const { value, error } = propertiesOf(replies[0]);
    if (error !== undefined) throw new Error(String(error));
    return value as Awaited<ReturnType<WorkerCalls[Name]>>;
  }

  async fetch(url: string, body?: object): Promise<{ status: number | undefined; text: string }> {
    const replies: Reply[] = [];
    const headers = { 'content-type': 'application/json' };
    const request: PageRequest =
      body === undefined
        ? { method: 'GET', url, headers }
        : { method: 'POST', url, headers, body: JSON.stringify(body) };
    this.server.receive({ type: 'request', id: this.#repliesById.push(replies) - 1, request });
    await eventually(() => replies.at(-1)?.type === 'end');
    return { status: replies.find((reply) => reply.type === 'head')?.status, text: textOf(replies) };
  }

  /** Opens a socket. The returned function gives all text received so far. */
  openSocket(url: string, head?: object): () => string {
    const replies: Reply[] = [];
    const id = this.#repliesById.push(replies) - 1;
    this.server.receive({ type: 'socket', id, url });
    if (head !== undefined) this.server.receive({ type: 'send', id, text: JSON.stringify(head) });
    return () => textOf(replies);
  }

  #receive(message: FromWorker): void {
    if (message.type === 'reply') this.#repliesById[message.id]?.push(message.reply);
    else if (message.type === 'phase') this.phases.push(message.phase);
    else if (message.type === 'time') this.elapsedMs = message.time.elapsedMs;
    else if (message.type === 'input') this.inputLabels.push(message.mark.label);
    else if (message.event.type === 'output') this.output += message.event.text;
  }
}

function textOf(replies: readonly Reply[]): string {
  return replies.map((reply) => (reply.type === 'data' ? reply.text : '')).join('');
}

export async function eventually(condition: () => boolean): Promise<void> {
  const deadlineMs = Date.now() + 400_000;
  while (!condition()) {
    if (Date.now() > deadlineMs) throw new Error(`timed out: ${condition}`);
    await sleep(20);
  }
}
