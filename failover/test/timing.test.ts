// Tests how the probe adapts to an application, and what is said about an application that is too slow.
import { createServer, type RequestListener } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import t, { type Test } from 'tap';
import { explainSlowness } from '../src/client/health.js';
import { ClientLog } from '../src/client/log.js';
import { isHealthy } from '../src/client/metrics.js';
import { type Calibration, chooseTiming, readCalibration } from '../src/client/timing.js';
import { scopeLines } from '../src/report/scope.js';
import { judgeOperations } from '../src/rules/judge.js';
import { CaseRun } from '../src/run/case.js';
import type { ProbeTiming } from '../src/scope/contract.js';
import { describeScope } from '../src/scope/statements.js';
import { Survey } from '../src/scope/survey.js';
import { alwaysBusy, diagnoseFixture, type FailureFixture } from './evidence.js';
import { listen, startProbe } from './probe-process.js';
import { makeShopObjects, withFakeSession } from './session.js';
import { shopScope } from './shop-report.js';

const auto = { rate: 'auto', timeoutMs: 'auto' } as const;
const fast: Calibration = { latencyMs: 5, throughput: 400, isSaturated: false };
const serial: Calibration = { latencyMs: 1_000, throughput: 2, isSaturated: true };

function toLog(lines: readonly string[], intervalMs = 1, stallMs?: number): ClientLog {
  const log = new ClientLog(stallMs);
  log.append(
    Buffer.from(
      lines.map((line, index) => `${new Date(index * intervalMs).toISOString()} ${line}\n`).join(''),
    ),
  );
  return log;
}

t.test('the rate stays at a quarter of the throughput, and the timeout follows the latency', async (t) => {
  t.hasStrict(chooseTiming(auto, fast), { rate: 20, timeoutMs: 2_000, stallMs: 1_500, pendingMax: 30 });
  t.hasStrict(chooseTiming(auto, serial), { rate: 0.5, timeoutMs: 5_000, stallMs: 4_500, pendingMax: 4 });
  t.hasStrict(chooseTiming(auto, { ...serial, throughput: 63, isSaturated: false }), {
    rate: 15,
    timeoutMs: 5_000,
  });
  t.hasStrict(chooseTiming(auto, { ...serial, latencyMs: 9_000, throughput: 0.11 }), {
    rate: 0.1,
    timeoutMs: 20_000,
  });
  t.hasStrict(chooseTiming({ ...auto, rate: 200 }, serial, 8), { rate: 200, pendingMax: 125 });
  const fixed = chooseTiming({ rate: 1, timeoutMs: 10_000 }, serial);
  t.strictSame([fixed.rate, fixed.timeoutMs, fixed.stallMs, fixed.pendingMax], [1, 10_000, 1_500, undefined]);
});

async function calibrateAgainst(t: Test, listener: RequestListener, ramps = true): Promise<ProbeTiming> {
  const url = `http://127.0.0.1:${await listen(t, createServer(listener))}/`;
  const probe = startProbe(t, { url, calibration: { timeoutMs: 20_000, ramps } });
  await probe.next('calibrated', 60_000);
  const calibration = readCalibration(toLog(probe.lines));
  if (calibration === undefined) throw new Error('expected a calibration');
  return chooseTiming(auto, calibration);
}

t.test('the probe finds the capacity of a server that handles one request at a time', async (t) => {
  let queue = Promise.resolve();
  const timing = await calibrateAgainst(t, (_, response) => {
    queue = queue.then(() => sleep(80)).then(() => void response.end());
  });
  t.ok(timing.isSaturated && timing.rate >= 1 && timing.rate <= 3, 'a quarter of 12 per second', timing);
});

t.test('the probe notices a rate limit, and retries a server that is starting', async (t) => {
  let count = 0;
  const timing = await calibrateAgainst(t, (_, response) => {
    count += 1;
    response.writeHead(count === 1 ? 503 : count > 13 ? 429 : 200).end();
  });
  t.hasStrict(timing, { rate: 3, isSaturated: true });
});

t.test('without a ramp, the probe sends only single requests', async (t) => {
  const open = { now: 0, max: 0 };
  const listener: RequestListener = async (_, response) => {
    open.max = Math.max(open.max, ++open.now);
    await sleep(20);
    open.now -= 1;
    response.end();
  };
  t.ok((await calibrateAgainst(t, listener, false)).latencyMs >= 19);
  t.equal(open.max, 1);
});

t.test('the probe skips operations while too many are pending', async (t) => {
  let count = 0;
  const port = await listen(
    t,
    createServer(() => count++),
  );
  await startProbe(t, { url: `http://127.0.0.1:${port}/`, rate: 100, pendingMax: 3 }).next(
    'skipping operations',
  );
  while (count < 3) await sleep(10);
  await sleep(100);
  t.equal(count, 3);
});

t.test('the pauses of a slow probe are not stalls', async (t) => {
  const judge = (stallMs?: number) => {
    const { operations } = toLog(Array(60).fill('kubelab ok'), 2_000, stallMs);
    const faults = [{ text: '', kind: 'planned', fromMs: 10_000, toMs: 100_000 }] as const;
    const problems = judgeOperations({
      operations,
      faults,
      endMs: 119_000,
      observations: [],
      limits: {},
      allowsErrors: false,
    });
    return [isHealthy(operations, { fromMs: 0, toMs: 120_000 }), problems.length];
  };
  t.strictSame(
    [judge(), judge(4_500)],
    [
      [false, 1],
      [true, 0],
    ],
  );
});

