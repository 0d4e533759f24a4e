/** Globals of a Web Worker. The file `patterns-BUILD.js` defines `re2js`. */
declare const location: { readonly href: string };
declare function importScripts(url: string): void;
declare const self: {
  readonly re2js?: {
    readonly RE2JS: { compile(source: string, flags: number): CompiledPattern };
    readonly RE2JSSyntaxException: new () => Error;
  };
};

interface CompiledPattern {
  matcher(text: string): unknown;
  re2(): unknown;
}

/**
 * Matches patterns that use only basic syntax. If such a pattern is valid in JavaScript, it is also valid in
 * RE2.
 */
const simplePattern = /^(?:[\w^$.|+*?)-]|\((?!\?)|\\\.|\[[\w+-]+\]){1,100}$/;

export class RE2JSSyntaxException extends Error {}

/**
 * Replaces re2js in the browser bundle with a lazy loader, which saves about 5% of the initial download. The
 * library is loaded only to match text or to validate a complex pattern, and cluster startup needs neither.
 */
export const RE2JS = {
  /** The value of this flag in re2js. */
  LONGEST_MATCH: 16,
  compile(source: string, flags = 0): CompiledPattern {
    let compiledPattern = isPlainlyValid(source) ? undefined : loadAndCompile(source, flags);
    const getCompiled = () => {
      compiledPattern ??= loadAndCompile(source, flags);
      return compiledPattern;
    };
    return { matcher: (text) => getCompiled().matcher(text), re2: () => getCompiled().re2() };
  },
};

export function isPlainlyValid(source: string): boolean {
  if (!simplePattern.test(source)) return false;
  try {
    // `unicode` is always true here. The constructor throws if the pattern is invalid.
    return new RegExp(source, 'u').unicode;
  } catch (error) {
    if (error instanceof SyntaxError) return false;
    throw error;
  }
}

function loadAndCompile(source: string, flags: number): CompiledPattern {
  // The import is synchronous, so no virtual time passes.
  if (self.re2js === undefined) importScripts(location.href.replace(/worker(-\w+)\.js$/, 'patterns$1.js'));
  const { re2js } = self;
  if (re2js === undefined) throw new Error('the site is missing the regular expression library');
  try {
    return re2js.RE2JS.compile(source, flags);
  } catch (error) {
    throw error instanceof re2js.RE2JSSyntaxException ? new RE2JSSyntaxException(error.message) : error;
  }
}
