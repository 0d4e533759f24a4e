import { parseArgs } from 'node:util';
import { LiveValue } from '@kubelab/wire';
import type { Address } from '@kubelab/world';
import { messageOf } from '@kubelab/world/helpers';

/** The kind of a flag determines how its text is parsed and the type that start() receives. */
export type FlagKind =
  | 'string'
  | 'path'
  | 'address'
  | 'addresses'
  | 'members'
  | 'int'
  | 'boolean'
  | 'cidr'
  | 'cidrs'
  | 'list';

export interface FlagSpec {
  readonly kind: FlagKind;
  readonly description: string;
  /**
   * The default as text. A flag without a default is required, except for booleans, which default to false.
   */
  readonly default?: string;
  /**
   * Whether --peers-file can update the flag at run time, as for flags that list other components. The parsed
   * value is then wrapped in a `LiveValue`.
   */
  readonly isReloadable?: true;
}

interface FlagValues {
  string: string;
  path: string;
  address: Address;
  addresses: readonly Address[];
  /** `etcd-raft-0=HOST:PORT,...` */
  members: Readonly<Record<string, Address>>;
  int: number;
  boolean: boolean;
  cidr: string;
  /** One range, or one of each IP family, separated by a comma. */
  cidrs: string;
  list: readonly string[];
}

export type Flags<S extends Readonly<Record<string, FlagSpec>>> = {
  readonly [N in keyof S]: S[N] extends { readonly isReloadable: true }
    ? LiveValue<FlagValues[S[N]['kind']]>
    : FlagValues[S[N]['kind']];
};

/** The command line is invalid. The process prints one line and exits with code 2. */
export class FlagError extends Error {
  override readonly name = 'FlagError';
}

/**
 * Parses a command line. `fileValues` has the values from --peers-file, which override the command line.
 * Throws FlagError with the name of the flag and the expected value.
 */
export function parseFlags<S extends Readonly<Record<string, FlagSpec>>>(
  specs: S,
  args: readonly string[],
  fileValues?: Readonly<Record<string, string>>,
): Flags<S> {
  const commandLineValues = parseRawFlags(specs, args);
  const values: Record<string, unknown> = {};
  for (const [name, spec] of Object.entries(specs)) {
    const defaultText = spec.default ?? (spec.kind === 'boolean' ? 'false' : undefined);
    // The command line may be older than the file, so a flag that the file leaves out has its default.
    const ignoresCommandLine =
      fileValues !== undefined && spec.isReloadable === true && defaultText !== undefined;
    const text =
      fileValues?.[name] ?? (ignoresCommandLine ? defaultText : (commandLineValues[name] ?? defaultText));
    if (text === undefined) throw new FlagError(`--${name} is required: ${spec.description}`);
    const value = parseValue(name, spec.kind, text);
    values[name] = spec.isReloadable === true ? new LiveValue(value) : value;
  }
  if (!hasAllFlags(specs, values)) throw new FlagError('a flag is missing');
  return values;
}

/**
 * Copies the values in `updatedFlags` to the flags that can change at run time. Returns the names of the
 * flags that changed.
 */
export function updateFlags<S extends Readonly<Record<string, FlagSpec>>>(
  flags: Flags<S>,
  updatedFlags: Flags<S>,
): string[] {
  return Object.entries(flags).flatMap(([name, value]) => {
    const updatedValue: unknown = updatedFlags[name];
    if (!(value instanceof LiveValue && updatedValue instanceof LiveValue)) return [];
    const previousValue: unknown = value.current;
    value.set(updatedValue.current);
    return value.current === previousValue ? [] : [name];
  });
}

function hasAllFlags<S extends Readonly<Record<string, FlagSpec>>>(
  specs: S,
  values: object,
): values is Flags<S> {
  return Object.keys(specs).every((name) => name in values);
}

function parseRawFlags(
  specs: Readonly<Record<string, FlagSpec>>,
  args: readonly string[],
): Record<string, string> {
  const options = Object.fromEntries(
    Object.entries(specs).map(([name, spec]) => [
      name,
      { type: spec.kind === 'boolean' ? 'boolean' : 'string' } as const,
    ]),
  );
  try {
    const { values } = parseArgs({ args: [...args], options, strict: true, allowPositionals: false });
    return Object.fromEntries(Object.entries(values).map(([name, value]) => [name, String(value)]));
  } catch (error) {
    throw new FlagError(messageOf(error));
  }
}

function parseValue(name: string, kind: FlagKind, text: string): FlagValues[FlagKind] {
  switch (kind) {
    case 'string':
    case 'path':
      return text;
    case 'boolean':
      return text === 'true';
    case 'int':
      if (!/^-?\d+$/.test(text)) throw new FlagError(`--${name} must be a whole number, not '${text}'`);
      return Number(text);
    case 'address':
      return parseAddress(name, text);
    case 'addresses':
      return text === '' ? [] : text.split(',').map((part) => parseAddress(name, part));
    case 'members':
      return Object.fromEntries(text === '' ? [] : text.split(',').map((part) => parseMember(name, part)));
    case 'cidr':
      if (!ipv4CidrPattern.test(text))
        throw new FlagError(`--${name} must be a CIDR like 10.96.0.0/16, not '${text}'`);
      return text;
    case 'cidrs':
      if (!isOneOfEachFamily(text.split(',')))
        throw new FlagError(
          `--${name} must be a CIDR like 10.96.0.0/16, or one of each IP family like ` +
            `10.96.0.0/16,fd00:96::/112, not '${text}'`,
        );
      return text;
    case 'list':
      return text === '' ? [] : text.split(',');
    default:
      return kind satisfies never;
  }
}

const ipv4CidrPattern = /^(\d{1,3}\.){3}\d{1,3}\/\d{1,2}$/;
const ipv6CidrPattern = /^(?=.*:)[\da-f:]+(\d{1,3}(\.\d{1,3}){3})?\/\d{1,3}$/i;

function isOneOfEachFamily(ranges: readonly string[]): boolean {
  const families = ranges.map((range) =>
    [ipv4CidrPattern, ipv6CidrPattern].findIndex((family) => family.test(range)),
  );
  return !families.includes(-1) && new Set(families).size === families.length;
}

function parseAddress(name: string, text: string): Address {
  const match = /^\[?([^\]]+?)\]?:(\d{1,5})$/.exec(text);
  const [, host, port] = match ?? [];
  if (host === undefined || Number(port) > 65_535)
    throw new FlagError(`--${name} must be HOST:PORT, not '${text}'`);
  return { host, port: Number(port) };
}

function parseMember(name: string, text: string): [string, Address] {
  const separatorIndex = text.indexOf('=');
  if (separatorIndex < 1) throw new FlagError(`--${name} must be NAME=HOST:PORT,..., not '${text}'`);
  return [text.slice(0, separatorIndex), parseAddress(name, text.slice(separatorIndex + 1))];
}

/** Returns the text of --help. */
export function helpText(
  command: string,
  description: string,
  specs: Readonly<Record<string, FlagSpec>>,
  example: string,
): string {
  const width = Math.max(...Object.keys(specs).map((name) => name.length));
  const lines = Object.entries(specs).map(([name, spec]) => {
    const defaultText =
      spec.default === undefined
        ? spec.kind === 'boolean'
          ? ''
          : ' (required)'
        : ` (default ${spec.default || 'none'})`;
    return `  --${name.padEnd(width)}  ${spec.description}${defaultText}`;
  });
  return [
    description,
    '',
    `Usage: ${command} [FLAGS]`,
    '',
    ...lines,
    '',
    'Example:',
    `  ${command} ${example}`,
    '',
  ].join('\n');
}
