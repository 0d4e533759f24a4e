import { instanceNamed } from '@kubelab/topology';

/**
 * The parts that the diagram shows and highlights. Fewer parts are drawn larger. A part is one of:
 * - `pods`, `services`, `ingresses`: all of them. Services bring their clients and connections along.
 * - `pod/NAME`, `service/NAME`, `ingress/NAME`: in any namespace. `pod/web` also means the pods of the
 *   workload `web`.
 * - `containers`: each pod is a box with its containers and their images.
 * - `nodes`, `node/NAME`: the boxes around the pods. A kubelet or a kube-proxy brings all of them along.
 * - a kind of component (`scheduler`, `etcd-raft`, `kubelet`), or an instance (`apiserver-0`).
 * - `client`: the card of kubectl. `visitors`: the card of the Services' clients, only to highlight it.
 *
 * Other words match nothing.
 */
export interface Scene {
  /** Default: everything but `containers`. */
  readonly show?: readonly string[] | undefined;
  readonly highlight?: readonly string[] | undefined;
}

/** Returns the names by which a scene can refer to a component. */
export function partsOfComponent(name: string): string[] {
  return [name, instanceNamed(name)?.description.kind ?? name];
}

/** Whether a scene shows an element that has the names in `parts`. */
export function shows(show: Scene['show'], parts: readonly string[]): boolean {
  return show === undefined || parts.some((part) => show.includes(part));
}
