import { goQuote } from '../go/scalars.js';
import { statusErrors } from '../status-errors.js';
import { validateLabelValue, validateQualifiedName } from '../validate/formats.js';
import { matchesAll, parseInt64, type Requirement } from './selectors.js';

/** The names in error messages follow k8s.io/apimachinery pkg/labels. */
type TokenType =
  | 'identifier'
  | 'in'
  | 'notin'
  | '!'
  | '='
  | '=='
  | '!='
  | '<'
  | '>'
  | '('
  | ')'
  | ','
  | 'end';

interface Token {
  readonly type: TokenType;
  readonly text: string;
}

const endToken: Token = { type: 'end', text: '' };
const symbols: readonly TokenType[] = ['in', 'notin', '==', '!=', '=', '!', '<', '>', '(', ')', ','];
const operators: Readonly<Partial<Record<TokenType, Requirement['operator']>>> = {
  in: 'In',
  notin: 'NotIn',
  '=': 'In',
  '==': 'In',
  '!=': 'NotIn',
  '>': 'Gt',
  '<': 'Lt',
};

/**
 * Parses selectors such as `a=b,c!=d,e in (f,g),h notin (i),j,!k,l>5`. Throws
 * ApiError 400 if the text is invalid.
 */
export function parseLabelSelector(text: string): Requirement[] {
  const parser = new Parser(text);
  const requirements: Requirement[] = [];
  for (;;) {
    const nextToken = parser.peek();
    if (nextToken.type === 'end') return requirements;
    if (nextToken.type !== 'identifier' && nextToken.type !== '!')
      throw statusErrors.badRequest(`${foundText(nextToken)}, expected: !, identifier, or 'end of string'`);
    requirements.push(parser.parseRequirement());
    const separator = parser.take();
    if (separator.type === 'end') return requirements;
    if (separator.type !== ',')
      throw statusErrors.badRequest(`${foundText(separator)}, expected: ',' or 'end of string'`);
    const tokenAfterComma = parser.peek();
    if (tokenAfterComma.type !== 'identifier' && tokenAfterComma.type !== '!')
      throw statusErrors.badRequest(`${foundText(tokenAfterComma)}, expected: identifier after ','`);
  }
}

function foundText({ text }: Token): string {
  return `found '${text}'`;
}

function parseError(detail: string): Error {
  return statusErrors.badRequest(`unable to parse requirement: ${detail}`);
}

class Parser {
  readonly #tokens: readonly Token[];
  #tokenIndex = 0;

  constructor(text: string) {
    this.#tokens = tokenize(text);
  }

  /** `in` and `notin` are operators only after a key. Elsewhere they are ordinary words. */
  peek(afterKey = false): Token {
    const token = this.#tokens[this.#tokenIndex] ?? endToken;
    const isKeyword = token.type === 'in' || token.type === 'notin';
    return isKeyword && !afterKey ? { type: 'identifier', text: token.text } : token;
  }

  take(afterKey = false): Token {
    const token = this.peek(afterKey);
    this.#tokenIndex += 1;
    return token;
  }

  parseRequirement(): Requirement {
    let nextToken = this.take();
    const isNegated = nextToken.type === '!';
    if (isNegated) nextToken = this.take();
    if (nextToken.type !== 'identifier') throw parseError(`${foundText(nextToken)}, expected: identifier`);
    const key = nextToken.text;
    assertKey(key);
    const tokenAfterKey = this.peek();
    if (isNegated) return { key, operator: 'DoesNotExist', values: [] };
    if (tokenAfterKey.type === 'end' || tokenAfterKey.type === ',')
      return { key, operator: 'Exists', values: [] };
    const token = this.take(true);
    const operator = operators[token.type];
    if (operator === undefined)
      throw parseError(`${foundText(token)}, expected: in, notin, =, ==, !=, gt, lt`);
    const values =
      token.type === 'in' || token.type === 'notin' ? this.#parseValueList() : [this.#parseValue()];
    assertValues(key, operator, values);
    return { key, operator, values };
  }

  #parseValue(): string {
    const nextToken = this.peek();
    if (nextToken.type === 'end' || nextToken.type === ',') return '';
    this.#tokenIndex += 1;
    if (nextToken.type !== 'identifier') throw parseError(`${foundText(nextToken)}, expected: identifier`);
    return nextToken.text;
  }

  #parseValueList(): string[] {
    const openingToken = this.take();
    if (openingToken.type !== '(') throw parseError(`${foundText(openingToken)} expected: '('`);
    const firstToken = this.peek();
    if (![')', ',', 'identifier'].includes(firstToken.type))
      throw parseError(`${foundText(firstToken)}, expected: ',', ')' or identifier`);
    const values = new Set<string>();
    // Empty strings between commas or next to a parenthesis count as values.
    for (let commaCount = 0; ; commaCount += 1) {
      const nextToken = this.peek();
      // Kubernetes' parser rejects `)` after an even number of consecutive commas: `(a,)` is valid, but
      // `(a,,)` is not.
      const mayClose = commaCount === 0 || commaCount % 2 === 1;
      if (nextToken.type === 'identifier') commaCount = 0;
      else if (nextToken.type !== ',' && !(nextToken.type === ')' && mayClose))
        throw parseError(`${foundText(nextToken)}, expected: ',', or identifier`);
      values.add(nextToken.type === 'identifier' ? this.take().text : '');
      const separator = this.take();
      if (separator.type === ')') return [...values];
      if (separator.type !== ',') throw parseError(`${foundText(separator)}, expected: ',' or ')'`);
    }
  }
}

function assertKey(key: string): void {
  const detail = validateQualifiedName(key).join('; ');
  if (detail === '') return;
  throw parseError(`<nil>: Invalid value: ${goQuote(key)}: ${detail}`);
}

function assertValues(key: string, operator: Requirement['operator'], values: readonly string[]): void {
  const errors = values.toSorted().flatMap((value, at) => {
    const messagePrefix = `Invalid value: ${goQuote(value)}`;
    const detail = validateLabelValue(value).join('; ');
    return [
      ...((operator === 'Gt' || operator === 'Lt') && parseInt64(value) === undefined
        ? [`values[${at}]: ${messagePrefix}: for 'Gt', 'Lt' operators, the value must be an integer`]
        : []),
      ...(detail === '' ? [] : [`values[${at}][${key}]: ${messagePrefix}: ${detail}`]),
    ];
  });
  if (errors.length > 0) throw parseError(errors.length === 1 ? errors.join('') : `[${errors.join(', ')}]`);
}

function tokenize(text: string): Token[] {
  return (text.match(/[=!]=|[=!(),<>]|[^ \t\r\n=!(),<>]+/g) ?? []).map((word) => ({
    type: symbols.find((symbol) => symbol === word) ?? 'identifier',
    text: word,
  }));
}

/** Parses a selector once, to test many sets of labels. */
export function createLabelMatcher(text: string): (labels: Readonly<Record<string, string>>) => boolean {
  const requirements = parseLabelSelector(text);
  return (labels) => matchesAll(requirements, labels);
}
