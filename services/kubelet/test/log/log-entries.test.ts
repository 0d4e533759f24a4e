import t from 'tap';
import {
  contentBytesMax,
  encodeEntries,
  findTailOffset,
  formatLogTime,
  parseEntries,
} from '../../src/log/entry.js';

const toBytes = (text: string) => new TextEncoder().encode(text);
const toText = (data: Uint8Array) => new TextDecoder().decode(data);
const time = formatLogTime(Date.UTC(2026, 0, 2, 3, 4, 5, 678));
const encodeStdout = (content: string) =>
  new Uint8Array(Buffer.concat(encodeEntries('stdout', time, toBytes(content))));

t.test('log entries have the format of CRI: time, stream, partial or full, text', (t) => {
  t.equal(time, '2026-01-02T03:04:05.678000000Z');
  t.equal(
    toText(encodeStdout('one\n\ntwo')),
    `${time} stdout F one\n${time} stdout F \n${time} stdout P two\n`,
  );
  const stderrLog = Buffer.concat(encodeEntries('stderr', time, toBytes('x\n')));
  t.equal(toText(stderrLog), `${time} stderr F x\n`);
  t.match(parseEntries(stderrLog).entries, [{ time, stream: 'stderr', endsLine: true }]);
  t.end();
});

t.test('output is decoded to the same bytes, however it is split', (t) => {
  const output = `a\n\n${'long'.repeat(contentBytesMax)}\r\n${'x'.repeat(contentBytesMax)}\nend without end`;
  for (const chunkSize of [1, 7, 1_000, output.length]) {
    let log = '';
    for (let offset = 0; offset < output.length; offset += chunkSize)
      log += toText(encodeStdout(output.slice(offset, offset + chunkSize)));
    const { entries, bytes: parsedBytes } = parseEntries(toBytes(log));
    t.equal(parsedBytes, log.length);
    t.equal(entries.map(({ content }) => toText(content)).join(''), output);
  }
  const truncatedLog = encodeStdout('one\ntwo\n').subarray(0, -1);
  t.equal(parseEntries(truncatedLog).entries.length, 1, 'an entry that is being written is left for later');
  t.end();
});

t.test("containerd's shorter or non-UTC timestamps are normalized", (t) => {
  const timeCases = [
    ['2026-01-02T03:04:05.678Z', '2026-01-02T03:04:05.678000000Z'],
    ['2026-01-02T03:04:05Z', '2026-01-02T03:04:05.000000000Z'],
    ['2026-01-02T05:04:05.123456789+02:00', '2026-01-02T03:04:05.123456789Z'],
    ['2026-01-01T21:34:05.5-05:30', '2026-01-02T03:04:05.500000000Z'],
  ];
  const log = toBytes(timeCases.map(([rawTime]) => `${rawTime} stderr F said\n`).join(''));
  const { entries } = parseEntries(log);
  t.strictSame(
    entries.map((entry) => [entry.time, entry.stream, toText(entry.content)]),
    timeCases.map(([, time]) => [time, 'stderr', 'said\n']),
  );
  t.equal(parseEntries(log.subarray(findTailOffset(log, 1, true).offset)).entries.length, 1);
  t.end();
});

t.test('tail counts lines, not log entries', (t) => {
  const log = Buffer.concat([encodeStdout('a\nb'), encodeStdout('b\nc'), encodeStdout('c')]);
  // Returns the text of the last `count` lines, and how many lines remain to be found in the previous file.
  const readTail = (count: number, isNewestFile = true) => {
    const { offset, remainingLines } = findTailOffset(log, count, isNewestFile);
    const contents = parseEntries(log.subarray(offset)).entries.map(({ content }) => toText(content));
    return [contents.join(''), remainingLines];
  };
  t.strictSame(
    [0, 1, 2, 3, 5].map((count) => readTail(count)),
    [
      ['', undefined],
      ['cc', undefined],
      ['bb\ncc', undefined],
      ['a\nbb\ncc', 0],
      ['a\nbb\ncc', 2],
    ],
  );
  t.strictSame(readTail(1, false), ['bb\ncc', undefined], 'the last line continues in the next file');
  t.end();
});
