// Builds the `paths` section of the OpenAPI v2 and v3 documents.

import { groupVersionOf, hasType, type KindInfo, type SubresourceInfo } from '@kubelab/api';
import { type Dialect, gvkOf, schemaRef } from './schemas.js';

type QueryType = 'string' | 'integer' | 'boolean';

const listParameters: Readonly<Record<string, QueryType>> = {
  allowWatchBookmarks: 'boolean',
  continue: 'string',
  fieldSelector: 'string',
  labelSelector: 'string',
  limit: 'integer',
  resourceVersion: 'string',
  resourceVersionMatch: 'string',
  sendInitialEvents: 'boolean',
  timeoutSeconds: 'integer',
};
const writeParameters: Readonly<Record<string, QueryType>> = {
  dryRun: 'string',
  fieldManager: 'string',
  fieldValidation: 'string',
};
const deleteParameters: Readonly<Record<string, QueryType>> = {
  dryRun: 'string',
  gracePeriodSeconds: 'integer',
  orphanDependents: 'boolean',
  propagationPolicy: 'string',
};
/** Query parameters by x-kubernetes-action. */
const parametersByAction: Readonly<Record<string, Readonly<Record<string, QueryType>>>> = {
  list: { ...listParameters, watch: 'boolean' },
  post: writeParameters,
  put: writeParameters,
  patch: { ...writeParameters, force: 'boolean' },
  delete: deleteParameters,
  deletecollection: { ...listParameters, ...deleteParameters },
};

const bodyMediaTypes = ['application/json', 'application/yaml', 'application/vnd.kubernetes.protobuf'];
const responseTypes = ['application/json', 'application/yaml'];
const patchTypes = [
  'application/json-patch+json',
  'application/merge-patch+json',
  'application/strategic-merge-patch+json',
  'application/apply-patch+yaml',
];
const metaPrefix = 'io.k8s.apimachinery.pkg.apis.meta.v1';

/** HTTP method and x-kubernetes-action of each verb in discovery. */
const operationsByVerb: Readonly<Record<string, readonly [method: string, action: string]>> = {
  list: ['get', 'list'],
  create: ['post', 'post'],
  deletecollection: ['delete', 'deletecollection'],
  get: ['get', 'get'],
  update: ['put', 'put'],
  patch: ['patch', 'patch'],
  delete: ['delete', 'delete'],
};
const collectionVerbs = ['list', 'create', 'deletecollection'];

/** All paths of a kind, with their operations. */
export function pathsFor(dialect: Dialect, kind: KindInfo): [string, object][] {
  const root = kind.group === '' ? '/api' : '/apis';
  const base = `${root}/${groupVersionOf(kind)}`;
  const collectionPath = `${base}${kind.namespaced ? '/namespaces/{namespace}' : ''}/${kind.resource}`;
  const verbs = kind.verbs.filter((verb) => operationsByVerb[verb] !== undefined);
  const context = { dialect, kind, hasName: false, schema: kind.schema, bodyGvk: gvkOf(kind) };
  const pathEntries: [string, object][] = [
    [
      collectionPath,
      buildPathItem(
        context,
        verbs.filter((verb) => collectionVerbs.includes(verb)),
      ),
    ],
  ];
  const objectVerbs = verbs.filter((verb) => !collectionVerbs.includes(verb));
  if (objectVerbs.length > 0)
    pathEntries.push([`${collectionPath}/{name}`, buildPathItem({ ...context, hasName: true }, objectVerbs)]);
  if (kind.namespaced && verbs.includes('list'))
    pathEntries.push([
      `${base}/${kind.resource}`,
      buildPathItem({ ...context, allNamespaces: true }, ['list']),
    ]);
  for (const subresource of kind.subresources)
    for (const { name: schema, bodyGvk } of subresourceBody(kind, subresource))
      pathEntries.push([
        `${collectionPath}/{name}/${subresource.name}`,
        buildPathItem({ ...context, hasName: true, schema, bodyGvk }, subresource.verbs),
      ]);
  return pathEntries;
}

/** The type of a subresource's body. Streams and proxies have none. */
export function subresourceBody(
  kind: KindInfo,
  subresource: SubresourceInfo,
): { name: string; bodyGvk: ReturnType<typeof gvkOf> }[] {
  if (subresource.kind === undefined) return [{ name: kind.schema, bodyGvk: gvkOf(kind) }];
  const bodyGvk = {
    group: subresource.group ?? kind.group,
    version: subresource.version ?? kind.version,
    kind: subresource.kind,
  };
  const name = subresourceSchemaName(bodyGvk);
  return name === undefined ? [] : [{ name, bodyGvk }];
}

/** Returns names such as `io.k8s.api.core.v1.PodList`. Some kinds have no such type. */
export function listSchemaName({ schema, listKind }: KindInfo): string {
  return `${schema.slice(0, schema.lastIndexOf('.'))}.${listKind}`;
}

