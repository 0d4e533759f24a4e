import { type Container, type Pod, podResources, quantityValue } from '@kubelab/api';

/**
 * Returns the settings of a container and its pod that no runtime here supports. Runtimes refuse to create
 * such a container, so that no setting is ignored silently. Pure.
 */
export function unsupportedOf(pod: Pod, container: Container): string[] {
  const { securityContext: ofPod, resourceClaims = [], schedulingGroup, resources: shared } = pod.spec ?? {};
  const {
    securityContext: own,
    resources,
    volumeDevices = [],
    env = [],
    restartPolicyRules = [],
  } = container;
  const { user, role, type, level } = own?.seLinuxOptions ?? ofPod?.seLinuxOptions ?? {};
  const limits = { ...shared?.limits, ...resources?.limits };
  const asked = {
    // Ignore the empty `seLinuxOptions: {}` that many Helm charts have.
    'SELinux options': [user, role, type, level].some(Boolean),
    'block devices': volumeDevices.length > 0,
    'huge pages': Object.entries(limits).some(
      ([name, amount]) => name.startsWith('hugepages-') && quantityValue(amount) > 0,
    ),
    'resource claims': resourceClaims.length + (resources?.claims?.length ?? 0) > 0,
    schedulingGroup: schedulingGroup !== undefined,
    'windowsOptions.hostProcess':
      (own?.windowsOptions?.hostProcess ?? ofPod?.windowsOptions?.hostProcess) === true,
    'lifecycle.stopSignal': container.lifecycle?.stopSignal !== undefined,
    'env from a fileKeyRef': env.some(({ valueFrom }) => valueFrom?.fileKeyRef !== undefined),
    'restartPolicyRules with another action than Restart': restartPolicyRules.some(
      ({ action }) => action !== 'Restart',
    ),
    'a limit in spec.resources below the sum of the containers’ limits': ['cpu', 'memory'].some((name) =>
      needsCommonLimit(pod, name),
    ),
  };
  return Object.entries(asked).flatMap(([feature, isAsked]) => (isAsked ? [feature] : []));
}

/** A container without a limit of its own has that of the pod (KEP-2837). */
export function withPodLimits({ spec }: Pod, container: Container): Container {
  const limits = spec?.resources?.limits;
  if (limits === undefined) return container;
  const { resources } = container;
  return { ...container, resources: { ...resources, limits: { ...limits, ...resources?.limits } } };
}

/** Whether the containers' limits add up to more than the pod's limit, which runtimes cannot enforce. */
function needsCommonLimit(pod: Pod, resource: string): boolean {
  const limit = pod.spec?.resources?.limits?.[resource];
  if (limit === undefined) return false;
  const limited = (containers: readonly Container[] = []) =>
    containers.map((container) => withPodLimits(pod, container));
  const all = {
    containers: limited(pod.spec?.containers),
    initContainers: limited(pod.spec?.initContainers),
  };
  return quantityValue(podResources(all, 'limits')[resource]) > quantityValue(limit);
}
