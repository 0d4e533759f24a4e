import type {
  FromWorker,
  InitialState,
  Phase,
  ToWorker,
  WebsiteAssets,
  WorkerCalls,
} from '@kubelab/dashboard/tab';
import { realClock, realTimers } from '@kubelab/world';
import { runLimits, TabError } from '../run/inputs.js';
import { Player } from '../run/player.js';
import { decodeReplayPoint, encodeReplayPoint, type ReplayPoint } from '../run/replay-point.js';
import { Replayer, type RunWithTranscript, startRunWithTranscript } from '../run/replayer.js';
import type { SimulationRun } from '../run/run.js';
import { createWorkerCalls } from './calls.js';
import { type ActiveRun, type Exchange, reloadReason, serveRequest, serveSocket } from './routes.js';
import { startViewer } from './viewer.js';

const progressEveryMs = 100;
const timeLimitNotice = `A cluster in a tab runs for at most ${runLimits.runUsMax / 3_600e6} hours. Rewind it, or start over.`;

type DashboardMessage = Extract<ToWorker, { id: number }>;
export type PostToDashboard = (message: FromWorker) => void;

/** A request, call or socket of the dashboard that has not finished. */
interface OpenExchange extends Exchange {
  /** Aborts when the exchange is closed. */
  readonly closeController: AbortController;
}

/**
 * The dashboard's backend in the Web Worker. It starts or replays a simulation run, and then serves the
 * dashboard's messages. In those messages, a "moment" is an encoded replay point: the seed, time and inputs
 * of a shareable link.
 */
export class DashboardServer {
  #post: PostToDashboard;
  readonly #activeRun: Promise<ActiveRun & RunWithTranscript>;
  readonly #exchanges = new Map<number, OpenExchange>();
  #phase: Phase = { type: 'starting' };
  #shouldContinueReplay = true;
  #unsubscribeFromTranscript = () => {};

  constructor(
    website: WebsiteAssets,
    initialState: InitialState,
    post: PostToDashboard,
    replayer = new Replayer(),
  ) {
    this.#post = post;
    this.#activeRun = this.#startRun(website, initialState, replayer);
    this.#activeRun.catch((error: unknown) => this.#fail(error));
  }

  /** Reconnects a reloaded dashboard to the existing run. */
  async attach(post: PostToDashboard): Promise<void> {
    for (const { closeController } of this.#exchanges.values()) closeController.abort(reloadReason);
    this.#exchanges.clear();
    this.#unsubscribeFromTranscript();
    this.#post = post;
    const activeRun = await this.#activeRun;
    await activeRun.player.runExclusive(() => {
      activeRun.run.user.detach();
      this.#streamHistory(activeRun);
    });
    this.#setPhase(this.#phase.type === 'failed' ? this.#phase : { type: 'ready' });
  }

  /** Handles a message from the dashboard. Handling is deferred until the cluster is ready. */
  receive(message: DashboardMessage): void {
    const isFollowUp = message.type === 'send' || message.type === 'close';
    const exchange = isFollowUp ? this.#exchanges.get(message.id) : this.#openExchange(message.id);
    if (exchange === undefined) return;
    this.#serve(message, exchange).catch((error: unknown) =>
      exchange.reply({ type: 'end', error: errorText(error) }),
    );
  }

  async stop(): Promise<void> {
    const { player, viewer } = await this.#activeRun;
    for (const { reply } of this.#exchanges.values()) reply({ type: 'end' });
    await player.updateSettings({ paused: true });
    await viewer.stop();
  }

  #openExchange(id: number): Exchange {
    const closeController = new AbortController();
    const exchange: OpenExchange = {
      closeController,
      signal: closeController.signal,
      reply: (reply) => {
        if (closeController.signal.aborted) return;
        this.#post({ type: 'reply', id, reply });
        if (reply.type !== 'end') return;
        this.#exchanges.delete(id);
        closeController.abort();
      },
    };
    this.#exchanges.set(id, exchange);
    return exchange;
  }

