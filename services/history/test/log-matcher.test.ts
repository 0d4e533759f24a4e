import { linePrefix } from '@kubelab/history/container-logs';
import { findTraceId, textAt } from '@kubelab/history/log-lines';
import { createRealWorld, createSimulation } from '@kubelab/world';
import { RE2JS } from 're2js';
import t from 'tap';
import { compileMatcher } from '../src/logs/matcher.js';
import { TimeSlicer } from '../src/logs/time-slicer.js';

const world = createRealWorld({ host: 'test' });
const random = createSimulation({ seed: 1 }).world('test').random;
const pick = <T>(items: readonly T[]) => items[random.int(items.length)];
const randomText = (length: number, pieces: readonly string[]) =>
  Array.from({ length }, () => pick(pieces)).join('');

/** Encodes lines in the stored format, with a timestamp and 'o' (stdout) before each line. */
function encodeLines(lines: readonly (string | Uint8Array)[]): Buffer {
  const parts = lines.flatMap((line) => [linePrefix(1_234_567_890_123, 'o'), line, '\n']);
  return Buffer.concat(parts.map((part) => Buffer.from(part)));
}

async function grep(pattern: string, body: Buffer, signal = new AbortController().signal): Promise<string[]> {
  const starts = await compileMatcher(pattern)(body, 0, new TimeSlicer(world, signal));
  return starts.map((start) => textAt(body, start));
}

t.test('literals and regular expressions find the same lines as re2js', async (t) => {
  const pieces = ['a', 'b', 'A', 'o', '3', '12', ' ', '.', 'é', 'É', '€', '😀', '\t'];
  const lines = Array.from({ length: 500 }, (_, at) => randomText(at % 12, pieces));
  const patterns = String.raw`a ab 123 3o o \. a\.b é 😀 ^ $ ^$ ^a a$ ^.$ ^...$ \ba\b \Ba (?i)éa a|3$ [^ab]{4}
    \d+o? a.*b.*€ \pL\pL (?s)a.b (?m)^b \n a\z \x{1F600}. a*`.split(/\s+/);
  for (const pattern of patterns) {
    const expected = lines.filter((line) => RE2JS.compile(pattern).matcher(line).find());
    t.strictSame(await grep(pattern, encodeLines(lines)), expected, pattern);
  }
});

t.test('a pattern that overflows the DFA transition table still finds the correct lines', async (t) => {
  const lines = Array.from({ length: 200 }, () => randomText(40, ['a', 'b', 'é']));
  const expected = lines.filter((line) => /a.{11}b$/.test(line));
  t.ok(expected.length > 0);
  t.strictSame(await grep('a.{11}b$', encodeLines(lines)), expected);
});

t.test('invalid UTF-8 counts as U+FFFD', async (t) => {
  const body = encodeLines([Uint8Array.of(0x61, 0xff, 0x62), Uint8Array.of(0x61, 0xe2), 'ab']);
  t.strictSame(await grep('\uFFFD', body), ['a\uFFFDb', 'a\uFFFD']);
  t.strictSame(await grep('a.b', body), ['a\uFFFDb']);
});

t.test('an expensive search yields to the event loop within a line, and can be aborted', async (t) => {
  t.strictSame(await grep('(a+)+$', encodeLines([`${'a'.repeat(60_000)}b`])), [], 'there is no backtracking');
  const abort = new AbortController();
  world.timers.setTimeout(() => abort.abort(), 0);
  const body = encodeLines([randomText(60_000, ['a', 'b'])]);
  await t.rejects(grep('a[ab]{900}[cd]', body, abort.signal), { code: 'canceled' });
});

t.test('findTraceId reads a trace ID field or a traceparent, and rejects invalid IDs', (t) => {
  const id = '4bf92f3577b34da6a3ce929d0e0e4736';
  for (const text of [
    `{"traceId":"${id}"}`,
    `trace_id=${id} x`,
    `"trace.id": "${id}"`,
    `00-${id}-00f067aa0ba902b7-01`,
  ])
    t.equal(findTraceId(text), id, text);
  for (const text of [`md5 ${id}`, `trace_id=${id}0`, `trace_id=${'0'.repeat(32)}`])
    t.equal(findTraceId(text), undefined);
  t.end();
});
