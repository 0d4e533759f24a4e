import { groupVersionOf, isKindNamed, isObject, type KindInfo } from '@kubelab/api';
import { KubectlError } from '../contract.js';
import { fetchServedKinds, resolveKind } from '../discovery.js';
import type { Session, Verb } from '../session.js';

/** The parts of an OpenAPI v3 schema that `kubectl explain` shows. */
interface Schema {
  readonly $ref?: string;
  readonly allOf?: readonly Schema[];
  readonly type?: string;
  readonly description?: string;
  readonly items?: Schema;
  readonly additionalProperties?: Schema;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly enum?: readonly string[];
  readonly 'x-kubernetes-group-version-kind'?: readonly Pick<KindInfo, 'group' | 'kind'>[];
}

type Schemas = ReadonlyMap<string, Schema>;

export const explain: Verb = {
  name: 'explain',
  usage: 'TYPE[.FIELD...]',
  flags: ['--recursive', '--api-version=GROUP/VERSION'],
  async run(session) {
    const [type, ...path] = session.args.positionals[0]?.split('.') ?? [];
    if (type === undefined)
      throw new KubectlError('you must specify the type of resource to explain, for example pod.spec');
    if (session.args.positionals.length > 1)
      throw new KubectlError('We accept only this format: explain RESOURCE');
    const version = session.args.text('api-version');
    const kind = version
      ? (await fetchServedKinds(session)).find(
          (candidate) => isKindNamed(candidate, type.toLowerCase()) && groupVersionOf(candidate) === version,
        )
      : await resolveKind(session, type);
    if (kind === undefined) throw new KubectlError(`the server doesn't have a resource type "${type}"`);
    const schemas = await fetchSchemas(session, kind);
    const field = fieldAt(schemas, kind, path);
    if (kind.group !== '') session.print(`GROUP:      ${kind.group}`);
    session.print(`KIND:       ${kind.kind}\nVERSION:    ${kind.version}\n`);
    if (path.length > 0) session.print(`FIELD: ${path.at(-1)} <${typeText(schemas, field)}>`);
    if (path.length > 0)
      session.print(field.enum ? `ENUM:\n${wrapAndIndent(enumValuesOf(field).join('\n'))}\n` : '\n');
    session.print(`DESCRIPTION:\n${wrapAndIndent(descriptionOf(schemas, field) || '<empty>')}`);
    const lines = fieldLines(schemas, field, session.args.isEnabled('recursive') ? [] : undefined);
    if (lines.length > 0) session.print(['FIELDS:', ...lines].join('\n'));
    session.print('');
  },
};

/**
 * Lists a schema's fields with their descriptions. If `parents` is given (--recursive), lists nested fields
 * instead of descriptions, and uses `parents` to stop at recursive types.
 */
function fieldLines(schemas: Schemas, field: Schema, parents: readonly Schema[] | undefined): string[] {
  const element = elementOf(schemas, field);
  if (parents?.includes(element)) return [];
  const { properties = {}, required = [] } = element;
  return Object.entries(properties)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([name, schema]) => [
      `  ${name}\t<${typeText(schemas, schema)}>${required.includes(name) ? ' -required-' : ''}`,
      ...(schema.enum
        ? [`  enum: ${enumValuesOf(schema).slice(0, 4).join(', ')}${schema.enum.length > 4 ? ', ....' : ''}`]
        : []),
      ...(parents
        ? fieldLines(schemas, schema, [...parents, element]).map((line) => `  ${line}`)
        : [`${wrapAndIndent(schema.description ?? '<no description>')}\n`]),
    ]);
}

const enumValuesOf = (schema: Schema) => (schema.enum ?? []).map((value) => (value === '' ? '""' : value));

/** The description of a field, followed by that of its type. */
function descriptionOf(schemas: Schemas, fieldSchema: Schema): string {
  const {
    description,
    allOf = [],
    items,
    additionalProperties,
  } = schemas.get(fieldSchema.$ref ?? '') ?? fieldSchema;
  const nestedDescriptions = [...allOf, items, additionalProperties].map((schema) =>
    schema ? descriptionOf(schemas, schema) : '',
  );
  return (description ? `${description}\n` : '') + nestedDescriptions.join('');
}

async function fetchSchemas(session: Session, { group, version }: KindInfo): Promise<Schemas> {
  const document = await session.send({
    method: 'GET',
    path: `/openapi/v3/${group === '' ? 'api' : `apis/${group}`}/${version}`,
  });
  const schemas =
    isObject(document) && isObject(document.components) ? document.components.schemas : undefined;
  return new Map(
    Object.entries(schemas ?? {}).map(([name, schema]) => [
      `#/components/schemas/${name}`,
      isObject(schema) ? schema : {},
    ]),
  );
}

function fieldAt(schemas: Schemas, { group, kind }: KindInfo, path: readonly string[]): Schema {
  const rootSchema = [...schemas.values()].find((schema) =>
    schema['x-kubernetes-group-version-kind']?.some((gvk) => gvk.group === group && gvk.kind === kind),
  );
  if (rootSchema === undefined) throw new KubectlError(`the server has no schema of ${kind}`);
  return path.reduce((parent, name) => {
    const field = new Map(Object.entries(elementOf(schemas, parent).properties ?? {})).get(name);
    if (field === undefined) throw new KubectlError(`field "${name}" does not exist`);
    return field;
  }, rootSchema);
}

/** Follows references, lists and maps to the schema that has fields. */
function elementOf(schemas: Schemas, schema: Schema): Schema {
  const nestedSchema =
    schemas.get(schema.$ref ?? '') ?? schema.items ?? schema.additionalProperties ?? schema.allOf?.[0];
  return nestedSchema === undefined || schema.properties !== undefined
    ? schema
    : elementOf(schemas, nestedSchema);
}

function typeText(schemas: Schemas, schema: Schema): string {
  if (schema.items) return `[]${typeText(schemas, schema.items)}`;
  if (schema.additionalProperties) return `map[string]${typeText(schemas, schema.additionalProperties)}`;
  const reference = schema.$ref ?? schema.allOf?.[0]?.$ref;
  const { type = 'object' } = schemas.get(reference ?? '') ?? schema;
  return type === 'object' ? (reference?.split('.').at(-1) ?? 'Object') : type;
}

function wrapAndIndent(text: string): string {
  return text
    .split('\n')
    .flatMap((line) => line.match(/\S.{0,75}(?=\s|$)|\S+/g) ?? [''])
    .map((line) => `    ${line}`)
    .join('\n');
}
