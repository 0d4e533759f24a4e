/** Parses Kubernetes' dialect of JSONPath (https://kubernetes.io/docs/reference/kubectl/jsonpath/). */
import { parseExactNumber } from './exact-json.js';

/** A template that cannot be parsed, or does not fit the value. The messages are those of Kubernetes. */
export class JsonPathError extends Error {
  override readonly name = 'JsonPathError';
}

/** One step of a path, such as `.name`, `[0]` or a filter. A `word` is a bare identifier such as `range`. */
export type Step =
  | { readonly is: 'field' | 'word'; readonly name: string }
  | { readonly is: 'children' | 'descendants' }
  | { readonly is: 'constant'; readonly value: unknown; readonly isFloat?: boolean }
  | { readonly is: 'index'; readonly at: number }
  | { readonly is: 'slice'; readonly from: number; readonly to: number | undefined; readonly stride: number }
  | { readonly is: 'union'; readonly paths: readonly Path[] }
  | { readonly is: 'filter'; readonly left: Path; readonly operator: string; readonly right: Path };

export type Path = readonly Step[];

type Rule = readonly [pattern: RegExp, steps: (capturedText: string, rules: readonly Rule[]) => Path];

export function fail(message: string): never {
  throw new JsonPathError(message);
}

const templateLengthMax = 65_536;
const namePattern = String.raw`(?:\\.?|[^ \t\r\n.,[\]$@{}\\])*`;
const letterPattern = String.raw`[\p{L}\p{Nd}_]`;
const quotedPattern = String.raw`"(?:[^"\n]|(?<=\\)")*(?<!\\)"|'(?:[^'\n]|(?<=\\)')*(?<!\\)'`;
const stickyRegex = (source: string) => new RegExp(source, 'uy');
const fieldStep = (text: string): Step =>
  text === '*' ? { is: 'children' } : { is: 'field', name: text.replaceAll('\\', '') };

/**
 * The parser applies the first rule whose pattern matches, and passes the first capture group to the rule's
 * function.
 */
