// Generates random sed commands, with which shell-subset.test.ts compares the simulated sed with GNU sed.

import type { Chooser } from './chooser.js';
import { quote } from './run-script.js';
import { inputName, type RegexDialect, regex } from './text-grammar.js';

function program(choose: Chooser, dialect: RegexDialect): string {
  const lineAddress = () => String(choose.integer(1, 5));
  const match = () =>
    `/${choose.one(() => regex(choose, dialect), 'a', 'b', '1')}/${choose.one('', '', '', 'I')}`;
  const address = () => choose.one(lineAddress, lineAddress, '$', match, match);
  const range = () =>
    choose.one(
      () => `${address()},${address()}`,
      () => `${address()},+${choose.integer(0, 2)}`,
      () => `0,${match()}`,
    );
  const substitution = () => {
    const usesGroups = choose.integer(0, 1) === 0;
    const pattern = regex(choose, dialect, { repeatsGroups: !usesGroups });
    const reference = usesGroups && pattern.includes('(') ? '\\1' : '&';
    const replacement = choose.many(0, 3, () =>
      choose.one('X', '<&>', `[${reference}]`, '\\n', '\\t', '\\&', '\\\\', ' '),
    );
    const delimiter = choose.word('/ / # @');
    return ['s', pattern, replacement, choose.one('', '', 'g', 'g', '2', '2g', 'p', 'gp', 'I')].join(
      delimiter,
    );
  };
  const textCommand = () =>
    `${choose.word('a i c')}${choose.one(' ', '\\\n', '\\  ')}${choose.one('new', 'a; b}', 'x\\ty', 'x\\\ny')}\n`;
  const command = (depth: number): string => {
    const selector = choose.one('', () => choose.one(address, range) + choose.one('', '', '', '!'));
    const block = () => (depth > 1 ? 'p;' : `{${choose.many(1, 3, () => command(depth + 1))}};`);
    const simple = () =>
      choose.one(substitution, substitution, () => choose.word('p p d = n N')) + choose.one(';', '\n', ' ; ');
    return choose.integer(0, 15) === 0
      ? `${address()}q;`
      : selector + choose.one(simple, simple, simple, simple, textCommand, block);
  };
  return choose.many(1, 3, () => command(0));
}

function invocation(choose: Chooser, transformScript: (script: string) => string): string {
  const isExtended = choose.integer(0, 1) === 0;
  const script = transformScript(program(choose, isExtended ? 'extended' : 'basic'));
  const command = `sed ${choose.maybe('-n ')}${isExtended ? '-E ' : ''}-e ${quote(script)}`;
  if (choose.integer(0, 9) === 0) return `cat ${inputName(choose)} > out; ${command} -i out && cat out`;
  return `${command} ${choose.one('< ', '', '', `${inputName(choose)} `)}${inputName(choose)}`;
}

export const sedScript = (choose: Chooser): string => invocation(choose, (script) => script);

/**
 * Returns a script with random edits. The inserted tokens exclude the commands `b`, `t`, `T` and `D`, with
 * which a script could loop forever.
 */
export function mutatedSedScript(choose: Chooser): string {
  const tokens = String.raw`\ \1 \U \b \< \> \d \( \) \{ ( ) { } [ ] * + ? | ^ $ ~ , ! ; / // # 0 g G h x y M`;
  return invocation(choose, (script) => choose.mutate(script.replaceAll('\\t', ''), tokens));
}
