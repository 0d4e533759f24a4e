import { estimateProgramSize } from '@kubelab/api';
import { linePrefixBytes } from '@kubelab/history/container-logs';
import { newline } from '@kubelab/history/log-lines';
import { WireError } from '@kubelab/wire';
import { RE2JSSyntaxException } from 're2js';
import { Automaton } from './automaton.js';
import type { TimeSlicer } from './time-slicer.js';

/**
 * Searches a block of stored log lines from the line at offset `from`. Returns the byte offsets of the
 * matching lines, in order.
 */
export type Matcher = (body: Buffer, from: number, slicer: TimeSlicer) => number[] | Promise<number[]>;

/**
 * The maximum number of RE2 instructions in a compiled pattern. Compiling blocks the event loop, and takes
 * about 7 µs for each instruction.
 */
const programSizeMax = 5_000;
/** A pattern without operators: ordinary characters and escaped punctuation. */
const literalPattern = /^(?:[^\\.+*?()|[\]{}^$\n\p{Cs}\uFFFD]|\\[ -/:-@[-`{-~])*$/u;

export const matchAllLines: Matcher = (body, from) => {
  const lineStarts: number[] = [];
  for (let start = from; start < body.length; start = nextLineStart(body, start)) lineStarts.push(start);
  return lineStarts;
};

/** Throws WireError if `grep` is not a valid RE2 regular expression, or is too large. */
export function compileMatcher(grep: string): Matcher {
  if (grep === '') return matchAllLines;
  if (literalPattern.test(grep)) return createLiteralMatcher(Buffer.from(grep.replace(/\\(.)/g, '$1')));
  const size = estimateProgramSize(grep);
  if (size > programSizeMax)
    throw new WireError(
      'invalidArgument',
      `'grep': expression too large: it has about ${size} instructions; ${programSizeMax} are allowed`,
    );
  try {
    const automaton = new Automaton(grep);
    return (body, from, slicer) => automaton.search(body, from, slicer);
  } catch (error) {
    if (!(error instanceof RE2JSSyntaxException)) throw error;
    throw new WireError('invalidArgument', `'grep': ${error.message}`);
  }
}

function createLiteralMatcher(literal: Buffer): Matcher {
  return (body, from) => {
    const lineStarts: number[] = [];
    for (let matchOffset = body.indexOf(literal, from + linePrefixBytes); matchOffset >= 0; ) {
      let start = body.lastIndexOf(newline, matchOffset) + 1;
      // Ignore a match inside the line's timestamp prefix.
      if (matchOffset >= start + linePrefixBytes) {
        lineStarts.push(start);
        start = nextLineStart(body, matchOffset);
      }
      matchOffset = body.indexOf(literal, start + linePrefixBytes);
    }
    return lineStarts;
  };
}

function nextLineStart(body: Buffer, offset: number): number {
  return body.indexOf(newline, offset) + 1 || body.length;
}
