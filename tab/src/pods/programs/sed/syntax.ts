// The syntax tree of a sed script. parse.ts builds it and editor.ts executes it.

import type { Regex } from '../../system/regex.js';

export interface Pattern {
  readonly regex: Regex;
  readonly groupCount: number;
  /** Whether the pattern repeats a group. References to groups are then unsupported. */
  readonly hasAmbiguousGroups: boolean;
}

export type Address =
  | { readonly kind: 'line'; readonly number: number }
  | { readonly kind: 'lastLine' }
  /** Without a pattern (`//`), the most recently used pattern applies. */
  | { readonly kind: 'match'; readonly pattern: Pattern | undefined };

/** `+N` ends a range N lines after its start. */
export type EndAddress = Address | { readonly kind: 'offset'; readonly count: number };

export interface Substitution {
  readonly kind: 's';
  readonly pattern: Pattern | undefined;
  /** Literal strings, and numbers that refer to capture groups. Group 0 is the whole match. */
  readonly replacement: readonly (string | number)[];
  /** The first match to replace, counting from 1. */
  readonly occurrence: number;
  readonly isGlobal: boolean;
  /** The `p` flag. */
  readonly printsResult: boolean;
}

export type Action =
  | Substitution
  | { readonly kind: 'd' | 'p' | 'q' | 'n' | 'N' | '=' }
  | { readonly kind: 'a' | 'i' | 'c'; readonly text: string }
  | { readonly kind: 'block'; readonly commands: readonly Command[] };

export interface Command {
  readonly startAddress: Address | undefined;
  readonly endAddress: EndAddress | undefined;
  readonly isNegated: boolean;
  readonly action: Action;
}
