import type { LogFilter, LogLine, LogQuery, LogResponse } from '@kubelab/history/logs';
import type { Gap } from '@kubelab/history/status';
import { UsageError } from '@kubelab/terminal';
import { createSimulation } from '@kubelab/world';
import t from 'tap';
import { printLogs } from '../src/actions/logs/logs.js';
import { LogPrinter } from '../src/actions/logs/printer.js';
import { NoHistoryError } from '../src/cluster/history-client.js';
import { buildLogFilter, type Selection } from '../src/features/logs/filter.js';

const nowMs = Date.parse('2026-01-31T12:00:00Z');
const filterFor = (selection: Selection) => JSON.parse(JSON.stringify(buildLogFilter(selection, nowMs)));

t.test('a target is a kubectl-style object reference or a component name', async (t) => {
  const podFilter = { of: 'pods', namespace: 'default' };
  t.strictSame(filterFor({}), {});
  t.strictSame(filterFor({ target: 'web-1' }), { ...podFilter, pod: 'web-1' });
  t.strictSame(filterFor({ target: 'po/dns-0', namespace: 'x' }), {
    of: 'pods',
    namespace: 'x',
    pod: 'dns-0',
  });
  t.strictSame(filterFor({ target: 'deploy/web' }), { ...podFilter, owner: 'deployment/web' });
  t.strictSame(filterFor({ target: 'Rollout/web', allNamespaces: true }), {
    of: 'pods',
    owner: 'rollout/web',
  });
  t.strictSame(filterFor({ target: 'node/node-1' }), { of: 'pods', node: 'node-1' });
  t.strictSame(filterFor({ selector: 'app=web' }), { of: 'pods', selector: 'app=web' });
  for (const target of ['node-1', 'kubelet', 'supervisor'])
    t.strictSame(filterFor({ target }), { component: target });
  t.throws(() => filterFor({ target: 'dns-0', namespace: 'x' }), /write pod\/dns-0/);
  t.throws(() => filterFor({ target: 'svc/web' }), /-l app=web/);
  t.throws(() => filterFor({ target: 'cj/nightly' }), /job\/NAME/);
  t.throws(() => filterFor({ target: 'pod/' }), /KIND\/NAME/);
  t.throws(() => filterFor({ trace: '.*' }), /hexadecimal/);
});

t.test('times are ages, times of day in UTC, or full timestamps', async (t) => {
  const parseSince = (text: string) => new Date(filterFor({ since: text }).sinceMs).toISOString();
  t.equal(parseSince('1h30m'), '2026-01-31T10:30:00.000Z');
  t.equal(parseSince('11:59:01.5'), '2026-01-31T11:59:01.500Z');
  t.equal(parseSince('23:00'), '2026-01-30T23:00:00.000Z');
  t.equal(parseSince('2026-01-31T10:00:00+02:00'), '2026-01-31T08:00:00.000Z');
  t.equal(buildLogFilter({ target: 'web' }, nowMs, 'shop').namespace, 'shop');
  t.equal(parseSince('1d'), '2026-01-30T12:00:00.000Z');
  t.equal(parseSince('1w1d12h'), parseSince('2026-01-23'));
  t.equal(parseSince('9:05'), parseSince('2026-01-31 09:05'));
  for (const start of ['11:58', '5m', '23:00'])
    t.equal(filterFor({ since: start, until: '12:03' }).untilMs, nowMs + 180_000);
  t.equal(filterFor({ until: '12:03' }).untilMs, nowMs + 180_000);
  t.throws(() => filterFor({ since: '11:30', until: '11:00' }), /is before/);
  for (const text of ['', 'd', '2026-02-30T00:00:00Z', '5', '-5m', '25:00', 'yesterday'])
    t.throws(() => parseSince(text), /--since needs/);
  t.throws(() => filterFor({ since: '1m', until: '5m' }), /is before/);
});

