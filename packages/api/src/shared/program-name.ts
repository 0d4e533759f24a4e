const names: ReadonlyMap<string, string> = new Map([
  ['apiserver', 'kube-apiserver'],
  ['controller-manager', 'kube-controller-manager'],
  ['scheduler', 'kube-scheduler'],
  ['hollow-kubelet', 'kubelet'],
  ['node', 'kubelet'],
]);

/** Kubernetes' name for a kind of component. It begins the User-Agent, and so names the field manager. */
export function programName(component: string): string {
  return names.get(component) ?? component;
}
