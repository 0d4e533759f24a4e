import { findKind, findResourceByName, isKindNamed, isObject, type KindInfo } from '@kubelab/api';
import { KubectlError } from './contract.js';
import type { Session } from './session.js';

interface Resource {
  readonly resource: string;
  readonly responseKind: { readonly kind: string };
  readonly scope: string;
  readonly singularResource: string;
  readonly verbs: readonly string[];
  readonly shortNames?: readonly string[];
  readonly subresources?: readonly { readonly subresource: string }[];
  readonly categories?: readonly string[];
}

/** APIGroupDiscoveryList of apidiscovery.k8s.io/v2. */
interface Discovery {
  readonly items: readonly {
    readonly metadata: { readonly name?: string };
    readonly versions: readonly { readonly version: string; readonly resources?: readonly Resource[] }[];
  }[];
}

const accept = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList';

async function fetchGroups(session: Session): Promise<Discovery['items']> {
  const fetchDiscovery = (path: string) => session.send({ method: 'GET', path, headers: { accept } });
  const isDiscovery = (value: unknown): value is Discovery => isObject(value) && Array.isArray(value.items);
  return (await Promise.all(['/api', '/apis'].map(fetchDiscovery)))
    .filter(isDiscovery)
    .flatMap(({ items }) => items);
}

export async function canScale(session: Session, kind: KindInfo): Promise<boolean> {
  const group = (await fetchGroups(session)).find(({ metadata }) => (metadata.name ?? '') === kind.group);
  const { resources = [] } = group?.versions.find(({ version }) => version === kind.version) ?? {};
  const { subresources = [] } = resources.find(({ resource }) => resource === kind.resource) ?? {};
  return subresources.some(({ subresource }) => subresource === 'scale');
}

/** Queries the server for its kinds, including custom ones. A group's preferred version comes first. */
export async function fetchServedKinds(session: Session): Promise<KindInfo[]> {
  return (await fetchGroups(session)).flatMap(({ metadata, versions }) =>
    versions.flatMap(({ version, resources = [] }) =>
      resources.map((resource) => toKindInfo({ group: metadata.name ?? '', version }, resource)),
    ),
  );
}

function toKindInfo(groupVersion: Pick<KindInfo, 'group' | 'version'>, apiResource: Resource): KindInfo {
  const { kind } = apiResource.responseKind;
  return {
    ...groupVersion,
    kind,
    listKind: `${kind}List`,
    resource: apiResource.resource,
    singular: apiResource.singularResource,
    shortNames: apiResource.shortNames ?? [],
    categories: apiResource.categories ?? [],
    namespaced: apiResource.scope === 'Namespaced',
    verbs: apiResource.verbs,
    // The remaining fields are placeholders. Only the server uses them.
    subresources: [],
    schema: '',
    createOnUpdate: false,
    hasGeneration: false,
    hasStatus: false,
  };
}

/** Keeps only the preferred version of each resource, which `fetchServedKinds` lists first. */
export function preferredVersions(kinds: readonly KindInfo[]): KindInfo[] {
  return kinds.filter(
    (kind) =>
      kind === kinds.find(({ group, resource }) => group === kind.group && resource === kind.resource),
  );
}

/**
 * Resolves a resource name such as `po`, `deployments.apps` or the category `all`. Built-in kinds need no
 * request.
 */
export async function resolveKinds(session: Session, typeName: string): Promise<KindInfo[]> {
  const builtInKind = findResourceByName(typeName);
  if (builtInKind !== undefined) return [builtInKind];
  const serverKinds = await fetchServedKinds(session);
  const namedKind = serverKinds.find((kind) => matchesName(kind, typeName));
  const matchingKinds =
    namedKind === undefined
      ? preferredVersions(serverKinds).filter(({ categories }) => categories.includes(typeName))
      : [namedKind];
  if (matchingKinds.length === 0)
    throw new KubectlError(`the server doesn't have a resource type "${typeName.split('.')[0]}"`);
  return matchingKinds.map((kind) => findKind(kind) ?? kind);
}

/**
 * Whether a name on the command line refers to this kind. Accepts `TYPE`, `TYPE.GROUP`, `TYPE.VERSION.GROUP`
 * and a group prefix, as in `roles.rbac`.
 */
function matchesName(kind: KindInfo, typeName: string): boolean {
  const [name = '', ...groupParts] = typeName.toLowerCase().split('.');
  const group = groupParts.join('.');
  const isGroupPrefix = groupParts.length < 2 && kind.group.startsWith(group);
  return (
    isKindNamed(kind, name) &&
    (isGroupPrefix || [kind.group, `${kind.version}.${kind.group}`].includes(group))
  );
}

/** Like `resolveKinds`, but without categories. Returns undefined if there is no such kind. */
export async function resolveKind(session: Session, typeName: string): Promise<KindInfo | undefined> {
  return (
    findResourceByName(typeName) ??
    (await fetchServedKinds(session)).find((kind) => matchesName(kind, typeName))
  );
}