  async #serve(message: DashboardMessage, exchange: Exchange): Promise<void> {
    if (message.type === 'call')
      return exchange.reply({ type: 'end', value: await this.#call(message.name, message.args) });
    const activeRun = await this.#activeRun;
    switch (message.type) {
      case 'request':
        return serveRequest(activeRun, message.request, exchange);
      case 'socket':
        return serveSocket(activeRun, message.url, exchange);
      case 'send':
        return exchange.receive?.(JSON.parse(message.text));
      case 'close':
        return exchange.reply({ type: 'end' });
    }
  }

  async #call(name: keyof WorkerCalls, args: readonly unknown[]): Promise<unknown> {
    if (name === 'checkLink') return void decodeReplayPoint(String(args[0]));
    if (name === 'stopReplay') this.#shouldContinueReplay = false;
    const activeRun = await this.#activeRun;
    return name === 'stopReplay'
      ? undefined
      : Reflect.apply(createWorkerCalls(activeRun)[name], undefined, args);
  }

  async #startRun(
    website: WebsiteAssets,
    initialState: InitialState,
    replayer: Replayer,
  ): Promise<ActiveRun & RunWithTranscript> {
    const { startedRun, notice } =
      'seed' in initialState
        ? { startedRun: await startRunWithTranscript(website, initialState.seed), notice: undefined }
        : await this.#replay(website, decodeReplayPoint(initialState.moment), replayer);
    const { run } = startedRun;
    this.#streamHistory(startedRun);
    const player = new Player({ clock: realClock, timers: realTimers }, run, {
      onTimeChanged: (time, rate) =>
        this.#post({
          type: 'time',
          time,
          rate,
          moment: encodeReplayPoint(run.currentReplayPoint()),
          lastAction: run.lastAction()?.label,
        }),
      onTimeLimit: () => this.#setPhase({ type: 'ready', notice: timeLimitNotice }),
      onError: (error) => this.#fail(error),
    });
    const viewer = await startViewer(run.cluster, player.timersBetweenAdvances());
    const { paused, speed } = 'moment' in initialState ? initialState : { paused: false, speed: 1 };
    await player.updateSettings({ paused, speed });
    this.#setPhase({ type: 'ready', ...(notice !== undefined && { notice }) });
    return { ...startedRun, player, viewer };
  }

  /** Sends all past inputs and terminal output to the dashboard, and subscribes it to future ones. */
  #streamHistory({ run, transcript }: RunWithTranscript): void {
    run.onInput = (mark) => this.#post({ type: 'input', mark });
    for (const mark of run.recordedActions()) run.onInput(mark);
    this.#unsubscribeFromTranscript = transcript.subscribe((event) => this.#post({ type: 'shell', event }));
  }

  async #replay(website: WebsiteAssets, replayPoint: ReplayPoint, replayer: Replayer) {
    let nextReportAtMs = 0;
    const startedRun = await replayer.replayTo(website, replayPoint, (run) => {
      if (realClock.monotonicMs() >= nextReportAtMs) {
        nextReportAtMs = realClock.monotonicMs() + progressEveryMs;
        this.#setPhase({ type: 'replaying', doneMs: run.nowUs / 1_000, totalMs: replayPoint.atUs / 1_000 });
      }
      return this.#shouldContinueReplay;
    });
    return { startedRun, notice: this.#divergenceNotice(startedRun.run, replayPoint) };
  }

  /** Returns a notice if the result of a replay may differ from the run that the link recorded. */
  #divergenceNotice(run: SimulationRun, replayPoint: ReplayPoint): string | undefined {
    const { version, build, hash } = run.currentReplayPoint();
    if (build !== replayPoint.build) {
      const outcome =
        hash === replayPoint.hash
          ? 'The replay produced the same cluster.'
          : 'The recorded actions were replayed, but the cluster may differ from the original.';
      return `This run is from another version (kubelab ${replayPoint.version}, build ${replayPoint.build}). This site has kubelab ${version}, build ${build}. ${outcome}`;
    }
    if (!this.#shouldContinueReplay || replayPoint.hash === '' || replayPoint.hash === hash) return undefined;
    return 'Replaying the recorded actions produced different messages. The cluster may differ.';
  }

  #setPhase(phase: Phase): void {
    this.#phase = phase;
    this.#post({ type: 'phase', phase });
  }

  #fail(error: unknown): void {
    this.#setPhase({ type: 'failed', message: errorText(error) });
  }
}

export function errorText(error: unknown): string {
  return error instanceof TabError ? error.message : `The cluster in this tab has failed: ${String(error)}`;
}
