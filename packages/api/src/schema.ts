// The type registry: the fields of each API type, as decoding, defaulting and patching need them.

import { schema as table } from './generated/schema.js';
import { internString } from './json/intern-string.js';

export type ScalarType =
  | 'string'
  | 'boolean'
  | 'number'
  | 'int32'
  | 'int64'
  | 'time'
  | 'microTime'
  | 'bytes'
  | 'quantity'
  | 'intOrString'
  | 'any';

/**
 * The type of a field. `is` discriminates the union, and `of` is the type of a list's items or a map's
 * values.
 */
export type FieldType =
  | { readonly is: 'scalar'; readonly scalar: ScalarType }
  | { readonly is: 'list'; readonly of: FieldType }
  | { readonly is: 'map'; readonly of: FieldType; readonly isAtomic?: boolean }
  | { readonly is: 'object'; readonly name: string; readonly isAtomic?: boolean };

/**
 * The type of values without a schema: objects are merged by field, and lists are atomic (like
 * structured-merge-diff's deduced type).
 */
export const schemalessType: FieldType = {
  is: 'map',
  get of() {
    return schemalessType;
  },
};

/** A field from Kubernetes' OpenAPI documents. */
export interface Field {
  readonly name: string;
  readonly type: FieldType;
  readonly required: boolean;
  /** x-kubernetes-list-type. `atomic` also marks maps and objects that are replaced as a whole. */
  readonly listType: 'map' | 'set' | 'atomic' | undefined;
  /** x-kubernetes-list-map-keys */
  readonly mapKeys: readonly string[];
  /** x-kubernetes-patch-merge-key, and the strategies of strategic merge patch. */
  readonly mergeKey: string | undefined;
  readonly strategies: readonly string[];
  /** The default in the schema of a custom resource. The defaults of built-in types are in `rules/`. */
  readonly fallback?: unknown;
  /** The Kubernetes minor version that added the field, if the field is newer than its type. */
  readonly since?: number | undefined;
  /**
   * The Kubernetes minor versions in which the field is required. Set only if the supported versions differ.
   */
  readonly requiredIn?: readonly number[] | undefined;
}

export type ObjectType = ReadonlyMap<string, Field>;

const typeCache = new Map<string, ObjectType>();
/** Types that are made when they are first used. */
const lazyTypes = new Map<string, () => ObjectType>();
const emptyType: ObjectType = new Map();

/**
 * Returns the fields of a type, or an empty map for an unknown type. Each type is parsed on first use, so
 * that programs start quickly.
 */
export function objectType(name: string): ObjectType {
  const cachedType = typeCache.get(name);
  if (cachedType !== undefined) return cachedType;
  const buildType = lazyTypes.get(name);
  if (buildType !== undefined) {
    const builtType = buildType();
    typeCache.set(name, builtType);
    return builtType;
  }
  // The generated table lists each type's fields as `NAME TYPE OPTION...`, separated by semicolons.
  const text = table[name];
  if (text === undefined) return emptyType;
  const fields = new Map(
    text === ''
      ? []
      : text.split(';').map((line) => {
          const field = parseField(line);
          return [field.name, field] as const;
        }),
  );
  typeCache.set(name, fields);
  return fields;
}

export function hasType(name: string): boolean {
  return table[name] !== undefined;
}

/** Adds a type of a custom resource. Its name must be unique. */
export function defineType(name: string, buildType: () => ObjectType): void {
  lazyTypes.set(name, buildType);
}

export function unregisterTypes(names: readonly string[]): void {
  for (const name of names) {
    lazyTypes.delete(name);
    typeCache.delete(name);
  }
}

function parseField(line: string): Field {
  const [name = '', type = 'any', ...options] = line.split(' ');
  const optionValue = (prefix: string) =>
    options.find((option) => option.startsWith(`${prefix}=`))?.slice(prefix.length + 1);
  const mapKeys = optionValue('map')?.split(',').map(internString) ?? [];
  return {
    name: internString(name),
    type: parseType(type),
    required: options.includes('required'),
    listType:
      mapKeys.length > 0
        ? 'map'
        : options.includes('set')
          ? 'set'
          : options.includes('atomic')
            ? 'atomic'
            : undefined,
    mapKeys,
    mergeKey: optionValue('merge'),
    strategies: optionValue('strategy')?.split(',') ?? [],
    since: Number(optionValue('since')) || undefined,
    requiredIn: optionValue('requiredIn')?.split(',').map(Number),
  };
}

function parseType(text: string): FieldType {
  if (text.startsWith('[]')) return { is: 'list', of: parseType(text.slice(2)) };
  if (text.startsWith('{}')) return { is: 'map', of: parseType(text.slice(2)) };
  if (text.startsWith('@')) return { is: 'object', name: internString(text.slice(1)) };
  return { is: 'scalar', scalar: scalarTypes.find((scalar) => scalar === text) ?? 'any' };
}

const scalarTypes: readonly ScalarType[] = [
  'string',
  'boolean',
  'number',
  'int32',
  'int64',
  'time',
  'microTime',
  'bytes',
  'quantity',
  'intOrString',
  'any',
];
