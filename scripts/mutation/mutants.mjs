// Mutation testing: generates the mutants (small deliberate bugs) for a TypeScript file, and compiles the
// file so that each mutant can be switched on at run time.
import { parseSync, transformSync } from 'rolldown/utils';

const swapPairs = [
  ['<', '<='],
  ['>', '>='],
  ['===', '!=='],
  ['+', '-'],
  ['*', '/'],
  ['&&', '||'],
  ['min', 'max'],
  ['floor', 'ceil'],
  ['some', 'every'],
];
const swaps = new Map([...swapPairs, ...swapPairs.map((pair) => pair.toReversed())]);
/**
 * Calls that are not mutated: logging does not affect behaviour, and assertions never fail in correct code.
 */
const unmutatedCallPattern = /\blog\.(debug|info|warn|error)$|^assertRaft$|^super$/;

/** Returns the expressions to replace, as `{ start, end, line, original, replacement }`. */
export function findMutants(file, source) {
  const textOf = ({ start, end }) => source.slice(start, end);
  const mutants = [];
  const visit = (node) => {
    if (typeof node !== 'object' || node === null || node.type === 'TSLiteralType') return;
    const { callee } = node.type === 'ExpressionStatement' ? node.expression : node;
    if (callee !== undefined && unmutatedCallPattern.test(textOf(callee))) return;
    for (const [{ start, end }, replacement] of replacementsIn(node, textOf)) {
      const line = source.slice(0, start).split('\n').length;
      mutants.push({ start, end, line, original: source.slice(start, end), replacement });
    }
    for (const child of Object.values(node)) visit(child);
  };
  visit(parseSync(file, source).program);
  return mutants;
}

/** Returns pairs of an expression and the text that replaces it. */
function replacementsIn(node, textOf) {
  switch (node.type) {
    case 'IfStatement':
    case 'ConditionalExpression':
      return ['true', 'false'].map((value) => [node.test, value]);
    case 'BinaryExpression':
    case 'LogicalExpression': {
      const operator = swaps.get(node.operator);
      if (operator === undefined) return [];
      const [left, right] = [textOf(node.left), textOf(node.right)];
      const operands = node.type === 'LogicalExpression' ? [left, right] : [];
      return [`(${left}) ${operator} (${right})`, ...operands].map((text) => [node, text]);
    }
    case 'CallExpression': {
      const { object, property, optional } = node.callee;
      const method = swaps.get(property?.name);
      if (method === undefined) return [];
      return [[node, `${textOf(object)}${optional ? '?.' : '.'}${method}(${node.arguments.map(textOf)})`]];
    }
    case 'UnaryExpression':
      return node.operator === '!' ? [[node, `!${textOf(node)}`]] : [];
    case 'Literal':
      return typeof node.value === 'boolean' ? [[node, String(!node.value)]] : [];
    case 'ExpressionStatement':
      return [[node.expression, 'undefined']];
    default:
      return [];
  }
}

/** Returns JavaScript in which `a < b` has become `(isMutant(7) ? (a <= b) : (a < b))`. */
export function compileWithSwitches(file, source, mutants) {
  const characters = source.split('');
  // An inner expression is wrapped before the outer one that starts at the same character.
  for (const { id, start, end, replacement } of mutants.toSorted((a, b) => a.end - b.end)) {
    characters[start] = `(isMutant(${id}) ? (${replacement}) : (${characters[start]}`;
    characters[end - 1] += '))';
  }
  const { code, errors } = transformSync(file, characters.join(''), { tsconfig: false });
  if (errors.length > 0) throw new Error(`the mutants of ${file} do not compile: ${errors[0].message}`);
  return code;
}
