import { UnsupportedError } from '../system/errors.js';
import { endOfWord, type WordParser } from './parse-word.js';
import type { Source } from './shell-scanner.js';
import { type Condition, unquotedText, type Word, type WordPart } from './syntax.js';

/** Parses the inside of `[[ ... ]]`, including the closing brackets. */
export function parseCondition(scanner: Source, wordParser: WordParser): Condition {
  const parseChain = (kind: '&&' | '||', parseOperand: () => Condition): Condition => {
    const operands = [parseOperand()];
    while (scanner.acceptToken(kind === '&&' ? /&&\s*/y : /\|\|\s*/y)) operands.push(parseOperand());
    return { kind, operands };
  };
  const parseOr = (): Condition => parseChain('||', () => parseChain('&&', parsePrimary));
  const parseOperandWord = (): Word => {
    if (scanner.acceptToken(/(?=\]\](?![^\s;&|)]))/y)) throw scanner.syntaxError();
    return wordParser.parseWord();
  };
  const parsePrimary = (): Condition => {
    if (scanner.acceptToken(/!(?=\s)/y)) return { kind: 'not', operand: scanner.parseNested(parsePrimary) };
    if (scanner.acceptToken(/\(/y)) {
      const inner = scanner.parseNested(parseOr);
      scanner.expect(')');
      return inner;
    }
    const unaryOperator = scanner.takeToken(/-[A-Za-z](?=\s)/y);
    if (unaryOperator !== undefined)
      return { kind: 'unary', operator: unaryOperator, word: parseOperandWord() };
    const left = parseOperandWord();
    const operator = scanner.takeToken(/(=~|[=!]?=|-[a-z]{2})(?=\s)|[<>]/y);
    if (operator === undefined) return { kind: 'unary', operator: '-n', word: left };
    if (operator === '<' || operator === '>') throw new UnsupportedError(`the operator ${operator} in [[ ]]`);
    const right = operator === '=~' ? parseRegexWord(scanner, wordParser) : parseOperandWord();
    if (scanner.lookingAt(/\(/y)) throw new UnsupportedError('extended patterns such as @(a|b)');
    return { kind: 'binary', operator, left, right };
  };
  const condition = parseOr();
  scanner.expect(']]');
  if (!scanner.lookingAt(endOfWord)) throw scanner.syntaxError();
  return condition;
}

/** After `=~`, a word may contain `|` and parentheses, and blanks between the parentheses. */
function parseRegexWord(scanner: Source, wordParser: WordParser): Word {
  const parts: WordPart[] = [];
  let openGroups = 0;
  scanner.skipBlanks();
  for (;;) {
    parts.push(...wordParser.parseUntil(openGroups > 0 ? /[()]/y : /[\s;&()<>]/y));
    const parenthesis = scanner.take(openGroups > 0 ? /[()]/y : /\(/y);
    if (parenthesis === undefined) return parts;
    openGroups += parenthesis === '(' ? 1 : -1;
    parts.push(unquotedText(parenthesis));
  }
}
