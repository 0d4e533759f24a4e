import t from 'tap';
import { columns, renderLine, styled, type Terminal } from '../src/index.js';

const terminal: Terminal = { print: () => {}, write: () => {}, progress: () => {}, colour: true };
const clearScreenAndSetTitle = '\u001b[2J\u001b]0;title\u0007';

t.test('control characters in names and messages are escaped, but styles produce colours', async (t) => {
  t.equal(
    renderLine(`a${clearScreenAndSetTitle}b\r\u009b31m\u007f`),
    'a^[[2J^[]0;title\\u0007b\\r\\u009b31m\\u007f',
  );
  t.equal(renderLine('one\n\ttwo ü 漢'), 'one\n\ttwo ü 漢');
  t.equal(
    renderLine(`x ${styled(terminal, 'red', `${clearScreenAndSetTitle}!`)} y`),
    'x \u001b[31m^[[2J^[]0;title\\u0007!\u001b[0m y',
  );
  t.equal(styled({ ...terminal, colour: false }, 'red', 'plain'), 'plain');
});

t.test('columns are as wide as their content', async (t) => {
  t.strictSame(
    columns([
      ['\u001b[31m', 'x'],
      ['ab', 'y'],
    ]),
    ['^[[31m   x', 'ab       y'],
  );
});
