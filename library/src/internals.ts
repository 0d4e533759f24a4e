import assert from 'node:assert/strict';
import type { ApiFaultControl, ApiHandler } from '@kubelab/apiserver';
import type { Store } from '@kubelab/store';
import type { Cluster } from './contract.js';

/** Parts of a running cluster that kubelab's commands use, and that the library does not export. */
export interface Internals {
  readonly apiFaults: ApiFaultControl;
  readonly handler: ApiHandler;
  readonly store: Store;
}

/** The references are weak, so that a stopped Cluster does not keep its apiserver and store in memory. */
const internalsByCluster = new WeakMap<
  Cluster,
  { readonly [name in keyof Internals]: WeakRef<Internals[name]> }
>();

export function registerInternals({ handler, store, apiFaults }: Internals, cluster: Cluster): Cluster {
  internalsByCluster.set(cluster, {
    handler: new WeakRef(handler),
    store: new WeakRef(store),
    apiFaults: new WeakRef(apiFaults),
  });
  return cluster;
}

export function internalsOf(cluster: Cluster): Internals {
  const [handler, store] = [
    internalsByCluster.get(cluster)?.handler.deref(),
    internalsByCluster.get(cluster)?.store.deref(),
  ];
  const apiFaults = internalsByCluster.get(cluster)?.apiFaults.deref();
  assert(handler && store && apiFaults, 'the cluster must be running');
  return { handler, store, apiFaults };
}
