import { fallbackPortOffset } from '@kubelab/world/helpers';
import type { DesiredListener } from './rules.js';

const firstUnprivilegedPort = 1_024;

/**
 * Without root, kube-proxy may be unable to bind ports below 1024. This adds a listener on a high port for
 * each privileged TCP port of a Service, unless the Service uses that high port itself. The original listener
 * keeps retrying, so allowing low ports takes effect without a restart.
 */
export function withFallbackPorts(listeners: readonly DesiredListener[]): DesiredListener[] {
  const usedKeys = new Set(listeners.map(({ key }) => key));
  const fallbacks = listeners
    .filter(({ port, isHostPort }) => port < firstUnprivilegedPort && isHostPort !== true)
    .map((listener) => {
      const port = listener.port + fallbackPortOffset;
      return { ...listener, port, key: listener.key.replace(/\d+$/, String(port)) };
    });
  return [...listeners, ...fallbacks.filter(({ key }) => !usedKeys.has(key))];
}