const kubernetesRules: readonly Rule[] = [
  [/[ $@]/y, () => []],
  [stickyRegex(String.raw`\[\?\(([^)"'\n]*(?:(?:${quotedPattern})[^)\n]*)?)\)\]`), parseFilter],
  [/\[\?\((.*)/y, (rest) => fail(rest.includes(')') ? 'unclosed array expect ]' : 'unterminated filter')],
  [/\[([^\]\n]*)\]/y, parseSubscript],
  [/\[/y, () => fail('unterminated array')],
  [/\.\.[ $@]*\.\./y, () => fail('invalid multiple recursive descent')],
  [
    stickyRegex(String.raw`\.\.(${letterPattern}${namePattern})?`),
    (text) => [{ is: 'descendants' }, ...(text ? [fieldStep(text)] : [])],
  ],
  [stickyRegex(String.raw`\.(${namePattern})`), (text) => [fieldStep(text)]],
  [stickyRegex(`(${quotedPattern})`), (text) => [{ is: 'constant', value: unquote(text) }]],
  [/["']/y, () => fail('unterminated quoted string')],
  [/([-+\d][\d.]*)/y, parseNumber],
  [
    stickyRegex(`(${letterPattern}${namePattern})`),
    (word) => [
      /^(true|false)$/.test(word) ? { is: 'constant', value: word === 'true' } : { is: 'word', name: word },
    ],
  ],
];

/**
 * The more lenient syntax of kubelab's scenario files: `["a.b"]` is one key, and `[*]` also works on maps.
 */
const forgivingRules: readonly Rule[] = [
  [
    stickyRegex(String.raw`\[('(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*")\]`),
    (text) => [{ is: 'field', name: text.slice(1, -1).replace(/\\(.)/g, '$1') }],
  ],
  [/\[\*\]/y, () => [{ is: 'children' }]],
  [/\.([\w-]*\$[\w$-]*)/y, (text) => [fieldStep(text)]],
  ...kubernetesRules,
];

/**
 * Returns a path for each `{...}`. Literal text outside the braces becomes a path with one constant step.
 * Throws JsonPathError.
 */
export function parseTemplate(text: string, isForgiving: boolean): Path[] {
  if (text.length > templateLengthMax) fail(`the template has more than ${templateLengthMax} characters`);
  const paths: Path[] = [];
  for (let at = 0; at < text.length; ) {
    const braceIndex = text.indexOf('{', at);
    if (braceIndex !== at)
      paths.push([{ is: 'constant', value: text.slice(at, braceIndex < 0 ? undefined : braceIndex) }]);
    if (braceIndex < 0) break;
    const { path, end } = parsePathAt(text, braceIndex + 1, isForgiving ? forgivingRules : kubernetesRules);
    paths.push(path);
    at = end + 1;
  }
  return paths;
}

/** Reads up to the closing brace. */
function parsePathAt(text: string, start: number, rules: readonly Rule[]): { path: Path; end: number } {
  const path: Step[] = [];
  let end = start;
  const matchAtCursor = (pattern: RegExp) => {
    pattern.lastIndex = end;
    return pattern.exec(text);
  };
  while (text[end] !== '}') {
    const [pattern, toSteps] =
      rules.find(([candidate]) => matchAtCursor(candidate)) ?? failOnCharacter(text[end]);
    const [matchedText = '', capturedText = ''] = matchAtCursor(pattern) ?? [];
    end += matchedText.length;
    path.push(...toSteps(capturedText, rules));
  }
  return { path, end };
}

function failOnCharacter(character = '\n'): never {
  if (/[\r\n]/.test(character)) fail('unclosed action');
  const code = character.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0');
  fail(`unrecognized character in action: U+${code}${character < ' ' ? '' : ` '${character}'`}`);
}

const parseInnerPath = (text: string, rules: readonly Rule[]) => parsePathAt(`${text}}`, 0, rules).path;

function parseSubscript(text: string, rules: readonly Rule[]): Path {
  if (text.includes(','))
    return [{ is: 'union', paths: text.split(',').map((part) => parseSubscript(part.trim(), rules)) }];
  // A quoted key is read like `.key`, so its dots need a backslash, too.
  if (/^'[^']*'$/.test(text)) return parseInnerPath(`.${text.slice(1, -1)}`, rules);
  if (!/^(\*|-?\d*(:-?\d*){0,2})$/.test(text)) fail(`invalid array index ${text}`);
  const parts = text.replace('*', ':').split(':');
  if (parts.includes('-')) fail('array index - is not a number');
  const [from = 0, to, stride = 1] = parts.map((part) => (part === '' ? undefined : Number(part)));
  return [parts.length === 1 ? { is: 'index', at: from } : { is: 'slice', from, to, stride }];
}

function parseFilter(text: string, rules: readonly Rule[]): Path {
  const [, left = text, operator = '', right = ''] = /^([^!<>=]+)([!<>=]+)(.+)$/.exec(text) ?? [];
  const isBareText =
    rules === forgivingRules && Number.isNaN(Number(right)) && !/^(["'@]|true$|false$)/.test(right.trim());
  const operand: Path = isBareText ? [{ is: 'constant', value: right.trim() }] : parseInnerPath(right, rules);
  return [{ is: 'filter', left: parseInnerPath(left, rules), operator, right: operand }];
}

function parseNumber(text: string): Path {
  if (Number.isNaN(Number(text))) fail(`cannot parse number ${text}`);
  return [{ is: 'constant', value: parseExactNumber(text), isFloat: text.includes('.') }];
}

const escapes: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  '\\': '\\',
};

function unquote(text: string): string {
  return text
    .slice(1, -1)
    .replace(/\\(x\p{AHex}{2}|U000\p{AHex}{5}|u\p{AHex}{4}|[0-7]{3}|.)/gu, (_all, code: string) => {
      if (/^\d{3}/.test(code)) return String.fromCodePoint(Number.parseInt(code, 8));
      if (code.length > 2) return String.fromCodePoint(Number.parseInt(code.slice(1), 16));
      return code === text[0] ? code : (escapes[code] ?? fail(`unquote string ${text} error invalid syntax`));
    });
}
