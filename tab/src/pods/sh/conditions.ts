// The conditions of `test`, `[` and `[[ ]]`.
import type { Task } from '../system/contract.js';
import { ProgramError, UnsupportedError } from '../system/errors.js';
import { compilePosix, escapeRegex, translateRegex } from '../system/regex.js';
import { resolvePath } from '../system/task.js';
import { matchesWildcards } from '../system/wildcards.js';
import {
  type ExpansionContext,
  expandArithmetic,
  expandPattern,
  expandPieces,
  expandText,
} from './expand.js';
import type { Condition } from './syntax.js';

const integerComparisons = new Map(
  Object.entries<(left: bigint, right: bigint) => boolean>({
    '-eq': (left, right) => left === right,
    '-ne': (left, right) => left !== right,
    '-lt': (left, right) => left < right,
    '-le': (left, right) => left <= right,
    '-gt': (left, right) => left > right,
    '-ge': (left, right) => left >= right,
  }),
);
const binaryOperator = /^([=!]?=|[<>]|-([ao]|eq|ne|l[te]|g[te]|[no]t|ef))$/;

/**
 * Evaluates the arguments of `test`. As in POSIX, the argument count determines which of them are operators.
 */
export function evaluateTest(task: Task, args: readonly string[]): boolean {
  const [first = '', second = '', third = ''] = args;
  if (args.length < 2) return first !== '';
  if (args.length === 3 && binaryOperator.test(second)) return evaluateBinaryTest(first, second, third);
  if (first === '!' && args.length <= 4) return !evaluateTest(task, args.slice(1));
  if (args.length === 2 && /^-[A-Za-z]$/.test(first)) return evaluateUnaryTest(task, first, second);
  const logicalOperator = args.find((word) => ['-a', '-o', '(', '!'].includes(word));
  if (logicalOperator !== undefined)
    throw new UnsupportedError(`combining tests with ${logicalOperator}; use && or ||`);
  if (args.length > 3) throw new ProgramError('too many arguments', 2);
  throw new ProgramError(
    args.length === 2 ? `${first}: unary operator expected` : `${second}: binary operator expected`,
    2,
  );
}

function evaluateBinaryTest(left: string, operator: string, right: string): boolean {
  if (operator.endsWith('=')) return (left === right) !== (operator === '!=');
  return requireComparison(operator)(parseDecimal(left), parseDecimal(right));
}

function requireComparison(operator: string): (left: bigint, right: bigint) => boolean {
  const comparison = integerComparisons.get(operator);
  if (comparison === undefined) throw new UnsupportedError(`the test operator ${operator}`);
  return comparison;
}

function parseDecimal(text: string): bigint {
  const value = /^\s*[-+]?\d{1,30}[ \t]*$/.test(text) ? BigInt(text) : undefined;
  if (value === undefined || value !== BigInt.asIntN(64, value)) {
    throw new ProgramError(`${text}: integer expression expected`, 2);
  }
  return value;
}

function evaluateUnaryTest(task: Task, operator: string, operand: string): boolean {
  if (operator === '-z' || operator === '-n') return (operand === '') === (operator === '-z');
  const { files } = task.system;
  const path = resolvePath(task, operand);
  const content = operand === '' || operand.endsWith('/') ? undefined : files.read(path);
  const isFolder = operand !== '' && files.list(path) !== undefined;
  switch (operator) {
    case '-e':
    case '-r':
      return content !== undefined || isFolder;
    case '-f':
      return content !== undefined && path !== '/dev/null';
    case '-s':
      return Boolean(content) || isFolder;
    case '-d':
      return isFolder;
    default:
      throw new UnsupportedError(`the test operator ${operator}`);
  }
}

/** Evaluates `[[ ... ]]`. */
export async function evaluateCondition(
  task: Task,
  condition: Condition,
  shell: ExpansionContext,
): Promise<boolean> {
  switch (condition.kind) {
    case '&&':
    case '||': {
      const shortCircuitValue = condition.kind === '||';
      for (const operand of condition.operands) {
        if ((await evaluateCondition(task, operand, shell)) === shortCircuitValue) return shortCircuitValue;
      }
      return !shortCircuitValue;
    }
    case 'not':
      return !(await evaluateCondition(task, condition.operand, shell));
    case 'unary':
      return evaluateUnaryTest(task, condition.operator, await expandText(condition.word, shell));
    case 'binary':
      return evaluateComparison(condition, shell);
  }
}

async function evaluateComparison(
  { left, operator, right }: Extract<Condition, { kind: 'binary' }>,
  shell: ExpansionContext,
): Promise<boolean> {
  if (operator.startsWith('-')) {
    const compare = requireComparison(operator);
    return compare(await expandArithmetic(left, shell), await expandArithmetic(right, shell));
  }
  const text = await expandText(left, shell);
  if (operator !== '=~') {
    const pattern = await expandPattern(right, shell);
    if (/(?<!\\)[?*+@!]\(/.test(pattern)) throw new UnsupportedError('extended patterns such as @(a|b)');
    return matchesWildcards(pattern, text) !== (operator === '!=');
  }
  let regex = '';
  for (const piece of await expandPieces(right, shell)) {
    const needsEscaping = piece.kind === 'quoted' && escapeRegex(piece.text) !== piece.text;
    if (needsEscaping && /(?<!\\)\[[^\]]*$/.test(regex)) {
      throw new UnsupportedError('quoting inside a bracket expression after =~');
    }
    regex += needsEscaping ? escapeRegex(piece.text) : piece.text;
  }
  return compilePosix(translateRegex(regex, { program: 'grep', isExtended: true }).source).test(text);
}
