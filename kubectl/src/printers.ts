// Implements kubectl's output formats (`-o`).

import { goJson, goText, type KindInfo, type KubeObject } from '@kubelab/api';
import { columns, renderLine, type Terminal } from '@kubelab/terminal';
import type { Arguments } from './arguments.js';
import { type KubectlContext, KubectlError, UnsupportedUsageError } from './contract.js';
import { compileGoTemplate } from './go-template/render.js';
import { compileFieldPath, compileJsonPathTemplate } from './json-path-template.js';
import { kyamlOutput } from './kyaml-output.js';
import { readText } from './user-files.js';
import { yamlOutput } from './yaml-output.js';

/** Prints an object, or a List of objects. */
export type Printer = (object: KubeObject | ObjectList) => void;

export interface ObjectList {
  readonly apiVersion: 'v1';
  readonly kind: 'List';
  readonly metadata: { readonly resourceVersion?: '' };
  readonly items: readonly KubeObject[];
}

const encoder = new TextEncoder();

/** The name of a kind in kubectl's output: `pod`, `deployment.apps`. */
export function typeName({ kind, group }: Pick<KindInfo, 'kind' | 'group'>): string {
  return group === '' ? kind.toLowerCase() : `${kind.toLowerCase()}.${group}`;
}

/**
 * Returns a function that aligns rows. Only its first call prints the header. Later calls append rows to the
 * same table.
 */
export function createTableFormatter(args: Arguments): (titles: string[], rows: string[][]) => string[] {
  let widestCells: string[] = [];
  return (titles, rows) => {
    const outputRows = widestCells.length > 0 || args.isEnabled('no-headers') ? rows : [titles, ...rows];
    // kubectl's columns have room for at least three characters.
    for (const row of outputRows)
      widestCells = row.map((cell, index) => cell.padEnd(widestCells[index]?.length ?? 3));
    return columns([widestCells, ...outputRows]).slice(1);
  };
}

/** Turns `--template` and the formats that name a file into `--output=FORMAT=TEMPLATE`. */
export async function resolveTemplate(context: KubectlContext, args: Arguments): Promise<void> {
  const template = args.text('template');
  if (template !== undefined) {
    const format = args.text('output') ?? 'go-template';
    if (!/^((go-)?template|jsonpath)(-file)?$/.test(format))
      throw new UnsupportedUsageError(`--template with --output=${format}`);
    args.add('output', `${format}=${template}`);
  }
  const [, format, path] = /^(go-template|jsonpath)-file=(.*)/.exec(args.text('output') ?? '') ?? [];
  if (path !== undefined) args.add('output', `${format}=${await readText(context, path)}`);
}

/** Like `createObjectPrinter`, but also supports the `wide` and `custom-columns` formats of `get`. */
export function createListPrinter(terminal: Terminal, args: Arguments): Printer | undefined {
  const output = args.text('output') ?? '';
  if (output === 'wide') return undefined;
  if (!/^custom-columns(=|$)/.test(output))
    return createObjectPrinter(
      terminal,
      args,
      'custom-columns,go-template,json,jsonpath,jsonpath-as-json,kyaml,name,wide,yaml',
    );
  const { header, cellsOf } = parseCustomColumns(output.slice('custom-columns='.length));
  const formatTable = createTableFormatter(args);
  return (value) => {
    for (const line of formatTable(header, itemsOf(value).map(cellsOf))) terminal.print(line);
  };
}

/**
 * Returns the printer that `-o` selects. Returns undefined without `-o`, in which case the command prints its
 * default table or message.
 */
export function createObjectPrinter(
  terminal: Terminal,
  args: Arguments,
  formats = 'go-template,json,jsonpath,jsonpath-as-json,kyaml,name,yaml',
): Printer | undefined {
  const output = args.text('output') ?? '';
  const filterManagedFields = (value: KubeObject | ObjectList) =>
    args.isEnabled('show-managed-fields') ? value : withoutManagedFields(value);
  let printedCount = 0;
  const [, format = output.toLowerCase(), template = ''] =
    /^(jsonpath[\w-]*|(?:go-)?template)=(.*)/s.exec(output) ?? [];
  switch (format) {
    case '':
      return undefined;
    case 'json':
      return (value) => terminal.print(jsonOutput(filterManagedFields(value)));
    case 'yaml':
      return (value) =>
        terminal.print(`${printedCount++ > 0 ? '---\n' : ''}${yamlOutput(filterManagedFields(value))}`);
    case 'kyaml':
      return (value) => terminal.print(kyamlOutput(filterManagedFields(value)));
    case 'name':
      return (value) => {
        for (const { apiVersion, kind, metadata } of itemsOf(value))
          terminal.print(
            `${typeName({ kind, group: apiVersion.split('/').at(-2) ?? '' })}/${metadata.name || '<unknown>'}`,
          );
      };
    case 'template':
    case 'go-template':
    case 'jsonpath-as-json':
    case 'jsonpath': {
      if (template === '') throw new KubectlError('template format specified but no template given');
      const render = format.endsWith('template')
        ? compileGoTemplate(template)
        : compileJsonPathTemplate(template, format !== 'jsonpath');
      // Scripts get the exact text. On a terminal, control characters are escaped.
      const escapeOutput = terminal.columns === undefined ? String : renderLine;
      return (value) => terminal.write(encoder.encode(escapeOutput(render(value))));
    }
    default:
      // Reject the format before any write. Stock kubectl would apply the manifests first and fail
      // afterwards.
      if (args.list('filename').length > 0)
        throw new UnsupportedUsageError(`--output=${output}; the supported formats are ${formats}`);
      throw new KubectlError(
        `unable to match a printer suitable for the output format "${output}", allowed formats are: ${formats}`,
      );
  }
}

/**
 * Formats JSON with sorted keys. The exception is the List that `apply` prints, recognized by its empty
 * metadata: kubectl prints it from a Go struct, in field order.
 */
function jsonOutput(value: object): string {
  const text = goJson(value, '    ');
  const listSuffix = ',\n    "kind": "List",\n    "metadata": {}\n}';
  if (!text.endsWith(listSuffix)) return text;
  const items = text.slice(text.indexOf('"items"'), -listSuffix.length);
  return `{\n    "kind": "List",\n    "apiVersion": "v1",\n    "metadata": {},\n    ${items}\n}`;
}

function itemsOf(value: KubeObject | ObjectList): readonly KubeObject[] {
  const isList = (candidate: KubeObject | ObjectList): candidate is ObjectList => candidate.kind === 'List';
  return isList(value) ? value.items : [value];
}

function parseCustomColumns(text: string) {
  if (text === '') throw new KubectlError('custom-columns format specified but no custom columns given');
  const columnSpecs = text.split(',').map((part) => {
    const [, title, path] = /^([^:]*):(.*)$/.exec(part) ?? [];
    if (title === undefined || path === undefined)
      throw new KubectlError(`unexpected custom-columns spec: ${part}, expected <header>:<json-path-expr>`);
    return { title, find: compileFieldPath(path) };
  });
  return {
    header: columnSpecs.map(({ title }) => title),
    cellsOf: (object: KubeObject) =>
      columnSpecs
        .map(({ find }) => find(object))
        .map((values) => (values.length === 0 ? '<none>' : values.map((value) => goText(value)).join(','))),
  };
}

function withoutManagedFields(value: KubeObject | ObjectList): object {
  if (value.kind === 'List') return { ...value, items: itemsOf(value).map(withoutManagedFields) };
  return { ...value, metadata: { ...value.metadata, managedFields: undefined } };
}

export const manifestText = (object: KubeObject): string => yamlOutput(withoutManagedFields(object));
