import { isObject, jsonText, type KindInfo, type KubeObject } from '@kubelab/api';
import { readableYaml } from '@kubelab/api/readable-yaml';
import { columns, type Terminal, terminalLine } from '@kubelab/terminal';
import type { Arguments } from './arguments.js';
import { KubectlError } from './contract.js';
import { fieldPath, jsonPathTemplate, valueText } from './json-path-template.js';

/** Prints an object, or a List of objects. */
export type Printer = (object: KubeObject | ObjectList) => void;

export interface ObjectList {
  readonly apiVersion: 'v1';
  readonly kind: 'List';
  readonly metadata: { readonly resourceVersion: '' };
  readonly items: readonly KubeObject[];
}

const formats = 'custom-columns,json,jsonpath,name,wide,yaml';
const encoder = new TextEncoder();

/** The name of a kind in kubectl's output: `pod`, `deployment.apps`. */
export function typeName({ kind, group }: Pick<KindInfo, 'kind' | 'group'>): string {
  return group === '' ? kind.toLowerCase() : `${kind.toLowerCase()}.${group}`;
}

/** Returns the printer that `-o` selects. Returns undefined for tables and messages. */
export function objectPrinter(terminal: Terminal, args: Arguments): Printer | undefined {
  const [, format = '', template = ''] = /^([^=]*)=?(.*)$/s.exec(args.text('output') ?? '') ?? [];
  const shown = (value: KubeObject | ObjectList) => sorted(value, args.has('show-managed-fields'));
  let printed = 0;
  switch (format) {
    case '':
    case 'wide':
      return undefined;
    case 'json':
      return (value) => terminal.print(jsonText(shown(value), 4));
    case 'yaml':
      return (value) => terminal.print(`${printed++ > 0 ? '---\n' : ''}${yamlText(shown(value))}`);
    case 'name':
      return (value) => {
        for (const { apiVersion, kind, metadata } of itemsOf(value))
          terminal.print(`${typeName({ kind, group: apiVersion.split('/').at(-2) ?? '' })}/${metadata.name}`);
      };
    case 'jsonpath': {
      const render = jsonPathTemplate(template);
      // Scripts get the exact text. On a terminal, control characters are escaped.
      const escaped = terminal.columns === undefined ? String : terminalLine;
      return (value) => terminal.write(encoder.encode(escaped(render(shown(value)))));
    }
    case 'custom-columns': {
      const { header, cellsOf } = customColumns(template);
      return (value) => {
        const head = printed++ > 0 || args.has('no-headers') ? [] : [header];
        for (const line of columns([...head, ...itemsOf(value).map(cellsOf)])) terminal.print(line);
      };
    }
    default:
      throw new KubectlError(
        `unable to match a printer suitable for the output format "${format}", allowed formats are: ${formats}`,
      );
  }
}

function itemsOf(value: KubeObject | ObjectList): readonly KubeObject[] {
  const isList = (given: KubeObject | ObjectList): given is ObjectList => given.kind === 'List';
  return isList(value) ? value.items : [value];
}

function customColumns(text: string) {
  const parts = text.split(',').map((part) => {
    const [, title, path] = /^([^:]*):(.+)$/.exec(part) ?? [];
    if (title === undefined || path === undefined)
      throw new KubectlError(`unexpected custom-columns spec: ${part}, expected <header>:<json-path-expr>`);
    return { title, find: fieldPath(path) };
  });
  return {
    header: parts.map(({ title }) => title),
    cellsOf: (object: KubeObject) =>
      parts.map(({ find }) => find(object).map(valueText).join(',') || '<none>'),
  };
}

/** Sorts all keys, as Go prints maps, and leaves out `metadata.managedFields` unless they are wanted. */
function sorted(value: unknown, keepsManagedFields: boolean, parent = ''): unknown {
  if (Array.isArray(value)) return value.map((item) => sorted(item, keepsManagedFields));
  if (!isObject(value)) return value;
  const isShown = (key: string) => keepsManagedFields || parent !== 'metadata' || key !== 'managedFields';
  const keys = Object.keys(value)
    .filter((key) => value[key] !== undefined && isShown(key))
    .sort();
  return Object.fromEntries(keys.map((key) => [key, sorted(value[key], keepsManagedFields, key)]));
}

const yamlText = (value: unknown) =>
  readableYaml(value, { indentsLists: false }).replace(/\n(\.{3}\n)?$/, '');

export const manifestText = (object: KubeObject): string => yamlText(sorted(object, false));
