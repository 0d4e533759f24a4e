import type { Beginning, FromWorker, Phase, Site, ToWorker } from '@kubelab/dashboard/tab';
import { realClock, realTimers } from '@kubelab/world';
import { limits, TabError } from '../run/inputs.js';
import { decodeMoment, encodeMoment, type Moment } from '../run/moment.js';
import { Player } from '../run/player.js';
import { Run } from '../run/run.js';
import { callsOf } from './calls.js';
import { type Exchange, type Playing, serveRequest, serveSocket } from './routes.js';
import { startViewer } from './viewer.js';

const progressEveryMs = 100;
const endNotice = `A cluster in a tab runs for at most ${limits.runUsMax / 3_600e6} hours. Rewind it, or start over.`;

type PageMessage = Exclude<ToWorker, { type: 'begin' }>;

/** The worker's side of the page: it starts or replays a run, and then serves the page's messages. */
export class PageServer {
  readonly #post: (message: FromWorker) => void;
  readonly #playing: Promise<Playing>;
  readonly #exchanges = new Map<number, Exchange>();
  #mayReplay = true;

  constructor(site: Site, beginning: Beginning, post: (message: FromWorker) => void) {
    this.#post = post;
    this.#playing = this.#begin(site, beginning);
    this.#playing.catch((error: unknown) => this.#fail(error));
  }

  /** Messages wait until the cluster is ready. */
  receive(message: PageMessage): void {
    const isFollowUp = message.type === 'send' || message.type === 'close';
    const exchange = isFollowUp ? this.#exchanges.get(message.id) : this.#open(message.id);
    if (exchange === undefined) return;
    this.#serve(message, exchange).catch((error: unknown) =>
      exchange.reply({ type: 'end', error: textOf(error) }),
    );
  }

  async stop(): Promise<void> {
    const { player, viewer } = await this.#playing;
    for (const { reply } of this.#exchanges.values()) reply({ type: 'end' });
    await player.set({ paused: true });
    await viewer.stop();
  }

  #open(id: number): Exchange {
    const over = new AbortController();
    const exchange: Exchange = {
      signal: over.signal,
      reply: (reply) => {
        if (over.signal.aborted) return;
        this.#post({ type: 'reply', id, reply });
        if (reply.type !== 'end') return;
        this.#exchanges.delete(id);
        over.abort();
      },
    };
    this.#exchanges.set(id, exchange);
    return exchange;
  }

  async #serve(message: PageMessage, exchange: Exchange): Promise<void> {
    if (message.type === 'call' && message.name === 'stopReplay') this.#mayReplay = false;
    const playing = await this.#playing;
    switch (message.type) {
      case 'call': {
        const { name, args } = message;
        const value =
          name === 'stopReplay' ? undefined : await Reflect.apply(callsOf(playing)[name], undefined, args);
        return exchange.reply({ type: 'end', value });
      }
      case 'request':
        return serveRequest(playing, message.request, exchange);
      case 'socket':
        return serveSocket(playing, message.url, exchange);
      case 'send':
        return exchange.receive?.(JSON.parse(message.text));
      case 'close':
        return exchange.reply({ type: 'end' });
    }
  }

  async #begin(site: Site, beginning: Beginning): Promise<Playing> {
    const moment = 'moment' in beginning ? decodeMoment(beginning.moment) : undefined;
    const run = new Run(site, 'seed' in beginning ? beginning.seed : (moment?.seed ?? 0));
    run.shellListeners.add((event) => this.#post({ type: 'shell', event }));
    run.onInput = (mark) => this.#post({ type: 'input', mark });
    await run.start();
    const notice = moment && (await this.#replay(run, moment));
    const player = new Player({ clock: realClock, timers: realTimers }, run, {
      changed: (time, rate) => this.#post({ type: 'time', time, rate, moment: encodeMoment(run.moment()) }),
      ended: () => this.#enter({ type: 'ready', notice: endNotice }),
      failed: (error) => this.#fail(error),
    });
    const viewer = await startViewer(run.cluster, player.timersBetweenTurns());
    const { paused, speed } = 'moment' in beginning ? beginning : { paused: false, speed: 1 };
    await player.set({ paused, speed });
    this.#enter({ type: 'ready', ...(notice !== undefined && { notice }) });
    return { run, player, viewer };
  }

  /** Returns a notice if the result may differ from the moment. */
  async #replay(run: Run, moment: Moment): Promise<string | undefined> {
    let reportAtMs = 0;
    const isComplete = await run.replay(moment, () => {
      if (realClock.monotonicMs() >= reportAtMs) {
        reportAtMs = realClock.monotonicMs() + progressEveryMs;
        this.#enter({ type: 'replaying', doneMs: run.nowUs / 1_000, totalMs: moment.atUs / 1_000 });
      }
      return this.#mayReplay;
    });
    const { version, build, hash } = run.moment();
    if (build !== moment.build) {
      const outcome =
        hash === moment.hash
          ? 'The cluster is the same.'
          : 'Its inputs were repeated, but the cluster may differ.';
      return `This moment is from another version (kubelab ${moment.version}, build ${moment.build}). This site has kubelab ${version}, build ${build}. ${outcome}`;
    }
    if (!isComplete || moment.hash === '' || moment.hash === hash) return undefined;
    return 'The inputs were repeated, but the messages were not exactly the same. The cluster may differ.';
  }

  #enter(phase: Phase): void {
    this.#post({ type: 'phase', phase });
  }

  #fail(error: unknown): void {
    this.#enter({ type: 'failed', message: textOf(error) });
  }
}

function textOf(error: unknown): string {
  return error instanceof TabError ? error.message : `The cluster in this tab has failed: ${String(error)}`;
}
