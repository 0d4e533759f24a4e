import { RefusedError } from '../contract.js';

/**
 * One operand in a Go template, such as `$pod.spec.nodeName`. `head` is a literal, a function name, a
 * variable, `.` or a parenthesized pipeline. `fields` are the field names that follow.
 */
export interface Operand {
  readonly head: string | Pipeline;
  readonly fields: readonly string[];
}

export type Pipeline = readonly (readonly Operand[])[];

export interface Action {
  /** `if`, `with`, `range`, or empty. */
  readonly keyword: string;
  readonly variables: readonly string[];
  /** Whether the variables get their values with `=` instead of `:=`. */
  readonly assigns: boolean;
  readonly pipeline: Pipeline;
  readonly body: TemplateNode[];
  readonly otherwise: TemplateNode[];
}

export type TemplateNode = string | Action;

const lengthMax = 65_536;
const depthMax = 64;
const action = /\{\{((?:"(?:\\.|[^"\\])*"|`[^`]*`|[^"`])*?)\}\}/s;
const token =
  /"(?:\\.|[^"\\])*"|`[^`]*`|-?\d+(?:\.\d+)?|:=|(?:\$\w*|\))(?:\.[A-Za-z_]\w*)*|(?:\.[A-Za-z_]\w*)+|\w+|\S/g;

export const badTemplate = (reason: string) => new RefusedError(`this template: ${reason}`);

/** Parses Go's text/template, without `define`, `template`, `block`, `break` and `continue`. */
export function parseTemplate(text: string): TemplateNode[] {
  if (text.length > lengthMax) throw badTemplate(`it has more than ${lengthMax} characters`);
  const top: TemplateNode[] = [];
  const openBlocks: { action: Action; pieces: TemplateNode[] }[] = [];
  const addNode = (piece: TemplateNode) => {
    (openBlocks.at(-1)?.pieces ?? top).push(piece);
    if (typeof piece === 'string' || piece.keyword === '') return;
    if (openBlocks.push({ action: piece, pieces: piece.body }) > depthMax)
      throw badTemplate('it is nested too deeply');
  };
  const handleAction = (tokens: string[]) => {
    if (tokens[0] !== 'end' && tokens[0] !== 'else') return addNode(parseAction(tokens));
    const block = openBlocks.pop();
    if (block === undefined) throw badTemplate(`unexpected {{${tokens[0]}}}`);
    if (tokens[0] === 'end') return;
    const chained = tokens.length > 1 ? parseAction(tokens.slice(1)) : undefined;
    if (chained) block.action.otherwise.push(chained);
    openBlocks.push({ action: chained ?? block.action, pieces: chained?.body ?? block.action.otherwise });
  };
  const parts = text.split(action);
  for (const [index, part] of parts.entries())
    if (index % 2 === 0) addNode(applyTrimMarkers(part, parts[index - 1], parts[index + 1]));
    else if (!/^(-\s)?\/\*/.test(part)) handleAction(part.replace(/^-\s|\s-$/g, '').match(token) ?? []);
  if (openBlocks.length > 0) throw badTemplate('an {{end}} is missing');
  return top;
}

function applyTrimMarkers(text: string, previousAction = '', nextAction = ''): string {
  if (text.includes('{{')) throw badTemplate('an action is not closed');
  const trimmedText = /\s-$/.test(previousAction) ? text.trimStart() : text;
  return /^-\s/.test(nextAction) ? trimmedText.trimEnd() : trimmedText;
}

function parseAction(tokens: string[]): Action {
  const [keyword = ''] = tokens.splice(0, Number(['if', 'with', 'range'].includes(tokens[0] ?? '')));
  const declaration = tokens.splice(0, tokens.findIndex((word) => word === ':=' || word === '=') + 1);
  const pipeline = parsePipeline(tokens, 0);
  if (tokens.length > 0) throw badTemplate('unexpected )');
  const variables = declaration.filter((word) => word.startsWith('$'));
  return { keyword, variables, assigns: declaration.includes('='), pipeline, body: [], otherwise: [] };
}

function parsePipeline(tokens: string[], depth: number): Pipeline {
  if (depth > depthMax) throw badTemplate('it is nested too deeply');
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
  if (head === undefined) throw badTemplate('a ) is missing');
  return { head: innerPipeline ?? (head || '.'), fields: fields.filter(Boolean) };
}