/** Returns undefined for streams and proxies, whose bodies have no type. */
function subresourceSchemaName({ group, version, kind }: ReturnType<typeof gvkOf>): string | undefined {
  const name = `io.k8s.api.${group === '' ? 'core' : (group.split('.')[0] ?? group)}.${version}.${kind}`;
  return hasType(name) ? name : undefined;
}

interface PathContext {
  readonly dialect: Dialect;
  readonly kind: KindInfo;
  readonly hasName: boolean;
  readonly allNamespaces?: boolean;
  readonly schema: string;
  readonly bodyGvk: ReturnType<typeof gvkOf>;
}

function buildPathItem(context: PathContext, verbs: readonly string[]): object {
  const { dialect, kind, hasName, allNamespaces } = context;
  const pathParameters = [
    ...(hasName ? ['name'] : []),
    ...(kind.namespaced && allNamespaces !== true ? ['namespace'] : []),
  ];
  return {
    ...Object.fromEntries(
      verbs.flatMap((verb) => {
        const methodAndAction = operationsByVerb[verb];
        return methodAndAction === undefined
          ? []
          : [[methodAndAction[0], buildOperation(context, methodAndAction[1])]];
      }),
    ),
    parameters: [
      ...pathParameters.map((name) => buildParameter(dialect, name, 'path', 'string')),
      buildParameter(dialect, 'pretty', 'query', 'string'),
    ],
  };
}

function buildOperation(context: PathContext, action: string): object {
  const { dialect, kind, schema, bodyGvk, allNamespaces } = context;
  const scope = kind.namespaced && allNamespaces !== true ? 'Namespaced' : '';
  const body = bodyOf(action, schema, kind);
  const response = responseSchemaOf(action, schema, kind);
  const parameters: object[] = Object.entries(parametersByAction[action] ?? {}).map(([name, type]) =>
    buildParameter(dialect, name, 'query', type),
  );
  const commonFields = {
    tags: [tagOf(kind)],
    operationId: `${action}${tagOf(kind)}${scope}${bodyGvk.kind}${allNamespaces === true ? 'ForAllNamespaces' : ''}`,
    'x-kubernetes-action': action,
    'x-kubernetes-group-version-kind': bodyGvk,
  };
  const refTo = (name: string) => schemaRef(dialect, name);
  if (dialect === 'v2') {
    if (body !== undefined)
      parameters.push({ in: 'body', name: 'body', required: body.required, schema: refTo(body.schema) });
    return {
      ...commonFields,
      consumes: body?.types ?? ['*/*'],
      produces: responseTypes,
      schemes: ['https'],
      parameters,
      responses: { 200: { description: 'OK', schema: refTo(response) } },
    };
  }
  const buildContent = (types: readonly string[], name: string) =>
    Object.fromEntries(types.map((type) => [type, { schema: refTo(name) }]));
  return {
    ...commonFields,
    // Go omits an empty list when it encodes a document, so the document would change in a round trip.
    ...(parameters.length === 0 ? {} : { parameters }),
    ...(body === undefined
      ? {}
      : { requestBody: { content: buildContent(body.types, body.schema), required: body.required } }),
    responses: { 200: { description: 'OK', content: buildContent(responseTypes, response) } },
  };
}

function tagOf({ group, version }: KindInfo): string {
  return `${group === '' ? 'core' : group.replace('.k8s.io', '')}_${version}`;
}

function bodyOf(
  action: string,
  schema: string,
  kind: KindInfo,
): { schema: string; types: readonly string[]; required: boolean } | undefined {
  if (action === 'post' || action === 'put') return { schema, types: bodyMediaTypes, required: true };
  // kubectl uses this list to decide whether a kind supports strategic merge patches.
  const supportedPatchTypes =
    kind.custom === undefined ? patchTypes : patchTypes.filter((type) => !/strategic/.test(type));
  if (action === 'patch')
    return { schema: `${metaPrefix}.Patch`, types: supportedPatchTypes, required: true };
  if (action === 'delete' || action === 'deletecollection')
    return { schema: `${metaPrefix}.DeleteOptions`, types: bodyMediaTypes, required: false };
  return undefined;
}

function responseSchemaOf(action: string, schema: string, kind: KindInfo): string {
  if (action === 'list') {
    const list = listSchemaName(kind);
    return hasType(list) ? list : schema;
  }
  return action === 'delete' || action === 'deletecollection' ? `${metaPrefix}.Status` : schema;
}

function buildParameter(dialect: Dialect, name: string, location: 'path' | 'query', type: QueryType): object {
  const required = location === 'path' ? { required: true } : {};
  const value = { type, uniqueItems: true };
  return dialect === 'v2'
    ? { name, in: location, ...required, ...value }
    : { name, in: location, ...required, schema: value };
}

/** Types of request and response bodies that all kinds share. */
export const commonTypes: readonly string[] = [`${metaPrefix}.DeleteOptions`, `${metaPrefix}.Status`];
/** A patch may have any structure. */
export const patchSchema: readonly [string, object] = [`${metaPrefix}.Patch`, { type: 'object' }];
