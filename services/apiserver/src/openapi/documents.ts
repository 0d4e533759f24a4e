import { createHash } from 'node:crypto';
import {
  groupVersionOf,
  groupVersions,
  hasType,
  jsonText,
  type KindInfo,
  kubernetesVersion,
} from '@kubelab/api';
import type { Document, Swagger, SwaggerPart, Turn } from './contract.js';
import { encodeMore, encodeSwagger } from './gnostic.js';
import { commonTypes, listSchema, patchSchema, pathsFor, subresourceBody } from './paths.js';
import { collect, type Dialect, gvk, type Schemas } from './schemas.js';

export interface Documents {
  /** Names such as `apis/apps/v1`. */
  readonly names: readonly string[];
  v3(name: string, turn: Turn): Promise<Document | undefined>;
  v2(form: 'json' | 'protobuf', turn: Turn): Promise<Document>;
}

const info = { title: 'Kubernetes', version: kubernetesVersion.release };

let sharedTables: Tables | undefined;

/** The documents of built-in kinds. All apiservers of a process share them. */
function tableDocuments(): Tables {
  sharedTables ??= new Tables();
  return sharedTables;
}

class Tables implements Documents {
  readonly #groups = groupVersions();
  readonly #made = new Map<string, Promise<Document>>();
  #swagger: Promise<Swagger> | undefined;
  readonly names = this.#groups.map(documentName);

  async v3(name: string, turn: Turn): Promise<Document | undefined> {
    const kinds = this.#groups.find((groupVersion) => documentName(groupVersion) === name)?.kinds;
    if (kinds === undefined) return undefined;
    return this.#once(name, async () => {
      const value = await openapiV3(kinds, turn);
      return document(Buffer.from(jsonText(value)));
    });
  }

  v2(form: 'json' | 'protobuf', turn: Turn): Promise<Document> {
    return this.#once(form, async () => {
      const value = await this.swagger(turn);
      await turn();
      if (form === 'json') return document(Buffer.from(jsonText(value)));
      return document(await encodeSwagger(value, turn));
    });
  }

  swagger(turn: Turn): Promise<Swagger> {
    const kinds = this.#groups.flatMap((groupVersion) => groupVersion.kinds);
    this.#swagger ??= swaggerOf(kinds, turn);
    return this.#swagger;
  }

  #once(name: string, make: () => Promise<Document>): Promise<Document> {
    const known = this.#made.get(name) ?? make();
    this.#made.set(name, known);
    return known;
  }
}

/** The documents of custom resources: one per group and version for v3, and one for all in v2. */
export interface CustomDocuments {
  readonly v3: ReadonlyMap<string, Document>;
  readonly v2: SwaggerPart;
}

/** Cache of v2 documents that contain built-in and custom kinds. */
const mergedDocuments = new WeakMap<SwaggerPart, Map<string, Promise<Document>>>();

export function documentsWith(custom: CustomDocuments): Documents {
  const tables = tableDocuments();
  if (custom.v3.size === 0 && Object.keys(custom.v2.paths).length === 0) return tables;
  return {
    names: [...tables.names, ...custom.v3.keys()],
    v3: async (name, turn) => custom.v3.get(name) ?? tables.v3(name, turn),
    v2: (form, turn) => {
      const made = mergedDocuments.get(custom.v2) ?? new Map<string, Promise<Document>>();
      mergedDocuments.set(custom.v2, made);
      const known = made.get(form) ?? swaggerWith(tables, custom.v2, form, turn);
      made.set(form, known);
      return known;
    },
  };
}

async function swaggerWith(
  tables: Tables,
  more: SwaggerPart,
  form: 'json' | 'protobuf',
  turn: Turn,
): Promise<Document> {
  const all = await tables.swagger(turn);
  // Extension servers define Kubernetes' own types too. If a name occurs twice, the built-in one wins.
  const added = Object.entries(more.definitions).filter(([name]) => all.definitions[name] === undefined);
  const definitions = Object.fromEntries(added);
  if (form === 'protobuf') {
    const { body } = await tables.v2(form, turn);
    return document(Buffer.concat([body, await encodeMore({ paths: more.paths, definitions }, turn)]));
  }
  const paths = { ...all.paths, ...more.paths };
  return makeDocument({ ...all, paths, definitions: { ...all.definitions, ...definitions } });
}

/** Paths and definitions for kinds whose `schema` names one of the given definitions. */
export function swaggerPartOf(kinds: readonly KindInfo[], definitions: Schemas): SwaggerPart {
  return { paths: Object.fromEntries(kinds.flatMap((kind) => pathsFor('v2', kind))), definitions };
}

/** A v3 document for kinds whose `schema` names one of the given schemas. */
export function documentOf(kinds: readonly KindInfo[], schemas: object): object {
  const paths = Object.fromEntries(kinds.flatMap((kind) => pathsFor('v3', kind)));
  return { openapi: '3.0.0', info, paths, components: { schemas } };
}

export function makeDocument(value: object): Document {
  return document(Buffer.from(jsonText(value)));
}

function documentName(served: { readonly group: string; readonly version: string }): string {
  return `${served.group === '' ? 'api' : 'apis'}/${groupVersionOf(served)}`;
}

function document(bytes: Uint8Array): Document {
  const hash = createHash('sha256').update(bytes).digest('hex').toUpperCase();
  return { body: new Uint8Array(bytes), hash };
}

async function openapiV3(kinds: readonly KindInfo[], turn: Turn): Promise<object> {
  const schemas = await allSchemas('v3', kinds, turn);
  return {
    openapi: '3.0.0',
    info,
    paths: await allPaths('v3', kinds, turn),
    components: { schemas },
  };
}

async function swaggerOf(kinds: readonly KindInfo[], turn: Turn): Promise<Swagger> {
  const definitions = await allSchemas('v2', kinds, turn);
  return { swagger: '2.0', info, paths: await allPaths('v2', kinds, turn), definitions };
}

async function allPaths(
  dialect: Dialect,
  kinds: readonly KindInfo[],
  turn: Turn,
): Promise<Record<string, object>> {
  const all: [string, object][] = [];
  for (const kind of kinds) {
    all.push(...pathsFor(dialect, kind));
    await turn();
  }
  return Object.fromEntries(all);
}

async function allSchemas(dialect: Dialect, kinds: readonly KindInfo[], turn: Turn): Promise<Schemas> {
  const schemas: Schemas = {};
  for (const kind of kinds) {
    collect(dialect, kind.schema, schemas, [gvk(kind)]);
    await turn();
  }
  for (const kind of kinds) {
    const list = listSchema(kind);
    if (hasType(list)) collect(dialect, list, schemas, [{ ...gvk(kind), kind: kind.listKind }]);
    for (const { name, of } of kind.subresources.flatMap((sub) => subresourceBody(kind, sub)))
      collect(dialect, name, schemas, [of]);
  }
  for (const name of commonTypes) collect(dialect, name, schemas);
  schemas[patchSchema[0]] = patchSchema[1];
  return schemas;
}
