const minor = 34;

/** The release of Kubernetes that kubelab follows and reports. */
export const kubernetesVersion = {
  minor,
  release: `v1.${minor}.0`,
  /** The suffix distinguishes kubelab's components from Kubernetes' own. */
  gitVersion: `v1.${minor}.0+kubelab`,
} as const;
