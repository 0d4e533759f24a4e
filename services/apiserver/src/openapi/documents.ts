import { createHash } from 'node:crypto';
import {
  groupVersionOf,
  groupVersions,
  hasType,
  jsonText,
  type KindInfo,
  minorOf,
  releaseOf,
  type Versioned,
} from '@kubelab/api';
import type { Document, Swagger, SwaggerPart, YieldToEventLoop } from './contract.js';
import { encodeSwagger, encodeSwaggerPart } from './gnostic.js';
import { commonTypes, listSchemaName, patchSchema, pathsFor, subresourceBody } from './paths.js';
import { collectSchemas, type Dialect, gvkOf, type Schemas } from './schemas.js';

/** The OpenAPI documents that the apiserver serves. They are built on first use, and then cached. */
export interface Documents {
  /** Names such as `apis/apps/v1`. */
  readonly names: readonly string[];
  v3(name: string, yieldToEventLoop: YieldToEventLoop): Promise<Document | undefined>;
  v2(format: 'json' | 'protobuf', yieldToEventLoop: YieldToEventLoop): Promise<Document>;
}

const infoOf = (cluster: Versioned) => ({ title: 'Kubernetes', version: releaseOf(cluster) });

const builtInByMinor = new Map<number, BuiltInDocuments>();

/** The documents of built-in kinds. All apiservers of a process that have the same version share them. */
function builtInDocuments(cluster: Versioned): BuiltInDocuments {
  const builtIn = builtInByMinor.get(minorOf(cluster)) ?? new BuiltInDocuments(cluster);
  builtInByMinor.set(minorOf(cluster), builtIn);
  return builtIn;
}

class BuiltInDocuments implements Documents {
  readonly names: readonly string[];
  readonly kubernetesVersion: Versioned['kubernetesVersion'];
  readonly #groups: ReturnType<typeof groupVersions>;
  readonly #cache = new Map<string, Promise<Document>>();
  #swagger: Promise<Swagger> | undefined;

  constructor(cluster: Versioned) {
    this.kubernetesVersion = cluster.kubernetesVersion;
    this.#groups = groupVersions(cluster);
    this.names = this.#groups.map(documentName);
  }

  async v3(name: string, yieldToEventLoop: YieldToEventLoop): Promise<Document | undefined> {
    const kinds = this.#groups.find((groupVersion) => documentName(groupVersion) === name)?.kinds;
    if (kinds === undefined) return undefined;
    return this.#memoize(name, async () => {
      const value = await buildV3(this, kinds, yieldToEventLoop);
      return documentFromBytes(Buffer.from(jsonText(value)));
    });
  }

  v2(format: 'json' | 'protobuf', yieldToEventLoop: YieldToEventLoop): Promise<Document> {
    return this.#memoize(format, async () => {
      const value = await this.swagger(yieldToEventLoop);
      await yieldToEventLoop();
      if (format === 'json') return documentFromBytes(Buffer.from(jsonText(value)));
      return documentFromBytes(await encodeSwagger(value, yieldToEventLoop));
    });
  }

  swagger(yieldToEventLoop: YieldToEventLoop): Promise<Swagger> {
    const kinds = this.#groups.flatMap((groupVersion) => groupVersion.kinds);
    this.#swagger ??= buildSwagger(this, kinds, yieldToEventLoop);
    return this.#swagger;
  }

  #memoize(name: string, make: () => Promise<Document>): Promise<Document> {
    const pendingDocument = this.#cache.get(name) ?? make();
    this.#cache.set(name, pendingDocument);
    return pendingDocument;
  }
}

/** The documents of custom resources: one per group and version for v3, and one for all in v2. */
export interface CustomDocuments {
  readonly v3: ReadonlyMap<string, Document>;
  readonly v2: SwaggerPart;
}

/** Cache of v2 documents that contain built-in and custom kinds. */
const mergedDocuments = new WeakMap<SwaggerPart, Map<string, Promise<Document>>>();

/** Combines the documents of the built-in kinds with those of custom resources. */
export function combineDocuments(cluster: Versioned, custom: CustomDocuments): Documents {
  const builtIn = builtInDocuments(cluster);
  if (custom.v3.size === 0 && Object.keys(custom.v2.paths).length === 0) return builtIn;
  return {
    names: [...builtIn.names, ...custom.v3.keys()],
    v3: async (name, yieldToEventLoop) => custom.v3.get(name) ?? builtIn.v3(name, yieldToEventLoop),
    v2: (format, yieldToEventLoop) => {
      const cache = mergedDocuments.get(custom.v2) ?? new Map<string, Promise<Document>>();
      mergedDocuments.set(custom.v2, cache);
      const pendingDocument =
        cache.get(format) ?? mergedSwagger(builtIn, custom.v2, format, yieldToEventLoop);
      cache.set(format, pendingDocument);
      return pendingDocument;
    },
  };
}

