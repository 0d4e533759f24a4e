import type { Pod } from '@kubelab/api';
import { type ClientSpec, clientKey } from '../contract.js';

/** Stops a client whose command was killed, and could not delete it. */
const lifetimeSecondsMax = 4 * 3_600;
const filesVolume = 'kubelab-client';

/** The client never restarts, and no taint evicts it. Its files are in a ConfigMap of the same name. */
export function clientPod(
  { template, files }: ClientSpec,
  { namespace, node, runId }: Readonly<Record<'namespace' | 'node' | 'runId', string>>,
): Pod {
  const { metadata, spec } = template;
  const name = `kubelab-client-${runId}`;
  const hasFiles = Object.keys(files).length > 0;
  const volumes = hasFiles ? [{ name: filesVolume, configMap: { name, defaultMode: 0o755 } }] : [];
  const mounts = hasFiles ? [{ name: filesVolume, mountPath: '/client' }] : [];
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      namespace,
      name,
      labels: { ...metadata?.labels, [clientKey]: 'true' },
      annotations: metadata?.annotations,
    },
    spec: {
      ...spec,
      nodeName: node,
      restartPolicy: 'Never',
      activeDeadlineSeconds: lifetimeSecondsMax,
      tolerations: [{ operator: 'Exists' }],
      volumes: [...(spec?.volumes ?? []), ...volumes],
      containers: (spec?.containers ?? []).map((container) => ({
        ...container,
        env: [{ name: 'KUBELAB_RUN', value: runId }, ...(container.env ?? [])],
        volumeMounts: [...(container.volumeMounts ?? []), ...mounts],
      })),
    },
  };
}
