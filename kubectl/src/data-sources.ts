import { keyAndValue } from './arguments.js';
import { KubectlError } from './contract.js';
import type { Session } from './session.js';

export const dataUsage = 'NAME [--from-literal=KEY=VALUE] [--from-file=[KEY=]PATH]';
export const dataFlags = ['--from-literal=KEY=VALUE', '--from-file=[KEY=]PATH'];

const encoder = new TextEncoder();

/** Reads the keys and values of a new ConfigMap or Secret. */
export async function dataOf(
  session: Session,
  kind: 'ConfigMap' | 'Secret',
): Promise<[key: string, bytes: Uint8Array][]> {
  const data = new Map<string, Uint8Array>();
  const add = (key: string, bytes: Uint8Array) => {
    if (!/^[\w.-]+$/.test(key))
      throw new KubectlError(
        `"${key}" is not ${kind === 'Secret' ? 'valid key name for a Secret' : 'a valid key name for a ConfigMap:'} a valid config key must consist of alphanumeric characters, '-', '_' or '.' (e.g. 'key.name',  or 'KEY_NAME',  or 'key-name', regex used for validation is '[-._a-zA-Z0-9]+')`,
      );
    if (data.has(key))
      throw new KubectlError(
        kind === 'Secret'
          ? `cannot add key ${key}, another key by that name already exists`
          : `cannot add key "${key}", another key by that name already exists in Data for ConfigMap "${session.newName()}"`,
      );
    data.set(key, bytes);
  };
  for (const source of session.args.list('from-file')) {
    const [key, path] = source.includes('=') ? keyAndValue(source, 'file source') : [undefined, source];
    const files = path === '' ? undefined : await session.context.readFiles(path);
    if (files === undefined) throw new KubectlError(`error reading ${path}: no such file or directory`);
    for (const file of files) {
      if (key !== undefined && file.path !== path)
        throw new KubectlError('cannot give a key name for a directory path');
      add(key ?? file.path.replace(/.*[\\/]/s, ''), file.bytes);
    }
  }
  for (const literal of session.args.all('from-literal')) {
    const [key, value] = keyAndValue(literal, 'literal source');
    add(key, encoder.encode(value));
  }
  return [...data];
}

/** Encodes the values in base64. Returns undefined if there are none. */
export function encoded(data: readonly [string, Uint8Array][]): Record<string, string> | undefined {
  const base64 = (bytes: Uint8Array) => btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''));
  return data.length === 0 ? undefined : Object.fromEntries(data.map(([key, bytes]) => [key, base64(bytes)]));
}
