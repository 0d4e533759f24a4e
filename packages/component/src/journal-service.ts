import { type Journal, type Lane, lanes } from '@kubelab/telemetry';
import { type StreamHandler, WireError, type WireStream } from '@kubelab/wire';
import type { Timer, World } from '@kubelab/world';
import { propertiesOf, valueAt } from '@kubelab/world/helpers';

/**
 * The streaming RPC with which the history service (history-0) reads a component's journal. The journal
 * buffers numbered JSON lines in separate queues ("lanes"), such as incident steps and usage samples. `run`
 * identifies one run of the process.
 * - request `{ cursors: { LANE: { run, last } } }`: the last line that the reader has stored in each lane
 * - the first response has the head `{ run }`, and each later response has a JournalHead and lines of JSON
 * - the reader sends `{ lane, last }` for lines that the component may discard
 */
export const journalMethod = 'debug.journal';

/**
 * Describes one batch of journal lines. `last` is the number of its last line, and `fromMs` and `toMs` are
 * its time range.
 */
export interface JournalHead {
  readonly lane: Lane;
  readonly last: number;
  readonly count: number;
  readonly dropped: number;
  readonly fromMs: number;
  readonly toMs: number;
}

/** Incident steps are sent almost immediately, because they would be lost if this component were killed. */
const stepDelayMs = 5;
const defaultDelayMs = 200;
/** In a short-lived cluster, these lanes wait longer. Neither incidents nor verdicts depend on them. */
const unhurriedLanes: ReadonlySet<string> = new Set<Lane>(['logs', 'spans', 'usage']);
const unhurriedDelayMs = 1_000;
const batchBytesMax = 256 * 1024;
const encoder = new TextEncoder();

export function journalStream({ timers, isShortLived }: World, journal: Journal): StreamHandler {
  const delayMsOf = (lane: Lane | 'flush') => {
    if (lane === 'steps') return stepDelayMs;
    return isShortLived && unhurriedLanes.has(lane) ? unhurriedDelayMs : defaultDelayMs;
  };
  return async (stream, { head }) => {
    const lastSentByLane = new Map(lanes.map((lane) => [lane, lastStoredLine(head, lane, journal.run)]));
    const timersByDelay = new Map<number, Timer>();
    let isBlocked = false;
    const sendPending = () => {
      for (const timer of timersByDelay.values()) timer.cancel();
      timersByDelay.clear();
      if (isBlocked || sendAll(stream, journal, lastSentByLane)) return;
      isBlocked = true;
      void stream.waitUntilWritable().then(() => {
        isBlocked = false;
        if (!stream.signal.aborted) sendPending();
      });
    };
    const unsubscribe = journal.follow((event) => {
      const delayMs = delayMsOf(event);
      if (event === 'flush') sendPending();
      else if (!isBlocked && !timersByDelay.has(delayMs))
        timersByDelay.set(delayMs, timers.setTimeout(sendPending, delayMs));
    });
    try {
      stream.send({ head: { run: journal.run }, payload: new Uint8Array(0) });
      sendPending();
      for await (const message of stream) {
        const lane = lanes.find((candidate) => candidate === propertiesOf(message.head).lane);
        const last = propertiesOf(message.head).last;
        if (lane === undefined || typeof last !== 'number')
          throw new WireError('invalidArgument', 'expected { lane, last }');
        journal.acknowledge(lane, last);
      }
    } finally {
      unsubscribe();
      for (const timer of timersByDelay.values()) timer.cancel();
    }
  };
}

/** Sends all unsent journal lines. Returns false if backpressure stopped the sending early. */
function sendAll(stream: WireStream, journal: Journal, lastSentByLane: Map<Lane, number>): boolean {
  for (const lane of lanes) {
    for (;;) {
      if (stream.queuedBytes > 0) return false;
      const batch = journal.read(lane, lastSentByLane.get(lane) ?? 0, batchBytesMax);
      if (batch === undefined) break;
      const { lines, ...batchInfo } = batch;
      const head: JournalHead = { lane, count: lines.length, ...batchInfo };
      if (!stream.send({ head, payload: encoder.encode(`${lines.join('\n')}\n`) })) return true;
      lastSentByLane.set(lane, batch.last);
    }
  }
  return true;
}

function lastStoredLine(head: unknown, lane: Lane, run: number): number {
  const cursor = valueAt(head, 'cursors', lane);
  const { last } = propertiesOf(cursor);
  return propertiesOf(cursor).run === run && typeof last === 'number' ? last : 0;
}
