import {
  ApiError,
  type Container,
  type LimitRange,
  type Pod,
  podKind,
  type ResourceQuota,
} from '@kubelab/api';
import { stopSignalAnnotation } from '@kubelab/chaos';
import { UsageError } from '@kubelab/terminal';
import { type ClientSpec, clientLabelKey } from '../contract.js';
import { probeResources } from '../install/quota.js';
import { kindInfo } from '../readiness.js';
import { pollUntilClear, type Session } from '../session.js';

/** Stops the client if the kubelab command is killed before it can delete the pod. */
const lifetimeSecondsMax = 4 * 3_600;
const filesVolume = 'kubelab-client';
/**
 * How long to retry after a quota error. A ResourceQuota still counts the previous client pod until the quota
 * controller sees its deletion.
 */
const quotaWaitMs = 10_000;
const limitRangeKind = kindInfo({ kind: { group: '', version: 'v1', kind: 'LimitRange' } });
const quotaKind = kindInfo({ kind: { group: '', version: 'v1', kind: 'ResourceQuota' } });
/** Meets the restricted Pod Security Standard. */
const restrictedSecurityContext: Container['securityContext'] = {
  runAsNonRoot: true,
  runAsUser: 65_534,
  allowPrivilegeEscalation: false,
  readOnlyRootFilesystem: true,
  capabilities: { drop: ['ALL'] },
  seccompProfile: { type: 'RuntimeDefault' },
};

/**
 * Builds the pod that generates traffic during a failover test. The pod never restarts, and no taint evicts
 * it. Its files are in a ConfigMap of the same name.
 */
export function buildClientPod(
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
      labels: { ...metadata?.labels, [clientLabelKey]: 'true' },
      annotations: { ...metadata?.annotations, [stopSignalAnnotation]: 'SIGTERM' },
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

/**
 * Creates the client pod. If the client is kubelab's built-in traffic generator (the probe), adds the
 * resources and security context that admission requires. The non-root variant is tried last, because some
 * rootless setups can map only one UID. Rejects with UsageError or ApiError.
 */
export async function createClientPod(session: Session, pod: Pod): Promise<void> {
  const tryCreate = async (): Promise<string | undefined> => {
    let rejection = '';
    for (const variant of session.test.client?.probe ? await buildProbeVariants(session, pod) : [pod]) {
      try {
        await session.api.for<Pod>(podKind).create(variant);
        return undefined;
      } catch (error) {
        if (!(error instanceof ApiError && [400, 403, 422].includes(error.code))) throw error;
        rejection = `the client did not start: ${error.message}`;
      }
    }
    if (/(exceeded|unknown for) quota/.test(rejection)) return rejection;
    throw new UsageError(`${rejection}; with client.job, you can specify the whole pod`);
  };
  // Retries while `tryCreate` returns a quota error message.
  const refusal = await pollUntilClear(session, tryCreate, quotaWaitMs);
  if (refusal !== undefined) throw new UsageError(refusal);
}

async function buildProbeVariants({ api }: Session, pod: Pod): Promise<Pod[]> {
  const { namespace } = pod.metadata;
  const { items: limitRanges } = await api.for<LimitRange>(limitRangeKind).list({ namespace });
  const { items: quotas } = await api.for<ResourceQuota>(quotaKind).list({ namespace });
  const resources = probeResources(limitRanges, quotas);
  const variants = [
    limitRanges.length + quotas.length > 0 ? { resources } : {},
    { resources, securityContext: restrictedSecurityContext },
  ];
  return variants.map((fields) => ({
    ...pod,
    spec: {
      ...pod.spec,
      containers: (pod.spec?.containers ?? []).map((container) => ({ ...container, ...fields })),
    },
  }));
}
