import type { Pod } from '@kubelab/api';
import type { ObjectCache } from '../sources/object-cache.js';
import type { ServiceAccountTokens } from '../sources/service-account-tokens.js';

/**
 * Requests the ConfigMaps, Secrets and tokens of a new pod's volumes, all at once and while its sandbox is
 * created. Volume setup then finds the responses in the cache. Errors are ignored here, because volume setup
 * repeats failed requests and reports them.
 */
export function prefetchVolumeSources(
  pod: Pod,
  dependencies: {
    readonly objects: ObjectCache;
    readonly tokens: ServiceAccountTokens;
    /** The time when the kubelet first saw the pod. Older cache entries are not used. */
    readonly knownSinceMs: number;
  },
): void {
  const { objects, tokens, knownSinceMs } = dependencies;
  const { namespace = 'default' } = pod.metadata;
  const requests = (pod.spec?.volumes ?? []).flatMap(({ configMap, secret, projected }) => [
    ...[configMap, ...(projected?.sources ?? []).map((source) => source.configMap)].map(
      (reference) => reference?.name && objects.configMap(namespace, reference.name, knownSinceMs),
    ),
    ...[secret?.secretName, ...(projected?.sources ?? []).map((source) => source.secret?.name)].map(
      (name) => name && objects.secret(namespace, name, knownSinceMs),
    ),
    ...(projected?.sources ?? []).map(
      ({ serviceAccountToken }) => serviceAccountToken && tokens.get(pod, serviceAccountToken),
    ),
  ]);
  void Promise.allSettled(requests);
}