/** Sets up `kubelab logs` with a fake history-0 that returns at most three lines per response. */
function setUpCommand(texts: readonly (string | Partial<LogLine>)[]) {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('cli');
  const startMs = world.clock.nowMs();
  const storedLines: LogLine[] = [];
  const addLine = (textOrFields: string | Partial<LogLine>) => {
    const source = { namespace: 'shop', pod: 'web-1', container: 'main' };
    const fields = typeof textOrFields === 'string' ? { text: textOrFields } : textOrFields;
    storedLines.push({ timeMs: startMs + storedLines.length, text: '', ...source, ...fields });
  };
  texts.forEach(addLine);
  const history = {
    gaps: [] as Gap[],
    failure: undefined as Error | undefined,
    delayMs: 0,
    hasExpired: false,
    queryCount: 0,
  };
  const queryLogs = async (query: LogQuery): Promise<LogResponse> => {
    history.queryCount += 1;
    if (history.delayMs > 0) await world.timers.sleep(history.delayMs);
    if (history.failure !== undefined) throw history.failure;
    const fields = ['component', 'namespace', 'pod', 'container', 'traceId'] as const;
    const matches = (line: LogLine) =>
      query.owner === undefined &&
      fields.every((name) => query[name] === undefined || query[name] === line[name]) &&
      line.text.includes(query.grep ?? '');
    const matchingLines = storedLines.filter(matches);
    const limit = Math.min(query.limit ?? 3, 3);
    const { gaps, hasExpired } = history;
    const { from, after, tail = matchingLines.length } = query;
    const tailIndex = Math.max(0, matchingLines.length - (from === undefined ? limit : tail));
    const startIndex = Number(after ?? (from === undefined || from === 'start' ? tailIndex : from));
    const lines = matchingLines.slice(startIndex, startIndex + limit);
    const endIndex = startIndex + lines.length;
    const position = String(after === undefined ? matchingLines.length : endIndex);
    const older = tailIndex > 0 ? String(tailIndex) : undefined;
    const newer = endIndex < matchingLines.length ? String(endIndex) : undefined;
    return { lines, position, gaps, older, newer, hasExpired };
  };
  const printedLines: string[] = [];
  const terminal = {
    print: (line: string) => void printedLines.push(line),
    progress: (line: string) => void printedLines.push(line.replace(/\d\d:[\d:.]+ /, '')),
    write: (bytes: Uint8Array) =>
      void printedLines.push(...Buffer.from(bytes).toString().split('\n').slice(0, -1)),
    colour: false,
  };
  const start = (filter: LogFilter, options: object = {}) =>
    printLogs({ world, terminal }, queryLogs, { filter, output: 'raw', components: ['dns-0'], ...options });
  const run = async (filter: LogFilter, options: object = {}) => {
    await start(filter, options);
    return printedLines.splice(0);
  };
  // Records lost lines just before the line with index `lineIndex`. The same number is used as the count of
  // lost lines.
  const addGap = (lineIndex: number) =>
    history.gaps.push({ source: 'node-1', lane: 'logs', count: lineIndex, timeMs: startMs + lineIndex });
  return { simulation, world, history, terminal, printedLines, addLine, addGap, start, run };
}

t.test('several pages of lines are printed in order, with a notice where lines were lost', async (t) => {
  const { run, addGap } = setUpCommand([...'abcdefghijk']);
  t.strictSame(await run({}), [...'abcdefghijk']);
  t.strictSame(await run({}, { tail: 7 }), [...'efghijk']);
  addGap(2);
  addGap(9);
  const lostNotice = (count: number) => `-- ${count} lines of node-1 were lost`;
  t.strictSame(await run({}), [...'ab', lostNotice(2), ...'cdefghi', lostNotice(9), ...'jk']);
  t.strictSame(await run({}, { tail: 4 }), [...'hi', lostNotice(9), ...'jk']);
  t.strictSame(await run({}, { tail: 0 }), []);
});

t.test('output begins with the first page, and a slow reader stops the queries', async (t) => {
  const { run, history, terminal, printedLines } = setUpCommand([...'abcdefghijkl']);
  const progress: string[] = [];
  const drained = async () => {
    await new Promise((resolve) => setImmediate(resolve));
    progress.push(`${printedLines.length} lines, ${history.queryCount} queries`);
  };
  Object.assign(terminal, { drained });
  await run({});
  t.strictSame(progress.slice(0, 2), ['3 lines, 2 queries', '6 lines, 3 queries']);
});

t.test('lines that expired before they were printed get a notice', async (t) => {
  const { run, history } = setUpCommand(['a']);
  history.hasExpired = true;
  t.match(await run({}), [/^-- lines may be missing/, 'a']);
});

