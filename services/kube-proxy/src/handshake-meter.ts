import type { Tracer } from '@kubelab/telemetry';
import type { Timer, Timers } from '@kubelab/world';

/** The shortest stall that is recorded. Anything shorter is ordinary latency. */
const stallMinMs = 1_000;
/**
 * Unanswered connections that are at most this far apart belong to one stall. kubectl waits this long for a
 * handshake, so it may take this long to return to the same apiserver.
 */
const gapMaxMs = 10_000;
/** A long stall is recorded in pieces, so that reports show it before it ends. */
const recordEveryMs = 3_000;
const tlsHandshakeRecord = 22;
const tlsHeaderBytes = 5;

type StepRecorder = Pick<Tracer, 'nowMs' | 'recordStep'>;

/**
 * Records the periods in which an apiserver responds to none of its new connections, as their clients
 * experience it. Its requests to etcd cannot show this: an apiserver that is short of CPU time, or has just
 * resumed, serves its open connections, while new ones wait in the kernel's queue until their clients leave.
 *
 * A stall begins with the first unanswered connection. It ends with a response to a client that is still
 * waiting, or else when the last client leaves.
 */
export class HandshakeMeter {
  readonly #timers: Timers;
  readonly #tracer: StepRecorder;
  readonly #servers = new Map<string, ServerMeter>();

  constructor(timers: Timers, tracer: StepRecorder) {
    this.#timers = timers;
    this.#tracer = tracer;
  }

  /**
   * Starts timing a connection attempt, or the client's `firstBytes`. Call the result at most once. Returns
   * undefined without a whole ClientHello, because the apiserver then waits for the client.
   */
  begin(server: string, firstBytes?: Uint8Array): ((hasResponse: boolean) => void) | undefined {
    if (firstBytes !== undefined && !hasWholeHandshakeRecord(firstBytes)) return undefined;
    const meter = this.#servers.get(server) ?? new ServerMeter(this.#timers, this.#tracer, server);
    this.#servers.set(server, meter);
    const beganAtMs = this.#tracer.nowMs();
    return (hasResponse) => meter.addWait(beganAtMs, hasResponse);
  }

  stop(): void {
    for (const meter of this.#servers.values()) meter.record();
  }
}

/** RFC 8446, section 5.1. */
function hasWholeHandshakeRecord(bytes: Uint8Array): boolean {
  const [type, , , lengthHigh = 0, lengthLow = 0] = bytes;
  return type === tlsHandshakeRecord && bytes.length >= tlsHeaderBytes + 256 * lengthHigh + lengthLow;
}

class ServerMeter {
  readonly #timers: Timers;
  readonly #tracer: StepRecorder;
  readonly #server: string;
  /** The latest response, and when its connection began to wait. */
  #response = { beganAtMs: 0, atMs: 0 };
  /** The waits since that response. The part before `recordedUntilMs` has been recorded. */
  #stall: { fromMs: number; toMs: number; recordedUntilMs?: number } | undefined;
  #timer: Timer | undefined;

  constructor(timers: Timers, tracer: StepRecorder, server: string) {
    this.#timers = timers;
    this.#tracer = tracer;
    this.#server = server;
  }

  addWait(beganAtMs: number, hasResponse: boolean): void {
    // If a newer connection has been answered, this one says nothing about the apiserver's queue.
    if (beganAtMs < this.#response.beganAtMs) return;
    const wait = { fromMs: Math.max(beganAtMs, this.#response.atMs), toMs: this.#tracer.nowMs() };
    // A prompt response does not show for how long the apiserver has been responsive.
    const isPrompt = hasResponse && wait.toMs - wait.fromMs < stallMinMs;
    const gapMs = wait.fromMs - (this.#stall?.toMs ?? Number.NEGATIVE_INFINITY);
    if (gapMs > (isPrompt ? 0 : gapMaxMs)) {
      this.record();
      this.#stall = wait;
    } else if (this.#stall !== undefined) {
      this.#stall.fromMs = Math.min(this.#stall.fromMs, wait.fromMs);
      this.#stall.toMs = wait.toMs;
    }
    if (!hasResponse) {
      this.#timer ??= this.#timers.setTimeout(() => this.record(), recordEveryMs);
      return;
    }
    this.record();
    this.#stall = undefined;
    this.#response = { beganAtMs, atMs: wait.toMs };
  }

  /** Records the new part of the current stall. */
  record(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    const stall = this.#stall;
    if (stall === undefined || stall.toMs - stall.fromMs < stallMinMs || stall.recordedUntilMs === stall.toMs)
      return;
    this.#tracer.recordStep({
      kind: 'api.hung',
      subject: `api/${this.#server}/handshakes`,
      text: `gets no response from ${this.#server} on new connections`,
      timeMs: stall.recordedUntilMs ?? stall.fromMs,
      untilMs: stall.toMs,
    });
    stall.recordedUntilMs = stall.toMs;
  }
}
