// Generates random sed commands, with which shell-subset.test.ts compares the simulated sed with GNU sed. A
// choice is repeated to make it more likely.

import type { Chooser } from './chooser.js';
import { shellQuote } from './run-script.js';
import { type RegexDialect, randomInputName, randomRegex } from './text-grammar.js';

function randomProgram(choose: Chooser, dialect: RegexDialect): string {
  const lineAddress = () => String(choose.integer(1, 5));
  const regexAddress = () =>
    `/${choose.oneOf(() => randomRegex(choose, dialect), 'a', 'b', '1')}/${choose.oneOf('', '', '', 'I')}`;
  const address = () => choose.oneOf(lineAddress, lineAddress, '$', regexAddress, regexAddress);
  const range = () =>
    choose.oneOf(
      () => `${address()},${address()}`,
      () => `${address()},+${choose.integer(0, 2)}`,
      () => `0,${regexAddress()}`,
    );
  const substitution = () => {
    const usesGroups = choose.integer(0, 1) === 0;
    const pattern = randomRegex(choose, dialect, { repeatsGroups: !usesGroups });
    const reference = usesGroups && pattern.includes('(') ? '\\1' : '&';
    const replacement = choose.repeat(0, 3, () =>
      choose.oneOf('X', '<&>', `[${reference}]`, '\\n', '\\t', '\\&', '\\\\', ' '),
    );
    const delimiter = choose.oneWordOf('/ / # @');
    return ['s', pattern, replacement, choose.oneOf('', '', 'g', 'g', '2', '2g', 'p', 'gp', 'I')].join(
      delimiter,
    );
  };
  const textCommand = () =>
    `${choose.oneWordOf('a i c')}${choose.oneOf(' ', '\\\n', '\\  ')}${choose.oneOf('new', 'a; b}', 'x\\ty', 'x\\\ny')}\n`;
  const command = (depth: number): string => {
    const selector = choose.oneOf('', () => choose.oneOf(address, range) + choose.oneOf('', '', '', '!'));
    const block = () => (depth > 1 ? 'p;' : `{${choose.repeat(1, 3, () => command(depth + 1))}};`);
    const simpleCommand = () =>
      choose.oneOf(substitution, substitution, () => choose.oneWordOf('p p d = n N')) +
      choose.oneOf(';', '\n', ' ; ');
    return choose.integer(0, 15) === 0
      ? `${address()}q;`
      : selector +
          choose.oneOf(simpleCommand, simpleCommand, simpleCommand, simpleCommand, textCommand, block);
  };
  return choose.repeat(1, 3, () => command(0));
}

function buildSedCommand(choose: Chooser, transformScript: (script: string) => string): string {
  const isExtended = choose.integer(0, 1) === 0;
  const script = transformScript(randomProgram(choose, isExtended ? 'extended' : 'basic'));
  const command = `sed ${choose.maybe('-n ')}${isExtended ? '-E ' : ''}-e ${shellQuote(script)}`;
  if (choose.integer(0, 9) === 0) return `cat ${randomInputName(choose)} > out; ${command} -i out && cat out`;
  return `${command} ${choose.oneOf('< ', '', '', `${randomInputName(choose)} `)}${randomInputName(choose)}`;
}

export const randomSedScript = (choose: Chooser): string => buildSedCommand(choose, (script) => script);

/**
 * Returns a script with random edits. The inserted tokens exclude the commands `b`, `t`, `T` and `D`, with
 * which a script could loop forever.
 */
export function mutatedSedScript(choose: Chooser): string {
  const tokens = String.raw`\ \1 \U \b \< \> \d \( \) \{ ( ) { } [ ] * + ? | ^ $ ~ , ! ; / // # 0 g G h x y M`;
  return buildSedCommand(choose, (script) => choose.mutate(script.replaceAll('\\t', ''), tokens));
}
