import { createHash } from 'node:crypto';
import { groupVersionOf, type KindInfo, type SubresourceInfo } from '@kubelab/api';
import type { ApiCall, ApiReply } from '../request/contract.js';
import type { GroupVersion } from '../request/group-version.js';
import { jsonForm, parseAccept, reply, withEtag } from './negotiate.js';

/** A group and version of an extension server. Requests for its own list of resources go to that server. */
export interface RemoteVersion {
  readonly group: string;
  readonly version: string;
  /** True if the extension server is unavailable, so `resources` holds its last known list. */
  readonly isStale: boolean;
  /** The version's resources, in the aggregated discovery format. */
  readonly resources: readonly object[];
}

type ServedVersion = GroupVersion | RemoteVersion;

const aggregatedVersions = ['v2', 'v2beta1'] as const;

/**
 * Serves /api, /apis, /apis/G, /api/v1 and /apis/G/V, in the aggregated form if the client requests it.
 * Returns undefined for other paths.
 */
export function serveDiscovery(
  call: ApiCall,
  path: string,
  servedVersions: readonly ServedVersion[],
): ApiReply | undefined {
  const parts = path.split('/').filter((part) => part !== '');
  const [root, group, version, ...rest] = parts;
  if (rest.length > 0 || (root !== 'api' && root !== 'apis')) return undefined;
  if (group === undefined) return rootReply(call, root, servedVersions);
  if (root === 'api')
    return version === undefined ? resourceListReply(call, servedVersions, '', group) : undefined;
  return version === undefined
    ? groupReply(call, group, servedVersions)
    : resourceListReply(call, servedVersions, group, version);
}

function rootReply(call: ApiCall, root: 'api' | 'apis', servedVersions: readonly ServedVersion[]): ApiReply {
  const acceptParameters = parseAccept(call.headers.accept).map(({ parameters }) => parameters);
  const requestedVersion = aggregatedVersions.find((version) =>
    acceptParameters.some(
      ({ g, v, as }) => g === 'apidiscovery.k8s.io' && v === version && as === 'APIGroupDiscoveryList',
    ),
  );
  if (requestedVersion !== undefined)
    return aggregatedListReply(call, root, servedVersions, requestedVersion);
  if (root === 'api') {
    const serverAddressByClientCIDRs = [{ clientCIDR: '0.0.0.0/0', serverAddress: call.headers.host ?? '' }];
    return reply(call, 200, { kind: 'APIVersions', versions: ['v1'], serverAddressByClientCIDRs }, jsonForm);
  }
  const groupNames = [...new Set(servedVersions.map(({ group }) => group))].filter((group) => group !== '');
  const groups = groupNames.map((name) => buildApiGroup(name, servedVersions));
  return reply(call, 200, { kind: 'APIGroupList', apiVersion: 'v1', groups }, jsonForm);
}

/** The first version is the preferred one. */
function buildApiGroup(group: string, servedVersions: readonly ServedVersion[]) {
  const versions = servedVersions
    .filter((served) => served.group === group)
    .map(({ version }) => ({ groupVersion: `${group}/${version}`, version }));
  return { name: group, versions, preferredVersion: versions[0] };
}

function groupReply(
  call: ApiCall,
  group: string,
  servedVersions: readonly ServedVersion[],
): ApiReply | undefined {
  if (group === '' || !servedVersions.some((served) => served.group === group)) return undefined;
  return reply(
    call,
    200,
    { kind: 'APIGroup', apiVersion: 'v1', ...buildApiGroup(group, servedVersions) },
    jsonForm,
  );
}

function resourceListReply(
  call: ApiCall,
  servedVersions: readonly ServedVersion[],
  group: string,
  version: string,
): ApiReply | undefined {
  const servedVersion = servedVersions.find((served) => served.group === group && served.version === version);
  if (servedVersion === undefined || !('kinds' in servedVersion)) return undefined;
  const groupVersion = groupVersionOf(servedVersion);
  const resources = sortKinds(servedVersion.kinds).flatMap((kind) => [
    apiResourceOf(kind),
    ...kind.subresources.map((subresource) => apiSubresourceOf(kind, subresource)),
  ]);
  const apiVersion = group === '' ? undefined : 'v1';
  return reply(call, 200, { kind: 'APIResourceList', apiVersion, groupVersion, resources }, jsonForm);
}

