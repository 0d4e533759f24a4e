// Reads the data of a new ConfigMap or Secret from literals, files and env files.

import { splitKeyValue } from './arguments.js';
import { KubectlError, UnsupportedUsageError } from './contract.js';
import type { Session } from './session.js';
import { type FileContext, readText } from './user-files.js';

export const dataUsage = 'NAME [--from-literal=KEY=VALUE] [--from-file=[KEY=]PATH]';
export const dataFlags = ['--from-literal=KEY=VALUE', '--from-file=[KEY=]PATH', '--from-env-file=FILE'];

const encoder = new TextEncoder();

/** Reads the keys and values of a new ConfigMap or Secret. */
export async function readDataFromFlags(session: Session, kind: 'ConfigMap' | 'Secret') {
  const { args, context } = session;
  const sources = {
    files: args.list('from-file'),
    literals: args.allValues('from-literal'),
    envFiles: args.list('from-env-file'),
  };
  if (sources.envFiles.length > 0 && sources.files.length + sources.literals.length > 0)
    throw new KubectlError('from-env-file cannot be combined with from-file or from-literal');
  return readData(context, { kind, name: session.newObjectName() }, sources);
}

async function readEnvFile(context: FileContext, path: string): Promise<string[]> {
  const lines = (await readText(context, path)).split(/\r?\n/).map((line) => line.trimStart());
  const assignments = lines.filter((line) => /^[^#]/.test(line));
  if (assignments.every((line) => line.includes('='))) return assignments;
  throw new UnsupportedUsageError(`a line without a value in ${path}`);
}

export async function readData(
  context: FileContext,
  { kind, name }: { readonly kind: 'ConfigMap' | 'Secret'; readonly name: string },
  sources: Readonly<Record<'files' | 'literals' | 'envFiles', readonly string[]>>,
): Promise<[key: string, bytes: Uint8Array][]> {
  const data = new Map<string, Uint8Array>();
  const addEntry = (key: string, bytes: Uint8Array) => {
    if (!/^[\w.-]+$/.test(key))
      throw new KubectlError(
        `"${key}" is not ${kind === 'Secret' ? 'valid key name for a Secret' : 'a valid key name for a ConfigMap:'} a valid config key must consist of alphanumeric characters, '-', '_' or '.' (e.g. 'key.name',  or 'KEY_NAME',  or 'key-name', regex used for validation is '[-._a-zA-Z0-9]+')`,
      );
    if (data.has(key))
      throw new KubectlError(
        kind === 'Secret'
          ? `cannot add key ${key}, another key by that name already exists`
          : `cannot add key "${key}", another key by that name already exists in Data for ConfigMap "${name}"`,
      );
    data.set(key, bytes);
  };
  for (const source of sources.files) {
    const [key, path] = source.includes('=') ? splitKeyValue(source, 'file source') : [undefined, source];
    const files = path === '' ? undefined : await context.readFiles(path);
    if (files === undefined) throw new KubectlError(`error reading ${path}: no such file or directory`);
    for (const file of files) {
      if (key !== undefined && file.path !== path)
        throw new KubectlError('cannot give a key name for a directory path');
      addEntry(key ?? file.path.replace(/.*[\\/]/s, ''), file.bytes);
    }
  }
  const assignments = await Promise.all(sources.envFiles.map((path) => readEnvFile(context, path)));
  for (const literal of [...sources.literals, ...assignments.flat()]) {
    const [key, value] = splitKeyValue(literal, 'literal source');
    addEntry(key, encoder.encode(value));
  }
  return [...data];
}

/** Encodes the values in base64. Returns undefined if there are none. */
export function toBase64Data(data: readonly [string, Uint8Array][]): Record<string, string> | undefined {
  const toBase64 = (bytes: Uint8Array) =>
    btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''));
  return data.length === 0
    ? undefined
    : Object.fromEntries(data.map(([key, bytes]) => [key, toBase64(bytes)]));
}
