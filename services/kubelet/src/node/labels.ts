/**
 * Returns the labels of a new Node, the same as a kubelet sets. Older charts select nodes by the beta labels.
 */
export function nodeLabels(
  name: string,
  { os, architecture }: { readonly os: string; readonly architecture: string },
): Record<string, string> {
  // Label macOS nodes as linux: many manifests select `kubernetes.io/os: linux`, and their pods can still run
  // on macOS as processes. status.nodeInfo has the real system.
  const osLabel = os === 'darwin' ? 'linux' : os;
  return {
    'kubernetes.io/hostname': name,
    'kubernetes.io/os': osLabel,
    'kubernetes.io/arch': architecture,
    'beta.kubernetes.io/os': osLabel,
    'beta.kubernetes.io/arch': architecture,
  };
}
