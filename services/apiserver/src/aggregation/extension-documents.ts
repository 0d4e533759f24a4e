import { hasType, isObject } from '@kubelab/api';
import type { Document, SwaggerPart } from '../openapi/contract.js';
import { type CustomDocuments, makeDocument } from '../openapi/documents.js';
import { collectSchemas, type Schemas } from '../openapi/schemas.js';

/** The OpenAPI documents of one group and version that an extension server serves. */
export interface ExtensionDocuments {
  /** Absent if the server has none. */
  readonly v3: Document | undefined;
  readonly v2: SwaggerPart;
}

const definitionPrefix = '#/definitions/';

/**
 * Parses the OpenAPI documents of an extension server. The v2 document is reduced to the paths under
 * `apiPath`, which is `/apis/GROUP/VERSION`.
 */
export function parseExtensionDocuments(apiPath: string, v2: unknown, v3: unknown): ExtensionDocuments {
  const isV3 = isObject(v3) && isObject(v3.paths);
  return { v3: isV3 ? makeDocument(v3) : undefined, v2: swaggerPartOf(apiPath, v2) };
}

/**
 * The paths below `apiPath`, and the definitions to which they refer. For Kubernetes' own types, this
 * server's definitions are used.
 */
function swaggerPartOf(apiPath: string, document: unknown): SwaggerPart {
  const { paths, definitions } = isObject(document) ? document : {};
  const apiPaths = Object.fromEntries(
    Object.entries(isObject(paths) ? paths : {}).flatMap(([path, item]) =>
      isObject(item) && `${path}/`.startsWith(`${apiPath}/`) ? [[path, item]] : [],
    ),
  );
  const schemas: Schemas = {};
  const pendingRefs = referencesIn(apiPaths);
  for (let name = pendingRefs.pop(); name !== undefined; name = pendingRefs.pop()) {
    if (name in schemas) continue;
    if (hasType(name)) {
      collectSchemas({}, 'v2', name, schemas);
      continue;
    }
    schemas[name] = isObject(definitions) ? (definitions[name] ?? {}) : {};
    pendingRefs.push(...referencesIn(schemas[name]));
  }
  return { paths: apiPaths, definitions: schemas };
}

function referencesIn(value: unknown): string[] {
  if (Array.isArray(value)) return value.flatMap(referencesIn);
  if (!isObject(value)) return [];
  return Object.entries(value).flatMap(([key, inner]) =>
    key === '$ref' && typeof inner === 'string' && inner.startsWith(definitionPrefix)
      ? [inner.slice(definitionPrefix.length)]
      : referencesIn(inner),
  );
}

/**
 * Adds the documents of extension servers, keyed by names such as `apis/metrics.k8s.io/v1beta1`, to those of
 * custom resources.
 */
export function withExtensions(
  customDocuments: CustomDocuments,
  extensions: ReadonlyMap<string, ExtensionDocuments>,
): CustomDocuments {
  const v3 = [...extensions].flatMap(([name, { v3: document }]) =>
    document === undefined ? [] : [[name, document] as const],
  );
  const v2Parts = [...extensions.values()].map(({ v2 }) => v2);
  return {
    v3: new Map([...customDocuments.v3, ...v3]),
    v2: {
      paths: Object.assign({}, ...v2Parts.map(({ paths }) => paths), customDocuments.v2.paths),
      definitions: Object.assign(
        {},
        ...v2Parts.map(({ definitions }) => definitions),
        customDocuments.v2.definitions,
      ),
    },
  };
}
