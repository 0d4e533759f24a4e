import { type JsonPath, jsonText, parseJsonPath } from '@kubelab/api';
import { KubectlError } from './contract.js';

type Render = (value: unknown) => string;

const escapes: Readonly<Record<string, string>> = { n: '\n', t: '\t', r: '\r' };

export function valueText(value: unknown): string {
  return typeof value === 'string' ? value : jsonText(value);
}

/** Parses one path, whose braces and first dot are optional. `\.` is a dot within a name. */
export function fieldPath(text: string): JsonPath {
  const plain = text
    .replace(/^\{(.*)\}$/, '$1')
    .replace(/^[$@]|^\.$/, '')
    .replace(/^(?=\w)/, '.')
    .replace(/\.((?:[\w/-]|\\\.)+)/g, (step, name: string) => (/[\\/]/.test(name) ? `['${name}']` : step));
  const path = parseJsonPath(plain);
  if (path === undefined) throw new KubectlError(`error parsing jsonpath ${text}`);
  return path;
}

/**
 * Parses a template of `-o jsonpath` (https://kubernetes.io/docs/reference/kubectl/jsonpath/): text with
 * `{PATH}`, `{"literal"}` and `{range PATH}...{end}`.
 */
export function jsonPathTemplate(text: string): Render {
  if (text === '') throw new KubectlError('template format specified but no template given');
  const tokens: string[] = text.match(/\{(?:"(?:[^"\\]|\\.)*"|'[^']*'|[^}"'])*\}|[^{]+|\{/g) ?? [];
  const sequence = (): Render => {
    const parts: Render[] = [];
    for (
      let token = tokens.shift();
      token !== undefined && !/^\{ *end *\}$/.test(token);
      token = tokens.shift()
    )
      parts.push(part(token));
    return (value) => parts.map((render) => render(value)).join('');
  };
  const part = (token: string): Render => {
    if (token === '{') throw new KubectlError(`error parsing jsonpath ${text}, unclosed action`);
    if (!token.startsWith('{')) return () => token;
    const action = token.slice(1, -1).trim();
    if (/^["']/.test(action))
      return () => action.slice(1, -1).replace(/\\(.)/g, (_all, letter: string) => escapes[letter] ?? letter);
    const find = fieldPath(action.replace(/^range +/, ''));
    if (!action.startsWith('range ')) return (value) => find(value).map(valueText).join(' ');
    const body = sequence();
    return (value) => find(value).map(body).join('');
  };
  return sequence();
}
