/**
 * Checks whether the cluster of a failover test is strict, which means that it uses Kubernetes' timeouts and
 * proxy behaviour. The settings are read from the components' statuses, because a Compose cluster records
 * them nowhere else.
 */
import type { Pod } from '@kubelab/api';
import type { ComponentStatus } from '@kubelab/supervisor/control';
import { UsageError } from '@kubelab/terminal';

/** The component kinds that have a strict setting. */
const kindsWithStrictMode = [
  'etcd-raft',
  'apiserver',
  'scheduler',
  'controller-manager',
  'cloud-controller-manager',
  'kubelet',
  'kube-proxy',
  'dns',
];

type Component = Pick<ComponentStatus, 'name' | 'kind' | 'state' | 'strict' | 'proxyMode'>;

const selectWithStrictMode = (components: readonly Component[]): Component[] =>
  components.filter(({ kind }) => kindsWithStrictMode.includes(kind));

/**
 * Throws UsageError with `restartCommand` if a component is not strict. Returns a message if some component
 * has not reported its settings yet, so that the caller can retry.
 */
export function requireStrict(components: readonly Component[], restartCommand: string): string | undefined {
  const unconfirmedComponents = selectWithStrictMode(components).filter(({ strict }) => !strict);
  const joinNames = (list: readonly Component[]) => list.map(({ name }) => name).join(', ');
  const otherComponents = unconfirmedComponents.filter(({ state }) => state === 'running');
  if (otherComponents.length === 0)
    return unconfirmedComponents.length === 0
      ? undefined
      : `no response from ${joinNames(unconfirmedComponents)}`;
  const detail = components.some(({ strict }) => strict)
    ? ` (not strict: ${joinNames(otherComponents)})`
    : '';
  throw new UsageError(`a strict test needs a strict cluster${detail}. Run: ${restartCommand}`);
}

/**
 * Whether the pod has kubelab's 5 s default toleration of unreachable nodes, instead of Kubernetes' 300 s.
 */
export function hasShortTolerations({ spec }: Pod): boolean {
  return (spec?.tolerations ?? []).some(
    ({ key, tolerationSeconds }) => key === 'node.kubernetes.io/unreachable' && tolerationSeconds === 5,
  );
}

/** Returns the report's note about what can make a result better than on Kubernetes. */
export function describeDifferences(components: readonly Component[], { containers = false }): string {
  const runningComponents = selectWithStrictMode(components).filter(({ state }) => state === 'running');
  const isStrict = runningComponents.length > 0 && runningComponents.every(({ strict }) => strict);
  const isUserspace = components.some(({ proxyMode }) => proxyMode === 'userspace');
  const differences = [
    ...(isStrict
      ? []
      : [
          'the cluster is not strict, so it can hide errors through faster endpoint updates and shorter timeouts',
        ]),
    ...(isUserspace ? ['kube-proxy accepts connections to dead pods, so connect timeouts never expire'] : []),
    ...(containers ? [] : ['DNS and the Ingress controller survive node failures']),
    'a power-off preserves unsynced writes, except in blackout and with dropUnsynced',
    'disks attach immediately, in any zone',
    'nodes share images, CPUs and memory',
  ];
  return `Differences from Kubernetes: ${differences.join('; ')}.`;
}
