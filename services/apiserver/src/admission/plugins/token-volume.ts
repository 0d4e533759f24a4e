import { generateName, type PodSpec, type ServiceAccount, type Volume } from '@kubelab/api';
import type { Random } from '@kubelab/world';

/** The path where client libraries expect the credentials of their pod. */
const mountPath = '/var/run/secrets/kubernetes.io/serviceaccount';
/** Slightly more than an hour, like in Kubernetes. Kubelets renew the token earlier. */
const expirationSeconds = 3_607;
/** 0644 in octal. */
const defaultMode = 420;
const namePrefix = 'kube-api-access-';
const fieldRef = { apiVersion: 'v1', fieldPath: 'metadata.namespace' };

/**
 * Adds the projected volume with the ServiceAccount token, the cluster CA and the namespace, and mounts it in
 * every container that does not already use `mountPath`. Does nothing if automountServiceAccountToken is
 * false. Changes the pod in place, before the pod is validated.
 */
export function mountToken(spec: PodSpec, account: ServiceAccount, random: Random): void {
  if ((spec.automountServiceAccountToken ?? account.automountServiceAccountToken) === false) return;
  const { containers = [], initContainers = [] } = spec;
  const containersWithoutMount = [...containers, ...initContainers].filter(
    ({ volumeMounts = [] }) => !volumeMounts.some((mount) => mount.mountPath === mountPath),
  );
  if (containersWithoutMount.length === 0) return;
  // A sidecar that a webhook has added shares the volume of the other containers.
  const existingVolume = spec.volumes?.find(({ name = '' }) => name.startsWith(namePrefix));
  const name = existingVolume?.name ?? generateName(namePrefix, random);
  for (const container of containersWithoutMount)
    container.volumeMounts = [...(container.volumeMounts ?? []), { name, readOnly: true, mountPath }];
  if (existingVolume !== undefined) return;
  const volume: Volume = {
    name,
    projected: {
      defaultMode,
      sources: [
        { serviceAccountToken: { expirationSeconds, path: 'token' } },
        { configMap: { name: 'kube-root-ca.crt', items: [{ key: 'ca.crt', path: 'ca.crt' }] } },
        { downwardAPI: { items: [{ path: 'namespace', fieldRef }] } },
      ],
    },
  };
  spec.volumes = [...(spec.volumes ?? []), volume];
}
