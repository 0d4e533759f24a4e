/** Writes KYAML (KEP-5295): YAML with braces, brackets and double-quoted strings. */
import { isObject, jsonPathText } from '@kubelab/api';
import { doubleQuoted, looksLikeNonString } from './yaml-output.js';

const bareKeyPattern = /^[\p{L}\p{N}_]([\p{L}\p{N}_./-]*[\p{L}\p{N}_])?$/u;
/** Go reads these words as booleans, null or numbers. */
const reservedKeyPattern = /^([tfyn]|true|false|yes|no|on|off|null|nan|inf|infinity)$/i;
const escapedCharacters = /["\\]|[^ \t\p{L}\p{M}\p{N}\p{P}\p{S}]/gu;

/** Formats a value as a KYAML document, without a trailing line break. */
export function kyamlOutput(value: unknown): string {
  return `---\n${render(value, '')}`;
}

function render(value: unknown, indent: string): string {
  const innerIndent = `${indent}  `;
  const renderBlock = (lines: readonly string[]) =>
    lines.length === 0 ? '' : `\n${lines.map((line) => `${innerIndent}${line},\n`).join('')}${indent}`;
  if (typeof value === 'string')
    return value.includes('\n') ? renderMultiline(value, innerIndent) : quote(value);
  if (Array.isArray(value)) {
    const hasScalars = value.some((item) => !isObject(item) && !Array.isArray(item));
    const items = value.map((item) => render(item, hasScalars ? innerIndent : indent));
    return `[${hasScalars ? renderBlock(items) : items.join(', ')}]`;
  }
  if (!isObject(value)) return jsonPathText(value);
  const keys = Object.keys(value).filter((key) => value[key] !== undefined);
  return `{${renderBlock(keys.sort().map((key) => `${renderKey(key)}: ${render(value[key], innerIndent)}`))}}`;
}

function renderKey(key: string): string {
  return bareKeyPattern.test(key) && !reservedKeyPattern.test(key) && !looksLikeNonString(key)
    ? key
    : quote(key);
}

function quote(text: string): string {
  return doubleQuoted(text, escapedCharacters);
}

/**
 * Quotes a string across several lines. YAML drops the spaces at the start of a continued line, unless a
 * backslash precedes them.
 */
function renderMultiline(text: string, indent: string): string {
  const lines = text
    .split(/(?<=\n)/)
    .map((line) => `${/^[ \t]/.test(line) ? '\\' : ' '}${quote(line).slice(1, -1)}`);
  return ['"', ...lines, '"'].join(`\\\n${indent}`);
}
