// Tests the built-in kubectl's argument parser, and the text layout of tables and `kubectl describe`.

import { columns, renderLine } from '@kubelab/terminal';
import t from 'tap';
import { Arguments } from '../src/arguments.js';
import { describeSecret } from '../src/describe/config.js';
import { eventLines, fieldLines } from '../src/describe/generic.js';
import { alignColumns, labelLines } from '../src/describe/layout.js';

const flags = [
  '-o, --output=FORMAT',
  '-i, --stdin',
  '-t, --tty',
  '--wait',
  '--env=PAIR',
  '--timeout=TIME',
  '--port=N',
];
const parse = (line: string) => new Arguments(line.split(' '), flags, 'advice');

t.test("kubectl's spellings of arguments are accepted", async (t) => {
  for (const spelling of ['-o yaml', '-oyaml', '-o=yaml', '--output yaml', '--output=yaml', '-itoyaml']) {
    const args = parse(`pods ${spelling} web`);
    t.strictSame([args.text('output'), args.positionals], ['yaml', ['pods', 'web']], spelling);
  }
  const args = parse('-it - --wait=false --env A=1 --env=B=2 --timeout 1m30s -- sh -c --wait');
  t.strictSame([args.isEnabled('stdin'), args.isEnabled('tty'), args.isEnabled('wait')], [true, true, false]);
  t.strictSame(args.allValues('env'), ['A=1', 'B=2']);
  t.equal(args.durationMs('timeout'), 90_000);
  t.strictSame([args.positionals, args.command], [['-'], ['sh', '-c', '--wait']]);
});

t.test('for invalid arguments, the error says what is valid', async (t) => {
  t.throws(() => parse('pods --bogus=1'), { message: 'unknown flag: --bogus\nadvice' });
  t.throws(() => parse('-iz'), /unknown shorthand flag: 'z'/);
  t.throws(() => parse('-o'), /flag needs an argument: 'o' in -o/);
  t.throws(() => parse('--port=1.5').integer('port'), /"1.5" for "--port" flag: expected a whole number/);
  t.throws(() => parse('--timeout=5').durationMs('timeout'), /expected a duration such as 30s/);
  t.throws(() => parse('--wait=no').isEnabled('wait'), /expected true or false/);
});

t.test('describe shows only the sizes of the values of a Secret', async (t) => {
  const metadata = {
    name: 'pass',
    annotations: { 'kubectl.kubernetes.io/last-applied-configuration': 'c2VjcmV0' },
  };
  const text = alignColumns(
    describeSecret({ apiVersion: 'v1', kind: 'Secret', metadata, data: { key: 'c2VjcmV0' } }),
  ).join('\n');
  t.match(text, 'key:  6 bytes');
  t.notMatch(text, 'c2VjcmV0');
});

t.test('describe turns the names of fields into titles, but not other keys', async (t) => {
  t.strictSame(alignColumns(fieldLines({ baseUrl: 'a', 'a.b/c': 1, ports: [{ podIP: 'b' }] })), [
    'a.b/c:     1',
    'Base URL:  a',
    'Ports:',
    '  Pod IP:  b',
  ]);
});

t.test('columns are as wide as their widest cell', async (t) => {
  t.strictSame(
    columns([
      ['NAME', 'AGE'],
      ['longer', '1s'],
    ]),
    ['NAME     AGE', 'longer   1s'],
  );
});

t.test('control characters in objects and events are displayed escaped', async (t) => {
  const escapeSequences = '\u001b[2J\u001b]0;title\u0007';
  const event = { type: 'Normal', reason: 'Odd', message: escapeSequences };
  const lines = alignColumns([
    labelLines({ name: 'a', annotations: { note: 'a\u001bb' } }),
    eventLines([event], 0),
  ]);
  const displayedText = renderLine(lines.join('\n'));
  for (const text of ['note: a^[b', '^[[2J^[]0;title\\u0007']) t.match(displayedText, text);
  t.notMatch(displayedText, '\u001b');
});
