import { link } from '../router.js';
import { type Kind, kindKey } from './model/kinds.js';

/** In the dashboard URL of a cluster-scoped object, this segment replaces the namespace. */
const clusterScopeSegment = '-';

/** Returns `#/objects/pods/default/web` or `#/objects/nodes/-/node-1`. */
export function objectLink(
  kind: Pick<Kind, 'group' | 'resource'>,
  namespace: string,
  name: string,
  tab?: string,
): string {
  const target = link('/objects', kindKey(kind), namespace === '' ? clusterScopeSegment : namespace, name);
  return tab === undefined ? target : `${target}?tab=${tab}`;
}

export function listLink(
  kind: Pick<Kind, 'group' | 'resource'>,
  query: Readonly<Record<string, string>> = {},
): string {
  const parameters = Object.entries(query).filter(([, value]) => value !== '');
  const queryString = new URLSearchParams(parameters).toString();
  return `${link('/objects', kindKey(kind))}${queryString === '' ? '' : `?${queryString}`}`;
}

export function podLink(namespace: string, name: string, tab?: string): string {
  return objectLink({ group: '', resource: 'pods' }, namespace, name, tab);
}

export function parseNamespaceSegment(segment: string): string {
  return segment === clusterScopeSegment ? '' : segment;
}
