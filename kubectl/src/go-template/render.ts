import { getField, goText, isObject } from '@kubelab/api';
import { isTrue, templateFunctions } from './functions.js';
import {
  type Action,
  type Operand,
  type Pipeline,
  parseTemplate,
  type TemplateNode,
  templateError,
} from './parse.js';

/**
 * Template variables by name, including `.` (the current value). Values are boxed, so that an assignment in
 * an inner scope is visible in the outer scope.
 */
type Scope = Map<string, { value: unknown }>;

const stepsMax = 2_000_000;

/**
 * Parses a template of `-o go-template`. Returns a function that renders the template. Both parsing and
 * rendering can throw KubectlError.
 */
export function compileGoTemplate(text: string): (value: unknown) => string {
  const template = parseTemplate(text);
  return (value) => {
    const outputParts: string[] = [];
    for (const piece of renderNodes(template, new Map().set('$', { value }).set('.', { value })))
      if (outputParts.push(piece) > stepsMax) throw templateError(`it takes more than ${stepsMax} steps`);
    return outputParts.join('');
  };
}

function* renderNodes(nodes: readonly TemplateNode[], scope: Scope): Generator<string> {
  for (const piece of nodes) {
    if (typeof piece === 'string') yield piece;
    else if (piece.keyword !== '') yield* renderBlock(piece, new Map(scope));
    else if (piece.variables.length > 0)
      bindVariables(piece, scope, [evaluatePipeline(piece.pipeline, scope)]);
    else yield goText(evaluatePipeline(piece.pipeline, scope) ?? '<no value>');
  }
}

function* renderBlock(action: Action, scope: Scope): Generator<string> {
  const { keyword, body, elseBody } = action;
  const value = evaluatePipeline(action.pipeline, scope);
  if (keyword !== 'range') bindVariables(action, scope, [value]);
  if (!isTrue(value)) yield* renderNodes(elseBody, scope);
  else if (keyword !== 'range')
    yield* renderNodes(body, keyword === 'if' ? scope : scope.set('.', { value }));
  else
    for (const entry of entriesOf(value)) {
      bindVariables(action, scope, entry);
      yield* renderNodes(body, new Map(scope).set('.', { value: entry[1] }));
    }
}

function entriesOf(value: unknown): [unknown, unknown][] {
  if (Array.isArray(value)) return [...value.entries()];
  if (!isObject(value)) throw templateError(`range can't iterate over ${goText(value)}`);
  return Object.entries(value)
    .filter(([, item]) => item !== undefined)
    .sort(([a], [b]) => (a < b ? -1 : 1));
}

function bindVariables({ variables, isAssignment }: Action, scope: Scope, values: readonly unknown[]): void {
  for (const [index, name] of variables.entries()) {
    if (!isAssignment) scope.set(name, { value: undefined });
    lookUpVariable(name, scope).value = values.at(index - variables.length);
  }
}

function lookUpVariable(name: string, scope: Scope): { value: unknown } {
  const variable = scope.get(name);
  if (variable === undefined) throw templateError(`"${name}" is not defined`);
  return variable;
}

function evaluatePipeline(pipeline: Pipeline, scope: Scope): unknown {
  return pipeline.reduce<unknown[]>(
    (pipedValues, command) => [evaluateCommand(command, pipedValues, scope)],
    [],
  )[0];
}

function evaluateCommand(
  [firstOperand, ...operands]: readonly Operand[],
  pipedValues: readonly unknown[],
  scope: Scope,
): unknown {
  if (firstOperand === undefined) throw templateError('a command is empty');
  const { head, fields } = firstOperand;
  const lazyArgs = [
    ...operands.map((operand) => () => evaluateCommand([operand], [], scope)),
    ...pipedValues.map((value) => () => value),
  ];
  if (head === 'and' || head === 'or')
    return lazyArgs.reduce<unknown>(
      (value, next) => (isTrue(value) === (head === 'and') ? next() : value),
      head === 'and',
    );
  const templateFunction = typeof head === 'string' ? templateFunctions.get(head) : undefined;
  if (templateFunction !== undefined) return templateFunction(...lazyArgs.map((argument) => argument()));
  const value = typeof head === 'string' ? evaluateWord(head, scope) : evaluatePipeline(head, scope);
  if (lazyArgs.length > 0)
    throw templateError('only functions take arguments; for a key such as a-b, use index');
  return fields.reduce((parent, name) => {
    if (parent === undefined || isObject(parent)) return parent && getField(parent, name);
    throw templateError(`can't evaluate field ${name}`);
  }, value);
}

function evaluateWord(word: string, scope: Scope): unknown {
  if (/^-?\d/.test(word)) return Number(word);
  if (word.startsWith('`')) return word.slice(1, -1);
  if (!word.startsWith('"')) return lookUpVariable(word, scope).value;
  try {
    return JSON.parse(word.replaceAll('\t', '\\t'));
  } catch (error) {
    throw error instanceof SyntaxError ? templateError(`${word} has an unknown escape`) : error;
  }
}
