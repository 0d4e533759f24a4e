// Defines the etcd keys under which the apiserver stores its data.

import type { KindInfo } from '@kubelab/api';

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** The key prefix for everything except API objects: allocations, heartbeats of apiservers, compaction. */
export const internalPrefix = '/kubelab';
/** The key prefix for API objects. Their keys sort after the keys under `internalPrefix`. */
export const objectsPrefix = '/registry/';

/**
 * etcd keys look like `/registry/apps/deployments/default/web` and `/registry/core/nodes/node-1`. Their
 * values are JSON, which people can read.
 */
export function objectKey(kind: KindInfo, namespace: string, name: string): Uint8Array {
  return encoder.encode(objectKeyText(kind, namespace, name));
}

export function objectKeyText(kind: KindInfo, namespace: string, name: string): string {
  return `${collectionPrefixText(kind, namespace)}${name}`;
}

/** Prefix of the keys of a kind, or of its objects in one namespace. */
export function collectionPrefix(kind: KindInfo, namespace?: string): Uint8Array {
  return encoder.encode(collectionPrefixText(kind, namespace));
}

export function collectionPrefixText(kind: KindInfo, namespace?: string): string {
  const scope = kind.namespaced && namespace !== undefined ? `${namespace}/` : '';
  return `${prefixText(kind)}${scope}`;
}

function prefixText(kind: KindInfo): string {
  const { group } = kind.storedAs ?? kind;
  return `${objectsPrefix}${group === '' ? 'core' : group}/${kind.resource}/`;
}

export function bytesOf(text: string): Uint8Array {
  return encoder.encode(text);
}

export function textOf(bytes: Uint8Array): string {
  return decoder.decode(bytes);
}

/** The next possible key. */
export function keyAfter(key: Uint8Array): Uint8Array {
  const next = new Uint8Array(key.byteLength + 1);
  next.set(key);
  return next;
}