t.test('times have three decimals, and a new day gets a notice', async (t) => {
  const midnightMs = Date.parse('2031-02-01T00:00:00Z');
  const { run } = setUpCommand([-1, 7, 1_020].map((offsetMs) => ({ timeMs: midnightMs + offsetMs })));
  t.strictSame(
    (await run({}, { output: 'text' })).map((line) => line.replace(' shop/web-1 main ', '')),
    ['-- 2031-01-31 (UTC)', '23:59:59.999', '-- 2031-02-01 (UTC)', '00:00:00.007', '00:00:01.020'],
  );
});

t.test('--follow prints every line and loss notice once, even after history-0 was down', async (t) => {
  const { simulation, world, history, printedLines, addLine, addGap, start } = setUpCommand([...'ab']);
  const work = async () => {
    const rejection = t.rejects(start({}, { follow: true, tail: 1 }), /refused/);
    await world.timers.sleep(2_000);
    history.failure = new NoHistoryError('history-0 is not responding');
    [...'cdefg'].forEach(addLine);
    addGap(2);
    await world.timers.sleep(5_000);
    history.failure = undefined;
    await world.timers.sleep(5_000);
    history.delayMs = 4_000;
    history.failure = new UsageError('refused');
    await rejection;
  };
  await Promise.all([work(), simulation.run({ untilMs: world.clock.nowMs() + 60_000 })]);
  t.strictSame(printedLines, [
    'b',
    '-- history-0 is not responding. Waiting for it.',
    '-- history-0 is responding again',
    '-- 2 lines of node-1 were lost',
    ...'cdefg',
    '-- history-0 is not responding. Waiting for it.',
  ]);
});

t.test('lines of components are readable, and control characters are escaped', async (t) => {
  const text = 'a\u001b[2J\u009b\r\ufdd2b';
  const json = { level: 'warn', time: '2026-01-31T12:00:00.000Z', instance: 'dns-0', msg: 'slow', ms: 7 };
  const { run } = setUpCommand([text, { component: 'dns-0', text: JSON.stringify(json) }]);
  const [pod, component] = await run({}, { output: 'text' });
  t.equal(pod?.slice(12), ' shop/web-1 main a^[[2J\\u009b\\r\ufdd2b');
  t.match(component, /^12:00:00.000 W dns-0 +slow ms=7$/);
  const [jsonLine = ''] = await run({}, { output: 'json' });
  t.notMatch(jsonLine, /\p{Cc}/u);
  t.equal(JSON.parse(jsonLine).text, text);
});

t.test('--trace takes a prefix of a trace id', async (t) => {
  const traceId = '0af76519'.repeat(4);
  const { run } = setUpCommand([{ text: traceId, traceId }, 'only mentions 0af76519']);
  t.strictSame(await run({ traceId: '0af76519' }), [traceId]);
  await t.rejects(run({ traceId: 'ffffffff' }), /no stored log line has a trace ID/);
});

t.test('an empty result says what to try', async (t) => {
  const { run } = setUpCommand(['a']);
  const pod = { namespace: 'shop', pod: 'web-1' };
  t.match(await run({ ...pod, grep: 'b' }), [/^-- no line matches; .* the last line is from \d{4}-/]);
  t.match(await run({ grep: 'role=leader' }), [/Components write JSON/]);
  t.strictSame(await run({ component: 'dns-0' }), ['-- no logs from dns-0 are stored']);
  await t.rejects(run({ ...pod, namespace: 'default' }), /pod\/web-1 in namespace default .*try -n shop/);
  await t.rejects(run({ ...pod, container: 'side' }), /containers with lines: main/);
  await t.rejects(run({ ...pod, pod: 'web' }), /pods with recent lines: shop\/web-1/);
  await t.rejects(run({ component: 'dns-7' }), /unknown component 'dns-7'; choose from: dns-0/);
});

t.test('the parts of a long line are joined or marked', async (t) => {
  const part = { timeMs: nowMs, namespace: 'n', pod: 'p', container: 'c', text: 'a' };
  for (const [format, expected] of [
    ['raw', /^aa\n$/],
    ['text', /a \[continues\]\n.* a\n$/],
    ['json', /"partial":true/],
  ] as const) {
    const writtenChunks: Uint8Array[] = [];
    const terminal = {
      write: (bytes: Uint8Array) => void writtenChunks.push(bytes),
      print: () => {},
      progress: () => {},
      colour: false,
    };
    await new LogPrinter(terminal, format, nowMs).print([
      { line: { ...part, partial: true } },
      { line: part },
    ]);
    t.match(Buffer.concat(writtenChunks).toString(), expected);
  }
});
