import { RE2JS, RE2JSSyntaxException } from 're2js';

/** A regular expression in the syntax of Go (RE2). Matching takes linear time. */
export interface Pattern {
  /** Whether the text contains a match. `^` and `$` restrict its position. */
  test(text: string): boolean;
  /** Returns matches from left to right, without overlaps. A negative `max` returns all of them. */
  findAll(text: string, max: number): string[];
  /** Replaces each match. `groups[0]` is the whole match, and `index` numbers the matches from 0. */
  replace(text: string, replacement: (groups: readonly string[], index: number) => string): string;
}

/**
 * Limits on the number of RE2 instructions: for one pattern, and for the whole cache, which evicts its oldest
 * patterns. An instruction takes about 7 µs to compile and 160 bytes. `^[a-z]{1,253}$` has 500 instructions.
 */
const programSizeMax = 50_000;
const cachedInstructionsMax = 400_000;
const cache = new Map<string, { readonly pattern: Pattern; readonly size: number }>();
let cachedInstructions = 0;

/**
 * Throws SyntaxError if the pattern is invalid or too expensive. With `prefersLongest`, `a|ab` matches all of
 * `ab`, as in POSIX.
 */
export function compilePattern(source: string, { prefersLongest = false } = {}): Pattern {
  // The prefix separates longest-match (L) from first-match (F) patterns in the cache.
  const key = (prefersLongest ? 'L' : 'F') + source;
  const cacheEntry = cache.get(key);
  if (cacheEntry !== undefined) return cacheEntry.pattern;
  const size = estimateProgramSize(source);
  if (size > programSizeMax)
    throw new SyntaxError(
      `expression too large: repetitions make about ${size} instructions of it; ${programSizeMax} are allowed`,
    );
  const re2 = compileRe2(source, prefersLongest ? RE2JS.LONGEST_MATCH : 0);
  const compiledPattern: Pattern = {
    test: (text) => re2.matcher(text).find(),
    findAll: (text, max) => {
      const matcher = re2.matcher(text);
      const matches: string[] = [];
      while ((max < 0 || matches.length < max) && matcher.find()) matches.push(matcher.group() ?? '');
      return matches;
    },
    replace: (text, replacement) => {
      const matcher = re2.matcher(text);
      let [result, previousEnd, index] = ['', 0, 0];
      while (matcher.find()) {
        // As in Go, an empty match directly after the previous match is skipped.
        if (index > 0 && matcher.end() === previousEnd) continue;
        const groups = Array.from({ length: matcher.groupCount() + 1 }, (_, at) => matcher.group(at) ?? '');
        result += text.slice(previousEnd, matcher.start()) + replacement(groups, index++);
        previousEnd = matcher.end();
      }
      return result + text.slice(previousEnd);
    },
  };
  cache.set(key, { pattern: compiledPattern, size });
  cachedInstructions += size;
  for (const [oldestKey, { size: freedSize }] of cache) {
    if (cachedInstructions <= cachedInstructionsMax) break;
    cache.delete(oldestKey);
    cachedInstructions -= freedSize;
  }
  return compiledPattern;
}

/** Splits a pattern into the tokens that `estimateProgramSize` counts. */
const tokenPattern = new RegExp(
  [
    /\{(\d{1,9})(,(\d{0,9}))?\}/, // a quantifier
    /\(\?[a-zA-Z-]+\)/, // flags
    /\((?:\?(?:P?<\w+>|[a-zA-Z-]*:))?/, // the beginning of a group
    /\[\^?\]?(?:\[:\^?\w+:\]|\\.|[^\]\\])*(?:\]|\\?$)/, // a class, or the rest of the text if it has no end
    /\\[pP]\{\^?\w+\}|\\x\{\w+\}|\\?./, // an escape, or one character
  ]
    .map(({ source }) => source)
    .join('|'),
  'gsu',
);

/**
 * Estimates the number of RE2's instructions. RE2 unrolls `{n,m}` repetitions, so nested repetitions multiply
 * the size.
 */
export function estimateProgramSize(source: string): number {
  if (source.length > programSizeMax) return source.length;
  // For each open group, `last` is the size of its last element, which a quantifier may multiply, and
  // `before` is the total size of the earlier elements.
  const groups = [{ before: 0, last: 0 }];
  let group = { before: 0, last: 0 };
  for (const [text, minCount, commaPart, maxCount] of source.matchAll(tokenPattern)) {
    if (minCount !== undefined) {
      const copies = Number(maxCount === undefined || maxCount === '' ? minCount : maxCount);
      group.last = group.last * Math.max(copies, 1) + (commaPart === undefined ? 0 : copies);
    } else if (text === '*' || text === '+' || text === '?') group.last += 1;
    else if (text.startsWith('(') && !text.endsWith(')')) {
      groups.push(group);
      group = { before: 0, last: 0 };
    } else if (text === ')' && groups.length > 1) {
      const groupSize = group.before + group.last + 2;
      group = groups.pop() ?? group;
      group.before += group.last;
      group.last = groupSize;
    } else {
      group.before += group.last;
      group.last = 1;
    }
  }
  return [...groups, group].reduce((sum, { before, last }) => sum + before + last, 0);
}

function compileRe2(source: string, flags: number): RE2JS {
  try {
    return RE2JS.compile(source, flags);
  } catch (error) {
    if (error instanceof RE2JSSyntaxException) throw new SyntaxError(error.message);
    throw error;
  }
}
