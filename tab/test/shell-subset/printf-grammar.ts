// Generates random printf commands, with which shell-subset.test.ts compares the simulated printf with a real
// shell's.

import type { Chooser } from './chooser.js';
import { shellQuote } from './run-script.js';
import { randomConversion, randomDecimal } from './text-grammar.js';

/**
 * Returns a format string, followed by enough arguments to apply the format up to twice. The last arguments
 * may be missing.
 */
function formatAndArguments(choose: Chooser, conversionLetters: string): string[] {
  const conversions = Array.from({ length: choose.integer(1, 3) }, () =>
    randomConversion(choose, conversionLetters),
  );
  const randomArgument = (specifier: string): string => {
    if (/[sbc]$/.test(specifier))
      return choose.oneOf('a', 'abc def', '-n', 'a\\tb', '\\0101\\101', '100%', '\\\\');
    if (/[feEgG]$/.test(specifier)) return choose.maybe('-') + randomDecimal(choose);
    return choose.oneOf(
      () => String(choose.integer(-300, 70_000)),
      '0',
      '-42',
      '010',
      '0x1F',
      '+7',
      '',
      '9007199254740993',
    );
  };
  const values = [...conversions, ...conversions].map(randomArgument);
  const randomText = () => choose.oneOf('', '|', ' ', '%%', '\\n', '\\t', '\\\\', '\\045', 'x');
  return [
    `[${conversions.map((specifier) => specifier + randomText()).join('')}]`,
    ...values.slice(0, choose.integer(0, values.length)),
  ];
}

/**
 * Floating-point conversions are compared with dash, because bash uses the CPU's long double. Conversion
 * letters are repeated to make them more likely.
 */
export function randomPrintfScript(choose: Chooser): string {
  return `printf ${formatAndArguments(choose, 'sbcdiuoxXfffeEggG').map(shellQuote).join(' ')}`;
}

export function mutatedPrintfScript(choose: Chooser): string {
  const words = formatAndArguments(choose, 'sbcdiuoxX');
  const mutatedIndex = choose.integer(0, words.length - 1);
  const tokens = String.raw`% # * ' " . - 0 l h q \ \c \x4 \u41 \e \9 $ 1.5 z`;
  return `printf ${words.map((word, index) => shellQuote(index === mutatedIndex ? choose.mutate(word, tokens) : word)).join(' ')}`;
}
