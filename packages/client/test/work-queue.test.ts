import { ApiError, type Status } from '@kubelab/api';
import { type Logger, parseTraceparent, silentTelemetry } from '@kubelab/telemetry';
import { createSimulation } from '@kubelab/world';
import t from 'tap';
import { type Reconcile, runWorkers, WorkQueue } from '../src/work-queue.js';

/** The queue is stopped after this many reconciles, so that an endless loop fails instead of hanging. */
const reconcilesMax = 100;

/** A queue in simulated time. */
function setUp() {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('controller-manager');
  const queue = new WorkQueue(world);
  const { tracer } = silentTelemetry(world, 'controller-manager', 'controller-manager-0');
  const sleep = (ms: number) => new Promise<void>((resolve) => world.timers.setTimeout(resolve, ms));
  const advanceTime = async (ms: number) => {
    // Simulated time advances only from one event to the next, so an event is needed at the end.
    void sleep(ms);
    await simulation.run({ untilMs: simulation.nowMs + ms });
  };
  /** Each reconcile that has started, as `KEY@MS`. */
  const reconcileStarts: string[] = [];
  /** The level of each line that the workers have logged. */
  const logLevels: string[] = [];
  const log: Logger = {
    debug: () => logLevels.push('debug'),
    info: () => logLevels.push('info'),
    warn: () => logLevels.push('warn'),
    error: () => logLevels.push('error'),
    child: () => log,
  };
  const startWorkers = (reconcile: Reconcile = async () => undefined, workers = 1) => {
    const recordingReconcile: Reconcile = (key, context) => {
      reconcileStarts.push(`${key}@${simulation.nowMs}`);
      if (reconcileStarts.length === reconcilesMax) queue.stop();
      return reconcile(key, context);
    };
    return runWorkers(queue, recordingReconcile, { workers, log, tracer, name: 'test' });
  };
  return { simulation, queue, tracer, sleep, advanceTime, starts: reconcileStarts, logLevels, startWorkers };
}

const apiErrorWithCode = (code: number, overrides: Partial<Status> = {}) =>
  new ApiError({ apiVersion: 'v1', kind: 'Status', metadata: {}, status: 'Failure', code, ...overrides });
const makeTraceparent = (id: number, flags: string) =>
  `00-${String(id).padStart(32, '0')}-${String(id).padStart(16, '0')}-${flags}`;
const sampledTrace = (id: number) => makeTraceparent(id, '01');
const unsampledTrace = (id: number) => makeTraceparent(id, '00');

t.test('keys are processed in order, and a key that is added twice is processed once', async (t) => {
  const { queue, advanceTime, starts: reconcileStarts, startWorkers } = setUp();
  for (const key of ['a', 'b', 'a', 'c']) queue.add(key);
  t.equal(queue.length, 3);
  void startWorkers();
  await advanceTime(100);
  t.strictSame(reconcileStarts, ['a@0', 'b@0', 'c@0']);
  t.equal(queue.length, 0);
});

t.test('an idle worker starts immediately, even with a key that was processed before', async (t) => {
  const { queue, advanceTime, starts: reconcileStarts, startWorkers } = setUp();
  void startWorkers();
  for (const key of ['a', 'a']) {
    await advanceTime(10);
    queue.add(key);
  }
  await advanceTime(10);
  t.strictSame(reconcileStarts, ['a@10', 'a@20']);
});

t.test('a key that is added during its reconcile is processed once more, afterwards', async (t) => {
  const { queue, sleep, advanceTime, starts: reconcileStarts, startWorkers } = setUp();
  void startWorkers(async () => void (await sleep(100)), 2);
  queue.add('a');
  await advanceTime(10);
  queue.add('a');
  queue.add('a');
  await advanceTime(1_000);
  t.strictSame(reconcileStarts, ['a@0', 'a@100'], 'the key waits although the second worker is idle');
});

t.test('as many keys are processed at a time as there are workers', async (t) => {
  const { queue, sleep, advanceTime, starts: reconcileStarts, startWorkers } = setUp();
  void startWorkers(async () => void (await sleep(100)), 2);
  for (const key of ['a', 'b', 'c']) queue.add(key);
  await advanceTime(1_000);
  t.strictSame(reconcileStarts, ['a@0', 'b@0', 'c@100']);
});

