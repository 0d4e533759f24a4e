import { decodeDocument } from '@kubelab/world';
import { FlagError } from './flags.js';

/**
 * Parses --peers-file, which updates the addresses of other components at run time. Returns the flags of a
 * file such as `{ "format": 1, "flags": { "apiserver": "HOST:PORT,...", "has-standby": true } }` as strings.
 * Throws FlagError if the file has another form, or a flag that is not in `knownFlags`.
 */
export function decodePeersFile(
  data: Uint8Array | string,
  knownFlags: readonly string[],
): Record<string, string> {
  // The arguments are a name for error messages, the JSON, and the supported `format` version.
  const { flags } = decodeDocument('the file', data, 1);
  if (typeof flags !== 'object' || flags === null || Array.isArray(flags))
    throw new FlagError('"flags" must be an object, such as { "apiserver": "127.0.0.1:6454" }');
  const entries = Object.entries(flags).map(([name, value]): [string, string] => {
    if (!knownFlags.includes(name)) throw new FlagError(`this component has no flag --${name}`);
    if (typeof value !== 'string' && typeof value !== 'boolean')
      throw new FlagError(`the value of "${name}" must be a string, or true`);
    return [name, String(value)];
  });
  return Object.fromEntries(entries);
}
