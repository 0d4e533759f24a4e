/** The syntax tree of the subset of bash that docs/reference/browser-shell.md describes. */
export type Command =
  | SimpleCommand
  | { readonly kind: 'redirected'; readonly command: Command; readonly redirects: readonly Redirect[] }
  | { readonly kind: 'list' | 'pipeline'; readonly commands: readonly Command[] }
  | { readonly kind: 'chain'; readonly first: Command; readonly rest: readonly ChainLink[] }
  | { readonly kind: 'not' | 'subshell'; readonly command: Command }
  | { readonly kind: 'background'; readonly command: Command; readonly text: string }
  | { readonly kind: 'function'; readonly name: string; readonly body: Command }
  | { readonly kind: 'case'; readonly word: Word; readonly branches: readonly CaseBranch[] }
  /** `[[ ... ]]` */
  | { readonly kind: 'test'; readonly condition: Condition }
  /** `((...))` */
  | { readonly kind: 'calculation'; readonly expression: Word }
  | { readonly kind: 'if'; readonly condition: Command; readonly body: Command; readonly elseBody: Command }
  | { readonly kind: 'while' | 'until'; readonly condition: Command; readonly body: Command }
  | { readonly kind: 'for'; readonly name: string; readonly words: readonly Word[]; readonly body: Command }
  | CountingLoop;

export interface SimpleCommand {
  readonly kind: 'simple';
  readonly words: readonly Word[];
  readonly redirects: readonly Redirect[];
}

/** `for ((start; condition; step))` */
export interface CountingLoop {
  readonly kind: 'countingLoop';
  readonly start: Word;
  readonly condition: Word;
  readonly step: Word;
  readonly body: Command;
}

export type Condition =
  | { readonly kind: '&&' | '||'; readonly operands: readonly Condition[] }
  | { readonly kind: 'not'; readonly operand: Condition }
  | { readonly kind: 'unary'; readonly operator: string; readonly word: Word }
  | { readonly kind: 'binary'; readonly operator: string; readonly left: Word; readonly right: Word };

export interface CaseBranch {
  readonly patterns: readonly Word[];
  readonly body: Command;
}

export interface ChainLink {
  /** `&&` or `||` */
  readonly operator: string;
  readonly command: Command;
}

export interface Redirect {
  /** Such as `>`, `2>>`, `&>`, `2>&`, `<` and `<<`. */
  readonly operator: string;
  /** A file, a descriptor, or the text of a here-document. */
  target: Word;
}

/** A shell word before expansion. For example, `a$b` has a text part and a variable part. */
export type Word = readonly WordPart[];

export type WordPart = { readonly isQuoted: boolean } & (
  | { readonly kind: 'text'; readonly text: string }
  | {
      readonly kind: 'variable';
      readonly name: string;
      readonly hasBraces: boolean;
      readonly modifier?: Modifier;
    }
  /** `$(...)` and `<(...)` */
  | { readonly kind: 'output' | 'outputFile'; readonly command: Command }
  | { readonly kind: 'arithmetic'; readonly expression: Word }
);

/** The operation that `${...}` applies to the value of its variable. */
export type Modifier =
  | { readonly kind: 'length' }
  /** The operator is `-`, `+`, `=` or `?`, with or without a leading colon. */
  | { readonly kind: 'fallback'; readonly operator: string; readonly word: Word }
  /** The operator is `#`, `##`, `%` or `%%`. */
  | { readonly kind: 'trim'; readonly operator: string; readonly pattern: Word }
  | {
      readonly kind: 'replace';
      readonly isGlobal: boolean;
      readonly pattern: Word;
      readonly replacement: Word;
    }
  | { readonly kind: 'substring'; readonly offset: Word; readonly length: Word | undefined };

export const quotedText = (text: string): WordPart => ({ kind: 'text', text, isQuoted: true });
export const unquotedText = (text: string): WordPart => ({ kind: 'text', text, isQuoted: false });

/** Returns the text of a part that is neither quoted nor an expansion. */
export function plainText(part: WordPart | undefined): string | undefined {
  return part?.kind === 'text' && !part.isQuoted ? part.text : undefined;
}

export function isAssignment([first]: Word): boolean {
  return /^[A-Za-z_]\w*=/.test(plainText(first) ?? '');
}

/** Joins adjacent unquoted texts, so that a name or a `~/` is always within one part. */
export function joinTexts(parts: readonly WordPart[]): Word {
  const joinedParts: WordPart[] = [];
  for (const part of parts) {
    const previousText = plainText(joinedParts.at(-1));
    const text = plainText(part);
    if (previousText === undefined || text === undefined) joinedParts.push(part);
    else joinedParts[joinedParts.length - 1] = unquotedText(previousText + text);
  }
  return joinedParts;
}
