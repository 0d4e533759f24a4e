import type { ObjectLocation } from './changes.js';

/** Returns an object's key in etcd, as services/apiserver/src/storage/keys.ts defines it. */
export function etcdKeyOf({ group, resource, namespace, name }: ObjectLocation): string {
  const scope = namespace === '' ? '' : `${namespace}/`;
  return `/registry/${group === '' ? 'core' : group}/${resource}/${scope}${name}`;
}

/** The reverse of `etcdKeyOf`. Returns undefined for a key that belongs to no object. */
export function parseObjectKey(key: string): ObjectLocation | undefined {
  const [, group, resource = '', namespace = '', name = ''] =
    /^\/registry\/([^/]+)\/([^/]+)\/(?:([^/]+)\/)?([^/]+)$/.exec(key) ?? [];
  return group === undefined
    ? undefined
    : { group: group === 'core' ? '' : group, resource, namespace, name };
}
