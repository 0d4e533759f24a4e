import type { KindInfo, SubresourceInfo } from './contract.js';
import { kindFacts } from './generated/kind-facts.js';
import { resources } from './generated/resources.js';

/** The part of a KindInfo that is generated from Kubernetes' OpenAPI documents. */
export type KindRow = Pick<
  KindInfo,
  'group' | 'version' | 'kind' | 'resource' | 'namespaced' | 'schema' | 'verbs' | 'subresources'
>;

/** Parses a line of generated/resources.ts, in which `-` stands for the core group. */
export function parseResource(line: string): KindRow {
  const [groupVersion = '', kind = '', resource = '', scope, schema = '', verbs = '', ...subresourceEntries] =
    line.split(' ');
  const [group = '', version = ''] = groupVersion.split('/');
  return {
    group: group === '-' ? '' : group,
    version,
    kind,
    resource,
    namespaced: scope === 'namespaced',
    schema,
    verbs: verbs.split(','),
    subresources: subresourceEntries.map((entry) => {
      const [name = '', subresourceVerbs = '', body] = entry.split(':');
      const [bodyGroup = '', bodyVersion = '', bodyKind = ''] = body?.split('/') ?? [];
      const bodyType = {
        ...(bodyGroup === '-' ? {} : { group: bodyGroup }),
        version: bodyVersion,
        kind: bodyKind,
      };
      return { name, verbs: subresourceVerbs.split(','), ...(body === undefined ? {} : bodyType) };
    }),
  };
}

/**
 * For subresources such as exec and proxy, the generated table lists the action `connect`. Discovery lists
 * the RBAC verb of each HTTP method instead.
 */
function withRbacVerbs(subresource: SubresourceInfo): SubresourceInfo {
  if (!subresource.verbs.includes('connect')) return subresource;
  const verbs =
    subresource.name === 'proxy' ? ['create', 'delete', 'get', 'patch', 'update'] : ['create', 'get'];
  return { ...subresource, verbs };
}

/**
 * Combines each kind's hand-written properties from `built-in/` (`kindFacts`, such as short names) with the
 * data imported from Kubernetes' OpenAPI documents.
 */
export function buildKindRows(): (KindRow & Partial<KindInfo>)[] {
  const linesByKind = new Map(
    resources.map((line) => [line.split(' ', 2).join(' ').replace('-/', ''), line]),
  );
  return kindFacts.flatMap(({ apiVersion, ...facts }) => {
    const line = linesByKind.get(`${apiVersion} ${facts.kind}`);
    // Skips a kind that is not generated yet. This must not throw, because `npm run generate` also loads this
    // file.
    if (line === undefined) return [];
    const openApiRow = parseResource(line);
    return { ...openApiRow, ...facts, subresources: openApiRow.subresources.map(withRbacVerbs) };
  });
}
