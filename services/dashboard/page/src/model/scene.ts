import { parseInstanceName } from '@kubelab/topology';

/**
 * A scene selects the parts that the topology diagram shows and highlights for a page of the course or a lab.
 * A part is one of:
 * - `pods`, `services`, `ingresses`: all of them. Services include their clients and connections.
 * - `pod/NAME`, `service/NAME`, `ingress/NAME`: in any namespace. `pod/web` also means the pods of the
 *   workload `web`.
 * - `containers`: each pod is a box with its containers and their images.
 * - `nodes`, `node/NAME`: the boxes around the pods. Showing a kubelet or kube-proxy shows all nodes.
 * - a kind of component (`scheduler`, `etcd-raft`, `kubelet`), or an instance (`apiserver-0`).
 * - `client`: the card of kubectl. `visitors`: the card of the Services' clients, valid only in `highlight`.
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
  return [name, parseInstanceName(name)?.description.kind ?? name];
}

/** Whether a scene shows an element that has the names in `parts`. */
export function showsAny(shownParts: Scene['show'], parts: readonly string[]): boolean {
  return shownParts === undefined || parts.some((part) => shownParts.includes(part));
}
