import { UnsupportedUsageError } from '../contract.js';

/**
 * One operand in a Go template, such as `$pod.spec.nodeName`. `head` is a literal, a function name, a
 * variable, `.` or a parenthesized pipeline. `fields` are the field names that follow.
 */
export interface Operand {
  readonly head: string | Pipeline;
  readonly fields: readonly string[];
}

/** The commands that `|` separates. Each command is a list of operands. */
export type Pipeline = readonly (readonly Operand[])[];

/** One `{{...}}` in a template, with its body if it opens a block. */
export interface Action {
  /** `if`, `with`, `range`, or empty. */
  readonly keyword: string;
  readonly variables: readonly string[];
  /** Whether the variables get their values with `=` instead of `:=`. */
  readonly isAssignment: boolean;
  readonly pipeline: Pipeline;
  readonly body: TemplateNode[];
  readonly elseBody: TemplateNode[];
}

export type TemplateNode = string | Action;

const lengthMax = 65_536;
const depthMax = 64;
const actionPattern = /\{\{((?:"(?:\\.|[^"\\])*"|`[^`]*`|[^"`])*?)\}\}/s;
const tokenPattern =
  /"(?:\\.|[^"\\])*"|`[^`]*`|-?\d+(?:\.\d+)?|:=|(?:\$\w*|\))(?:\.[A-Za-z_]\w*)*|(?:\.[A-Za-z_]\w*)+|\w+|\S/g;

export const templateError = (reason: string) => new UnsupportedUsageError(`this template: ${reason}`);

/** Parses Go's text/template, without `define`, `template`, `block`, `break` and `continue`. */
export function parseTemplate(text: string): TemplateNode[] {
  if (text.length > lengthMax) throw templateError(`it has more than ${lengthMax} characters`);
  const rootNodes: TemplateNode[] = [];
  const openBlocks: { action: Action; nodes: TemplateNode[] }[] = [];
  const addNode = (node: TemplateNode) => {
    (openBlocks.at(-1)?.nodes ?? rootNodes).push(node);
    if (typeof node === 'string' || node.keyword === '') return;
    if (openBlocks.push({ action: node, nodes: node.body }) > depthMax)
      throw templateError('it is nested too deeply');
  };
  const handleAction = (tokens: string[]) => {
    if (tokens[0] !== 'end' && tokens[0] !== 'else') return addNode(parseAction(tokens));
    const block = openBlocks.pop();
    if (block === undefined) throw templateError(`unexpected {{${tokens[0]}}}`);
    if (tokens[0] === 'end') return;
    const chainedAction = tokens.length > 1 ? parseAction(tokens.slice(1)) : undefined;
    if (chainedAction) block.action.elseBody.push(chainedAction);
    openBlocks.push({
      action: chainedAction ?? block.action,
      nodes: chainedAction?.body ?? block.action.elseBody,
    });
  };
  // Even indexes hold literal text, and odd indexes hold the contents of actions.
  const parts = text.split(actionPattern);
  for (const [index, part] of parts.entries())
    if (index % 2 === 0) addNode(applyTrimMarkers(part, parts[index - 1], parts[index + 1]));
    else if (!/^(-\s)?\/\*/.test(part))
      handleAction(part.replace(/^-\s|\s-$/g, '').match(tokenPattern) ?? []);
  if (openBlocks.length > 0) throw templateError('an {{end}} is missing');
  return rootNodes;
}

function applyTrimMarkers(text: string, previousAction = '', nextAction = ''): string {
  if (text.includes('{{')) throw templateError('an action is not closed');
  const trimmedText = /\s-$/.test(previousAction) ? text.trimStart() : text;
  return /^-\s/.test(nextAction) ? trimmedText.trimEnd() : trimmedText;
}

function parseAction(tokens: string[]): Action {
  const [keyword = ''] = tokens.splice(0, Number(['if', 'with', 'range'].includes(tokens[0] ?? '')));
  const declaration = tokens.splice(0, tokens.findIndex((word) => word === ':=' || word === '=') + 1);
  const pipeline = parsePipeline(tokens, 0);
  if (tokens.length > 0) throw templateError('unexpected )');
  const variables = declaration.filter((word) => word.startsWith('$'));
  return { keyword, variables, isAssignment: declaration.includes('='), pipeline, body: [], elseBody: [] };
}

function parsePipeline(tokens: string[], depth: number): Pipeline {
  if (depth > depthMax) throw templateError('it is nested too deeply');
  const commands: Operand[][] = [[]];
  for (let word = tokens[0]; word !== undefined && !word.startsWith(')'); word = tokens[0]) {
    tokens.shift();
    if (word === '|') commands.push([]);
    else commands.at(-1)?.push(parseOperand(word, tokens, depth));
  }
  return commands;
}

function parseOperand(word: string, tokens: string[], depth: number): Operand {
  if (!/^[$.(]/.test(word)) return { head: word, fields: [] };
  const innerPipeline = word === '(' ? parsePipeline(tokens, depth + 1) : undefined;
  const [head, ...fields] = (innerPipeline ? tokens.shift() : word)?.split('.') ?? [];
  if (head === undefined) throw templateError('a ) is missing');
  return { head: innerPipeline ?? (head || '.'), fields: fields.filter(Boolean) };
}