/**
 * Sorts built-in kinds and their subresources by name. Custom kinds keep the order in which they are given.
 */
function sortKinds(kinds: readonly KindInfo[]): readonly KindInfo[] {
  if (kinds.some(({ custom }) => custom !== undefined)) return kinds;
  return kinds
    .map((kind) => ({ ...kind, subresources: kind.subresources.toSorted(compareBy(({ name }) => name)) }))
    .sort(compareBy(({ resource }) => resource));
}

function compareBy<T>(textOf: (value: T) => string): (a: T, b: T) => number {
  return (a, b) => (textOf(a) < textOf(b) ? -1 : 1);
}

function apiResourceOf(kind: KindInfo) {
  return {
    name: kind.resource,
    singularName: kind.singular,
    namespaced: kind.namespaced,
    kind: kind.kind,
    verbs: kind.verbs,
    ...(kind.shortNames.length === 0 ? {} : { shortNames: kind.shortNames }),
    ...(kind.categories.length === 0 ? {} : { categories: kind.categories }),
    ...(kind.verbs.includes('watch') ? { storageVersionHash: storageVersionHash(kind) } : {}),
  };
}

/**
 * Opaque to clients. Changes if objects of the kind are stored in another
 * version. Computed like in Kubernetes.
 */
function storageVersionHash(kind: KindInfo): string {
  const { group, version } = kind.storedAs ?? kind;
  const hash = createHash('sha256').update(`${group}/${version}/${kind.kind}`).digest();
  return hash.subarray(0, 8).toString('base64');
}

function apiSubresourceOf(kind: KindInfo, subresource: SubresourceInfo) {
  return {
    name: `${kind.resource}/${subresource.name}`,
    singularName: '',
    namespaced: kind.namespaced,
    kind: subresource.kind ?? kind.kind,
    verbs: subresource.verbs,
    ...(subresource.group === undefined ? {} : { group: subresource.group, version: subresource.version }),
  };
}

function aggregatedListReply(
  call: ApiCall,
  root: 'api' | 'apis',
  servedVersions: readonly ServedVersion[],
  version: (typeof aggregatedVersions)[number],
): ApiReply {
  const groups = [...new Set(servedVersions.map(({ group }) => group))];
  const items = groups
    .filter((group) => (group === '') === (root === 'api'))
    .map((group) => ({
      metadata: group === '' ? {} : { name: group },
      versions: servedVersions
        .filter((served) => served.group === group)
        .map((served) => ({
          version: served.version,
          freshness: 'isStale' in served && served.isStale ? 'Stale' : 'Current',
          resources: 'kinds' in served ? sortKinds(served.kinds).map(aggregatedResource) : served.resources,
        })),
    }));
  const body = {
    kind: 'APIGroupDiscoveryList',
    apiVersion: `apidiscovery.k8s.io/${version}`,
    metadata: {},
    items,
  };
  const contentType = `application/json;g=apidiscovery.k8s.io;v=${version};as=APIGroupDiscoveryList`;
  return withEtag(call, reply(call, 200, body, jsonForm, { 'content-type': contentType, vary: 'Accept' }));
}

function aggregatedResource(kind: KindInfo) {
  // For built-in kinds, Kubernetes leaves out the group and version of the enclosing list.
  const { group, version } = kind.custom === undefined ? { group: '', version: '' } : kind;
  return {
    resource: kind.resource,
    responseKind: { group, version, kind: kind.kind },
    scope: kind.namespaced ? 'Namespaced' : 'Cluster',
    singularResource: kind.singular,
    verbs: kind.verbs,
    ...(kind.shortNames.length === 0 ? {} : { shortNames: kind.shortNames }),
    ...(kind.categories.length === 0 ? {} : { categories: kind.categories }),
    ...(kind.subresources.length === 0
      ? {}
      : {
          subresources: kind.subresources.map((subresource) => ({
            subresource: subresource.name,
            responseKind: {
              group: subresource.group ?? group,
              version: subresource.group === undefined ? version : subresource.version,
              kind: subresource.kind ?? kind.kind,
            },
            verbs: subresource.verbs,
          })),
        }),
  };
}
