import type { ContainerConfig, PodSandboxConfig } from '../cri.js';

/**
 * Returns why the process runtime cannot run a pod, or undefined if it can. Ignoring these settings would
 * make the pod fail in confusing ways. docs/reference/runtime-behaviour.md lists the settings that are
 * ignored instead, such as limits. Pure.
 */
export function findSandboxProblem({ linux }: PodSandboxConfig): string | undefined {
  const { pid, userns } = linux?.namespaceOptions ?? {};
  if (userns === 'POD')
    return 'hostUsers: false requires a user namespace, which the process runtime does not create';
  if (pid === 'POD')
    return 'shareProcessNamespace requires a PID namespace, which the process runtime does not create';
  const [sysctl] = Object.keys(linux?.sysctls ?? {});
  return sysctl === undefined
    ? undefined
    : `sysctl "${sysctl}" requires a network namespace, which the process runtime does not create`;
}

export function findContainerProblem({ linux, mounts }: ContainerConfig): string | undefined {
  const {
    unsupported: [unsupportedFeature] = [],
    seccompLocalhost,
    apparmorLocalhost,
  } = linux?.securityContext ?? {};
  if (seccompLocalhost !== undefined)
    return `seccomp profile "${seccompLocalhost}" is not supported: the process runtime sets no filters`;
  if (apparmorLocalhost !== undefined)
    return `AppArmor profile "${apparmorLocalhost}" is not supported: the process runtime applies no profiles`;
  if (mounts.some(({ recursiveReadOnly }) => recursiveReadOnly === true))
    return 'recursiveReadOnly: Enabled is not supported: the process runtime mounts nothing';
  if (unsupportedFeature !== undefined) return `this runtime does not support ${unsupportedFeature}`;
  return mounts.some(({ propagation }) => propagation === 'PROPAGATION_BIDIRECTIONAL')
    ? 'mountPropagation: Bidirectional is not supported: the process runtime mounts nothing'
    : undefined;
}
