const programNames: ReadonlyMap<string, string> = new Map([
  ['apiserver', 'kube-apiserver'],
  ['controller-manager', 'kube-controller-manager'],
  ['scheduler', 'kube-scheduler'],
  ['hollow-kubelet', 'kubelet'],
  ['node', 'kubelet'],
]);

/** Kubernetes' name for a component. It is the User-Agent's prefix, and thus the default field manager. */
export function programName(component: string): string {
  return programNames.get(component) ?? component;
}