t.test('the scope shows the timing, and says which races a low rate misses', (t) =>
  withFakeSession({ objects: [] }, async ({ test }) => {
    const facts = {
      reach: { tiers: [], calls: [], suggestions: [] },
      results: [],
      isTemporary: true,
      reinstalls: true,
    };
    const describe = (calibration: Calibration) =>
      scopeLines(describeScope(test, { ...facts, timing: chooseTiming(auto, calibration) })).join('\n');
    t.match(
      describe(serial),
      /Rate: +0.5 per second, with a timeout of 5.*at most 2 per second.*less than 2/s,
    );
    t.notMatch(describe(fast), /race|stall/);
  }),
);

t.test('a busy machine and a saturated application each get their own remedy', async (t) => {
  const explain = (error: string, pressure: number, timing?: ProbeTiming, isDerived = true) =>
    explainSlowness(toLog([`kubelab fail ${error}`]).operations, { timing, pressure, isDerived }) ?? '';
  const tooFast = chooseTiming({ ...auto, rate: 20 }, serial);
  t.match(explain('timeout', 0.95, tooFast), /cannot keep up with 20 per second. Run with --rate 0.5$/);
  t.match(explain('status 503', 0.1, tooFast, false), /Set client.rate: 0.5$/);
  t.match(explain('timeout', 0.1, chooseTiming(auto, fast)), /Run with --rate 5$/);
  t.match(
    explain('timeout', 0.1, chooseTiming({ rate: 20, timeoutMs: 1_000 }, serial), false),
    /client.timeout: auto/,
  );
  for (const timing of [chooseTiming(auto, fast), undefined]) {
    t.match(explain('timeout', 0.95, timing), /machine is overloaded.*95%.*Stop other programs/);
    t.equal(explain('status 500', 0.95, timing), '');
  }
  t.equal(explain('timeout', 0.1), '');
  t.match(explain('status 429', 0.95, chooseTiming(auto, fast)), /cannot keep up/);
  t.equal(explain('status 503', 0.1, chooseTiming(auto, fast)), '');
  const heavy = chooseTiming(
    { rate: 5, timeoutMs: 2_000 },
    { latencyMs: 100, throughput: 10, isSaturated: false },
  );
  t.match(explain('timeout', 0.95, heavy, false), /overloaded.*add to the load. Set client.rate: 1.2$/);
  const { operations } = toLog(['kubelab fail timeout', 'kubelab ok ms=5']);
  for (const pressure of [0.1, 0.95])
    t.equal(
      explainSlowness(operations, { timing: heavy, pressure }),
      undefined,
      'the other requests are fast',
    );
});

t.test('a client that is never healthy stops within a minute, with its errors counted by kind', async (t) => {
  const run = (fields: string) => {
    const testYaml = `strict: true\nworkload: deployment/web\nclient: { image: app }\n${fields}`;
    const lineAt = (tick: number) =>
      ['ok', 'fail timed out', 'fail timed out', 'fail status 500'][tick % 4] ?? '';
    return withFakeSession({ objects: makeShopObjects(), testYaml, lineAt }, async (session) => {
      const [row] = session.test.cases;
      if (row === undefined) throw new Error('expected a case');
      const survey = Object.assign(new Survey(session, () => {}), { measureWithoutClient: async () => {} });
      const { fromMs, toMs, problems } = await new CaseRun(session, row, survey).run();
      return { seconds: Math.round((toMs - fromMs) / 5_000) * 5, problems };
    });
  };
  t.match(await run(''), {
    seconds: 45,
    problems: [
      { verdict: 'undecided', text: /\d+ of \d+ operations failed \(\d+ x timeout, \d+ x status 500\)$/ },
    ],
  });
  t.match(await run('setupTimeout: 2m'), { seconds: 120 });
  t.match(await run('timeout: 5m'), { seconds: 300 });
});

t.test('load is a cause only if it explains the timeouts', async (t) => {
  const causeOf = (successMs: number, fields: Partial<FailureFixture>, timing = chooseTiming(auto, fast)) =>
    diagnoseFixture({
      fault: 'pod-deletion',
      rule: 'no-errors',
      view: { scope: { ...shopScope, tiers: [], calls: [], timing } },
      client: (seconds) => {
        if (seconds < 40 || seconds > 45) return 'ok ms=5';
        return Math.round(seconds * 10) % 10 === 0 ? 'fail ms=2000 timeout' : `ok ms=${successMs}`;
      },
      ...fields,
    })
      .causes?.map(({ id, evidence }) => (id === 'unknown' && /CPU|overload/.test(evidence) ? 'remark' : id))
      .join();
  t.equal(causeOf(900, { busyPeriods: alwaysBusy }), 'overload');
  t.equal(causeOf(5, { busyPeriods: alwaysBusy }), 'unknown', 'the other requests were fast');
  t.equal(causeOf(900, { busyPeriods: [{ fromMs: 80_000, toMs: 100_000 }] }), 'unknown', 'busy only later');
  t.equal(causeOf(1_500, {}), 'saturated', 'an idle machine');
  const tooFast = chooseTiming({ ...auto, rate: 20 }, { latencyMs: 50, throughput: 25, isSaturated: true });
  t.equal(
    causeOf(1_500, { busyPeriods: alwaysBusy }, tooFast),
    'saturated',
    'the application keeps the machine busy',
  );
});