async function mergedSwagger(
  builtIn: BuiltInDocuments,
  customPart: SwaggerPart,
  format: 'json' | 'protobuf',
  yieldToEventLoop: YieldToEventLoop,
): Promise<Document> {
  const builtInSwagger = await builtIn.swagger(yieldToEventLoop);
  // Extension servers define Kubernetes' own types too. If a name occurs twice, the built-in one wins.
  const newDefinitions = Object.entries(customPart.definitions).filter(
    ([name]) => builtInSwagger.definitions[name] === undefined,
  );
  const definitions = Object.fromEntries(newDefinitions);
  if (format === 'protobuf') {
    const { body } = await builtIn.v2(format, yieldToEventLoop);
    return documentFromBytes(
      Buffer.concat([
        body,
        await encodeSwaggerPart({ paths: customPart.paths, definitions }, yieldToEventLoop),
      ]),
    );
  }
  const paths = { ...builtInSwagger.paths, ...customPart.paths };
  return makeDocument({
    ...builtInSwagger,
    paths,
    definitions: { ...builtInSwagger.definitions, ...definitions },
  });
}

/** Paths and definitions for kinds whose `schema` names one of the given definitions. */
export function swaggerPartOf(kinds: readonly KindInfo[], definitions: Schemas): SwaggerPart {
  return { paths: Object.fromEntries(kinds.flatMap((kind) => pathsFor('v2', kind))), definitions };
}

/** A v3 document for kinds whose `schema` names one of the given schemas. */
export function assembleV3Document(cluster: Versioned, kinds: readonly KindInfo[], schemas: object): object {
  const paths = Object.fromEntries(kinds.flatMap((kind) => pathsFor('v3', kind)));
  return { openapi: '3.0.0', info: infoOf(cluster), paths, components: { schemas } };
}

export function makeDocument(value: object): Document {
  return documentFromBytes(Buffer.from(jsonText(value)));
}

function documentName(served: { readonly group: string; readonly version: string }): string {
  return `${served.group === '' ? 'api' : 'apis'}/${groupVersionOf(served)}`;
}

function documentFromBytes(bytes: Uint8Array): Document {
  const hash = createHash('sha256').update(bytes).digest('hex').toUpperCase();
  return { body: new Uint8Array(bytes), hash };
}

async function buildV3(
  cluster: Versioned,
  kinds: readonly KindInfo[],
  yieldToEventLoop: YieldToEventLoop,
): Promise<object> {
  const schemas = await buildSchemas(cluster, 'v3', kinds, yieldToEventLoop);
  return {
    openapi: '3.0.0',
    info: infoOf(cluster),
    paths: await buildPaths('v3', kinds, yieldToEventLoop),
    components: { schemas },
  };
}

async function buildSwagger(
  cluster: Versioned,
  kinds: readonly KindInfo[],
  yieldToEventLoop: YieldToEventLoop,
): Promise<Swagger> {
  const definitions = await buildSchemas(cluster, 'v2', kinds, yieldToEventLoop);
  return {
    swagger: '2.0',
    info: infoOf(cluster),
    paths: await buildPaths('v2', kinds, yieldToEventLoop),
    definitions,
  };
}

async function buildPaths(
  dialect: Dialect,
  kinds: readonly KindInfo[],
  yieldToEventLoop: YieldToEventLoop,
): Promise<Record<string, object>> {
  const pathEntries: [string, object][] = [];
  for (const kind of kinds) {
    pathEntries.push(...pathsFor(dialect, kind));
    await yieldToEventLoop();
  }
  return Object.fromEntries(pathEntries);
}

async function buildSchemas(
  cluster: Versioned,
  dialect: Dialect,
  kinds: readonly KindInfo[],
  yieldToEventLoop: YieldToEventLoop,
): Promise<Schemas> {
  const schemas: Schemas = {};
  for (const kind of kinds) {
    collectSchemas(cluster, dialect, kind.schema, schemas, [gvkOf(kind)]);
    await yieldToEventLoop();
  }
  for (const kind of kinds) {
    const list = listSchemaName(kind);
    if (hasType(list))
      collectSchemas(cluster, dialect, list, schemas, [{ ...gvkOf(kind), kind: kind.listKind }]);
    for (const { name, bodyGvk } of kind.subresources.flatMap((sub) => subresourceBody(kind, sub)))
      collectSchemas(cluster, dialect, name, schemas, [bodyGvk]);
  }
  for (const name of commonTypes) collectSchemas(cluster, dialect, name, schemas);
  schemas[patchSchema[0]] = patchSchema[1];
  return schemas;
}