t.test('a key with two delays is processed once, after the shorter one', async (t) => {
  const { queue, advanceTime, starts: reconcileStarts, startWorkers } = setUp();
  void startWorkers();
  queue.addAfter('a', 100);
  queue.addAfter('a', 500);
  queue.addAfter('b', 500);
  queue.addAfter('b', 200);
  await advanceTime(1_000);
  t.strictSame(reconcileStarts, ['a@100', 'b@200']);
});

t.test('a shorter delay does not replace a delay that expires earlier', async (t) => {
  const { queue, advanceTime, starts: reconcileStarts, startWorkers } = setUp();
  void startWorkers();
  queue.addAfter('a', 100);
  await advanceTime(80);
  queue.addAfter('a', 50);
  await advanceTime(1_000);
  t.strictSame(reconcileStarts, ['a@100']);
});

t.test('a reconcile can ask to be repeated after a delay', async (t) => {
  const { queue, advanceTime, starts: reconcileStarts, startWorkers } = setUp();
  void startWorkers(async () => (reconcileStarts.length < 3 ? { requeueAfterMs: 100 } : undefined));
  queue.add('a');
  await advanceTime(1_000);
  t.strictSame(reconcileStarts, ['a@0', 'a@100', 'a@200']);
});

t.test('the delay after a failure doubles from 5 ms up to 30 s', async (t) => {
  const { simulation, queue, advanceTime, startWorkers } = setUp();
  const delaysMs: number[] = [];
  let lastAttemptAtMs = 0;
  void startWorkers(async () => {
    delaysMs.push(simulation.nowMs - lastAttemptAtMs);
    lastAttemptAtMs = simulation.nowMs;
    throw apiErrorWithCode(500);
  });
  queue.add('a');
  await advanceTime(110_000);
  t.strictSame(
    delaysMs,
    [0, 5, 10, 20, 40, 80, 160, 320, 640, 1_280, 2_560, 5_120, 10_240, 20_480, 30_000, 30_000],
  );
});

t.test('backoff is tracked per key, and a success resets it', async (t) => {
  const { queue, advanceTime, starts: reconcileStarts, startWorkers } = setUp();
  let failuresLeft = 0;
  void startWorkers(async () => {
    if (failuresLeft === 0) return undefined;
    failuresLeft -= 1;
    throw apiErrorWithCode(409);
  });
  for (const keys of [['a'], ['a'], ['a', 'b']]) {
    failuresLeft = 2;
    for (const key of keys) queue.add(key);
    await advanceTime(100);
  }
  t.strictSame(reconcileStarts.slice(0, 6), ['a@0', 'a@5', 'a@15', 'a@100', 'a@105', 'a@115']);
  t.strictSame(reconcileStarts.slice(6).sort(), ['a@200', 'a@205', 'b@200', 'b@205']);
});

t.test('every failure is retried, but only an unexpected one is logged as an error', async (t) => {
  const cases: readonly (readonly [title: string, error: Error, level: string])[] = [
    ['not found', apiErrorWithCode(404), 'debug'],
    ['conflict', apiErrorWithCode(409), 'debug'],
    ['server error', apiErrorWithCode(500), 'debug'],
    ['forbidden', apiErrorWithCode(403), 'error'],
    ['a bug', new TypeError('not a function'), 'error'],
  ];
  for (const [title, error, level] of cases) {
    const { queue, advanceTime, starts, logLevels, startWorkers } = setUp();
    void startWorkers(() => (starts.length === 1 ? Promise.reject(error) : Promise.resolve(undefined)));
    queue.add('a');
    await advanceTime(100);
    t.strictSame({ starts, logLevels }, { starts: ['a@0', 'a@5'], logLevels: [level] }, title);
  }
});

