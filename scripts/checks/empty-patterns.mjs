// Finds assertions that cannot fail: in a pattern of t.match() or t.has(), `[]` matches any array.
import { parseAst } from 'rolldown/parseAst';

/** The tap assertions that take a pattern as their second argument. */
const partialAssertions = new Set([
  'match',
  'matchStrict',
  'has',
  'hasStrict',
  'throws',
  'rejects',
  'resolveMatch',
]);

/** Returns the numbers of the lines of a TypeScript source that have an empty array in such a pattern. */
export function emptyPatternLines(source) {
  if (!source.includes('[]') || !/\bt\.\w+\(/.test(source)) return [];
  const patterns = [];
  const visit = (node) => {
    if (typeof node !== 'object' || node === null) return;
    const isAssertion = node.callee?.object?.name === 't' && partialAssertions.has(node.callee.property.name);
    if (isAssertion) patterns.push(node.arguments[1]);
    Object.values(node).forEach(visit);
  };
  visit(parseAst(source, { lang: 'ts' }));
  return patterns.flatMap(findEmptyArrays).map(({ start }) => source.slice(0, start).split('\n').length);
}

function findEmptyArrays(node) {
  if (node?.type === 'ObjectExpression')
    return node.properties.flatMap(({ value }) => findEmptyArrays(value));
  if (node?.type === 'ConditionalExpression')
    return [node.consequent, node.alternate].flatMap(findEmptyArrays);
  if (node?.type !== 'ArrayExpression') return [];
  return node.elements.length === 0 ? [node] : node.elements.flatMap(findEmptyArrays);
}
