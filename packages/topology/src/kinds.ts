import { apiserver } from './components/apiserver.js';
import { chaos } from './components/chaos.js';
import { cloudControllerManager } from './components/cloud-controller-manager.js';
import { controllerManager } from './components/controller-manager.js';
import { dashboard } from './components/dashboard.js';
import { dns } from './components/dns.js';
import { endpoint } from './components/endpoint.js';
import { etcdRaft } from './components/etcd-raft.js';
import { history } from './components/history.js';
import { hollowKubelet } from './components/hollow-kubelet.js';
import { kubeProxy } from './components/kube-proxy.js';
import { kubelet } from './components/kubelet.js';
import { loadBalancer } from './components/load-balancer.js';
import { scheduler } from './components/scheduler.js';
import type { ComponentDescription } from './contract.js';

const allComponents = [
  etcdRaft,
  apiserver,
  endpoint,
  controllerManager,
  cloudControllerManager,
  scheduler,
  kubelet,
  kubeProxy,
  loadBalancer,
  dns,
  hollowKubelet,
  chaos,
  history,
  dashboard,
];

export type ComponentKind = (typeof allComponents)[number]['kind'];

/** All kinds of components, in the order of `kubelab status`. A kind comes after those that it waits for. */
export const descriptions: readonly ComponentDescription<ComponentKind>[] = allComponents;

export const componentKinds: readonly ComponentKind[] = descriptions.map(({ kind }) => kind);

/** Throws if there is no such kind. */
export function descriptionOf(kind: string): ComponentDescription<ComponentKind> {
  const matchingDescription = descriptions.find((description) => description.kind === kind);
  if (matchingDescription === undefined) throw new Error(`unknown component kind '${kind}'`);
  return matchingDescription;
}

/** Returns the other kinds that a component needs before it can be ready. */
export function dependenciesOf({ kind, calledKinds, waitsFor = [] }: ComponentDescription): string[] {
  return [...calledKinds, ...waitsFor].filter((other) => other !== kind);
}

/** Returns the kinds that depend on the given kind. */
function dependentsOf(kind: string): ComponentKind[] {
  return descriptions.flatMap((other) => (dependenciesOf(other).includes(kind) ? [other.kind] : []));
}

/**
 * Returns a kind's position in the shutdown order. Kinds without dependents stop first, in stage 0. Every
 * other kind stops one stage after its last dependent.
 */
export function stopStageOf(kind: string): number {
  return Math.max(-1, ...dependentsOf(kind).map(stopStageOf)) + 1;
}
