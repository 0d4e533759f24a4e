// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the messages quote shell syntax
import { enforceLengthLimit, ProgramError, UnsupportedError } from '../system/errors.js';
import { compileRe2, replaceMatches } from '../system/regex.js';
import { wildcardToRegex } from '../system/wildcards.js';
import { evaluateArithmetic } from './arithmetic.js';
import { checkArgumentCount, expandBraces } from './braces.js';
import { defaultSeparators, joinPieces, type Piece, piecesToPattern, splitFields } from './fields.js';
import type { Command, Modifier, Word, WordPart } from './syntax.js';
import { expandTilde } from './tilde.js';

/**
 * The state and operations that the simulated shell needs to expand words. A parsed word consists of parts.
 * Expansion turns them into pieces (text marked as quoted or not), which are then split into fields
 * (arguments).
 */
export interface ExpansionContext {
  /** `$1`, `$2`, ... */
  readonly args: readonly string[];
  /** Whether an unset variable is an error (`set -u`). */
  readonly failsOnUnset: boolean;
  /** Returns undefined if the variable is not set. */
  readonly get: (name: string) => string | undefined;
  readonly set: (name: string, value: string) => void;
  readonly matchPaths: (pattern: string) => string[];
  /** Runs `$(...)`, and returns its output. */
  readonly captureOutput: (command: Command) => Promise<string>;
  /** Runs `<(...)`, and returns the path of a temporary file with its output. */
  readonly captureToFile: (command: Command) => Promise<string>;
}

type VariablePart = Extract<WordPart, { kind: 'variable' }>;
type ModifierOf<Kind> = Extract<Modifier, { kind: Kind }>;

/** Expands a word without splitting it, such as a here-document or the word of `case`. */
export async function expandText(word: Word, shell: ExpansionContext): Promise<string> {
  return joinPieces(await expandPieces(word, shell));
}

/** Expands `NAME=VALUE`. */
export function expandAssignment(word: Word, shell: ExpansionContext): Promise<string> {
  return expandText(expandTilde(word, homeFolder(shell), { inValue: true }), shell);
}

export async function expandPattern(word: Word, shell: ExpansionContext): Promise<string> {
  return piecesToPattern(await expandPieces(word, shell));
}

export async function expandArithmetic(word: Word, shell: ExpansionContext): Promise<bigint> {
  return evaluateArithmetic(await expandText(word, shell), {
    get: (name) => readVariableValue(name, shell),
    set: shell.set,
  });
}

/** Expands braces and variables, splits the results of unquoted expansions, and resolves wildcards. */
export async function expandFields(words: readonly Word[], shell: ExpansionContext): Promise<string[]> {
  const fields: string[] = [];
  // The text is accumulated only to enforce the size limit.
  let totalText = '';
  for (const originalWord of words) {
    const variants = expandBraces(originalWord);
    for (const variant of variants) {
      const word = expandTilde(variant, homeFolder(shell), { inValue: variant === originalWord });
      const pieces = await expandPieces(word, shell);
      totalText = enforceLengthLimit(totalText + joinPieces(pieces));
      const separators = shell.get('IFS') ?? defaultSeparators;
      refuseSplitBeforeDollar(pieces, separators);
      for (const field of splitFields(pieces, separators)) {
        const paths = shell.matchPaths(piecesToPattern(field.pieces));
        fields.push(...(paths.length > 0 ? paths : [joinPieces(field.pieces)]));
        checkArgumentCount(fields.length);
      }
    }
  }
  return fields;
}

/**
 * Rejects words such as `$a$` if they would be split, because bash and POSIX shells disagree about the
 * result.
 */
function refuseSplitBeforeDollar(pieces: readonly Piece[], separators: string): void {
  let isSplit = false;
  for (const { kind, text } of pieces) {
    isSplit ||= kind === 'expanded' && [...separators].some((separator) => text.includes(separator));
    if (isSplit && kind === 'literal' && text.includes('$')) {
      throw new UnsupportedError('word splitting before a literal $; quote the word');
    }
  }
}

export async function expandPieces(word: Word, shell: ExpansionContext): Promise<Piece[]> {
  const pieces: Piece[] = [];
  let text = '';
  for (const part of expandTilde(word, homeFolder(shell))) {
    const newPieces = await expandPart(part, shell);
    text = enforceLengthLimit(text + joinPieces(newPieces));
    pieces.push(...newPieces);
  }
  return pieces;
}

const homeFolder = (shell: ExpansionContext): string => shell.get('HOME') ?? '/';

async function expandPart(part: WordPart, shell: ExpansionContext): Promise<Piece[]> {
  switch (part.kind) {
    case 'text':
      return [{ kind: part.isQuoted ? 'quoted' : 'literal', text: part.text }];
    case 'variable':
      return part.name === '@' || part.name === '*'
        ? expandArguments(part, shell)
        : expandVariable(part, shell);
    case 'outputFile':
      return toPieces(part, await shell.captureToFile(part.command));
    case 'output':
      return toPieces(
        part,
        (await shell.captureOutput(part.command)).replaceAll('\0', '').replace(/(?<!\n)\n+$/, ''),
      );
    case 'arithmetic':
      return toPieces(part, String(await expandArithmetic(part.expression, shell)));
  }
}