t.test('a failure in a terminating namespace is not retried', async (t) => {
  const { queue, advanceTime, starts: reconcileStarts, logLevels, startWorkers } = setUp();
  const error = apiErrorWithCode(403, { details: { causes: [{ reason: 'NamespaceTerminating' }] } });
  void startWorkers(() => Promise.reject(error));
  queue.add('a');
  await advanceTime(100);
  queue.add('a');
  await advanceTime(100);
  t.strictSame(reconcileStarts, ['a@0', 'a@100'], 'only a new event starts another reconcile');
  t.strictSame(logLevels, ['debug', 'debug']);
});

t.test('after stop, running reconciles finish and no new reconcile starts', async (t) => {
  const { simulation, queue, sleep, advanceTime, starts: reconcileStarts, startWorkers } = setUp();
  let finishedAtMs: number | undefined;
  void startWorkers(async () => void (await sleep(100)), 2).then(() => {
    finishedAtMs = simulation.nowMs;
  });
  queue.add('a');
  await advanceTime(10);
  queue.add('a');
  queue.stop();
  await advanceTime(1_000);
  t.strictSame(reconcileStarts, ['a@0']);
  t.equal(finishedAtMs, 100, 'both the busy and the idle worker have finished');
});

t.test('a stopped queue accepts no keys and leaves no timers', async (t) => {
  const { simulation, queue } = setUp();
  queue.addAfter('a', 100);
  queue.stop();
  queue.add('b');
  queue.addAfter('c', 100);
  await simulation.run({ untilMs: 1_000 });
  t.equal(queue.length, 0);
  t.equal(simulation.eventCount, 0);
});

t.test(
  'takeCause returns the latest sampled trace that added a key, and up to 16 earlier traces',
  async (t) => {
    const { queue } = setUp();
    for (const trace of [
      unsampledTrace(1),
      sampledTrace(2),
      sampledTrace(3),
      sampledTrace(3),
      unsampledTrace(4),
    ])
      queue.add('a', trace);
    const wait = { waitReason: undefined, addedAtMs: 0, queuedMs: 0 };
    t.strictSame(queue.takeCause('a'), { trace: sampledTrace(3), earlierTraces: [sampledTrace(2)], ...wait });
    t.equal(queue.takeCause('a'), undefined, 'a cause is returned once');

    const traces = Array.from({ length: 20 }, (_, index) => sampledTrace(index + 1));
    for (const trace of traces) queue.add('b', trace);
    t.strictSame(queue.takeCause('b'), { trace: traces.at(-1), earlierTraces: traces.slice(3, 19), ...wait });
  },
);

t.test('a cause says why its key was delayed, and how long the key was queued', async (t) => {
  const { queue, simulation } = setUp();
  queue.addAfter('a', 100, sampledTrace(1));
  queue.addAfter('b', 200, sampledTrace(2), 'toleration timer');
  queue.retry('c', sampledTrace(3));
  await simulation.run({ untilMs: 1_000 });
  const [a, b, c] = ['a', 'b', 'c'].map((key) => queue.takeCause(key));
  t.strictSame([a?.waitReason, b?.waitReason, c?.waitReason], ['timer', 'toleration timer', 'retry backoff']);
  t.equal(Number(a?.queuedMs) - Number(b?.queuedMs), 100);
});

t.test(
  "a reconcile's span is a child of the span that added the key, and a retry continues the trace",
  async (t) => {
    const { queue, tracer, advanceTime, starts: reconcileStarts, startWorkers } = setUp();
    const spanIds: (string | undefined)[] = [];
    queue.add('a', sampledTrace(1));
    queue.add('a', sampledTrace(2));
    void startWorkers(async (_key, { trace }) => {
      spanIds.push(parseTraceparent(trace)?.spanId);
      if (reconcileStarts.length === 1) throw apiErrorWithCode(409, { message: 'stale' });
      return undefined;
    });
    await advanceTime(100);
    const [failedSpan, retrySpan] = tracer.spans();
    t.strictSame(spanIds, [failedSpan?.spanId, retrySpan?.spanId]);
    t.has(failedSpan, {
      name: 'reconcile test',
      attributes: { 'k8s.object': 'a' },
      parentSpanId: parseTraceparent(sampledTrace(2))?.spanId,
      links: [sampledTrace(1)],
      error: 'stale',
    });
    t.has(retrySpan, { parentSpanId: failedSpan?.spanId, error: '' });
  },
);
