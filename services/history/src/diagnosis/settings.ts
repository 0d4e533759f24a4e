import type { Container, Pod } from '@kubelab/api';
import type { Suspect } from './blame.js';

/** Suspects the updates of the ConfigMaps and Secrets that a container reads. */
export function settingsEdits(pod: Pod, container: Container): Suspect[] {
  const { env = [], envFrom = [], volumeMounts = [] } = container;
  const volumes = (pod.spec?.volumes ?? []).filter(({ name }) =>
    volumeMounts.some((mount) => mount.name === name),
  );
  const pairs = [
    ...env.map(({ valueFrom }) => [valueFrom?.configMapKeyRef?.name, valueFrom?.secretKeyRef?.name]),
    ...envFrom.map(({ configMapRef, secretRef }) => [configMapRef?.name, secretRef?.name]),
    ...volumes.map(({ configMap, secret }) => [configMap?.name, secret?.secretName]),
  ];
  return ['ConfigMap', 'Secret'].flatMap((kind, at) =>
    [...new Set(pairs.flatMap((pair) => pair[at] ?? []))].map(
      (name): Suspect => ({
        kind,
        namespace: pod.metadata.namespace ?? '',
        name,
        fields: /^data/,
        creation: 'never',
        isInferred: true,
      }),
    ),
  );
}