function toPieces({ isQuoted }: WordPart, text: string): Piece[] {
  return text === '' ? [] : [{ kind: isQuoted ? 'quoted' : 'expanded', text }];
}

function expandArguments(part: VariablePart, shell: ExpansionContext): Piece[] {
  const separators = shell.get('IFS') ?? defaultSeparators;
  if (part.isQuoted && part.name === '*') return toPieces(part, shell.args.join(separators.charAt(0)));
  if (!part.isQuoted && separators !== defaultSeparators) {
    throw new UnsupportedError(`an unquoted $${part.name} after changing IFS`);
  }
  const boundary: Piece = { kind: 'boundary', text: ' ' };
  const kind = part.isQuoted ? 'quoted' : 'expanded';
  return shell.args.flatMap((text): Piece[] => [boundary, { kind, text }]).slice(1);
}

function readVariableValue(name: string, shell: ExpansionContext): string {
  const value = shell.get(name);
  if (value === undefined && shell.failsOnUnset) throw new ProgramError(`${name}: unbound variable`);
  return value ?? '';
}

async function expandVariable(part: VariablePart, shell: ExpansionContext): Promise<Piece[]> {
  const { name, modifier } = part;
  if (modifier?.kind === 'fallback') return expandFallback(part, modifier, shell);
  const value = readVariableValue(name, shell);
  if (modifier === undefined) return toPieces(part, value);
  if (modifier.kind === 'length') return toPieces(part, String([...value].length));
  if (shell.get(name) === undefined) return [];
  switch (modifier.kind) {
    case 'trim':
      return value === '' ? [] : toPieces(part, await trimPattern(value, modifier, shell));
    case 'replace':
      return toPieces(part, await replacePattern(value, modifier, shell));
    case 'substring':
      return toPieces(part, await extractSubstring(value, modifier, shell));
  }
}

async function expandFallback(
  part: VariablePart,
  { operator, word }: ModifierOf<'fallback'>,
  shell: ExpansionContext,
): Promise<Piece[]> {
  const { name } = part;
  const value = shell.get(name);
  const isPresent = value !== undefined && (value !== '' || !operator.startsWith(':'));
  // `+` uses its word if the variable is present. The other operators use their word if it is absent.
  if (isPresent !== operator.endsWith('+')) return toPieces(part, value ?? '');
  if (word.some((inner) => inner.kind === 'variable' && /[@*]/.test(inner.name))) {
    throw new UnsupportedError('$@ and $* inside ${NAME:-...}');
  }
  const pieces = await expandPieces(word, shell);
  const text = joinPieces(pieces);
  if (operator.endsWith('?')) throw new ProgramError(`${name}: ${text || 'parameter not set'}`);
  if (!operator.endsWith('=')) {
    return pieces.map((piece) => (piece.kind === 'literal' ? { ...piece, kind: 'expanded' } : piece));
  }
  if (/^\d/.test(name)) throw new ProgramError(`$${name}: cannot assign in this way`);
  shell.set(name, text);
  return toPieces(part, text);
}

async function trimPattern(
  value: string,
  { operator, pattern }: ModifierOf<'trim'>,
  shell: ExpansionContext,
) {
  const source = wildcardToRegex(await expandPattern(pattern, shell), operator === '#' ? '.*?' : '.*');
  const remainderGroup = operator === '%%' ? '(.*?)' : '(.*)';
  const regexSource = operator.startsWith('#') ? source + remainderGroup : remainderGroup + source;
  return compileRe2(`(?s)^${regexSource}$`).replace(value, ([, rest = '']) => rest);
}

async function replacePattern(
  value: string,
  modifier: ModifierOf<'replace'>,
  shell: ExpansionContext,
): Promise<string> {
  const pattern = await expandPattern(modifier.pattern, shell);
  if (!modifier.isGlobal && /^[#%]/.test(pattern)) {
    throw new UnsupportedError('anchored replacement, ${NAME/#...} and ${NAME/%...}');
  }
  const pieces = await expandPieces(modifier.replacement, shell);
  // bash 5.2 inserts the match for `&`, and earlier versions do not.
  if (pieces.some(({ kind, text }) => kind !== 'quoted' && /[&\\]/.test(text))) {
    throw new UnsupportedError('an unquoted & or \\ in the replacement of ${NAME/.../...}');
  }
  if (pattern === '') return value;
  const replacement = joinPieces(pieces);
  return replaceMatches(compileRe2(`(?s)${wildcardToRegex(pattern)}`), value, ([match = ''], index) =>
    index === 0 || modifier.isGlobal ? replacement : match,
  );
}

async function extractSubstring(value: string, modifier: ModifierOf<'substring'>, shell: ExpansionContext) {
  const characters = [...value];
  const offset = Number(await expandArithmetic(modifier.offset, shell));
  const start = offset < 0 ? characters.length + offset : offset;
  if (start < 0 || start > characters.length) return '';
  if (modifier.length === undefined) return characters.slice(start).join('');
  const length = Number(await expandArithmetic(modifier.length, shell));
  const end = length < 0 ? characters.length + length : start + length;
  if (end < start) throw new ProgramError(`${length}: substring expression < 0`);
  return characters.slice(start, end).join('');
}
