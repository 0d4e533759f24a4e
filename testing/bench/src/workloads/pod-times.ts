import { type Deployment, deploymentKind, type Pod, podKind } from '@kubelab/api';
import type { Client } from '@kubelab/client';

const labelKey = 'bench';
const timeoutMs = 600_000;

export interface PodTimes {
  readonly pods: number;
  /** Time from creating the Deployment until the last pod is Ready. */
  readonly allReadyMs: number;
  /** Quantiles of the time from the first event of a pod until it is Ready. */
  readonly p50Ms: number;
  readonly p99Ms: number;
}

interface WorkloadOptions {
  readonly name: string;
  readonly pods: number;
  /** Whether the pods have a readiness probe. Pods created by `kubectl create deployment` have no probe. */
  readonly hasProbe: boolean;
  /** An image that runs the kubelab/echo server. */
  readonly image?: string;
}

/** Creates a Deployment and watches its pods until all are Ready. */
export async function measurePodTimes(client: Client, workload: WorkloadOptions): Promise<PodTimes> {
  const firstSeenAtMs = new Map<string, number>();
  const readyAtMs = new Map<string, number>();
  const abortController = new AbortController();
  const pods = client.for<Pod>(podKind);
  const labelSelector = `${labelKey}=${workload.name}`;
  const { resourceVersion } = await pods.list({ namespace: 'default', labelSelector });
  const watchUntilReady = async () => {
    const options = { namespace: 'default', labelSelector, resourceVersion };
    for await (const { object } of pods.watch(options, abortController.signal)) {
      const { uid = '' } = object.metadata;
      const nowMs = performance.now();
      if (!firstSeenAtMs.has(uid)) firstSeenAtMs.set(uid, nowMs);
      const isReady = object.status?.conditions?.some(
        ({ type, status }) => type === 'Ready' && status === 'True',
      );
      if (isReady === true && !readyAtMs.has(uid)) readyAtMs.set(uid, nowMs);
      if (readyAtMs.size >= workload.pods) return;
    }
  };
  const timer = setTimeout(() => abortController.abort(), timeoutMs);
  const allReady = watchUntilReady();
  const startedAtMs = performance.now();
  try {
    await client.for<Deployment>(deploymentKind).create(buildDeployment(workload));
    await allReady;
  } finally {
    clearTimeout(timer);
    abortController.abort();
  }
  const lastReadyAtMs = Math.max(...readyAtMs.values());
  const durationsMs = [...readyAtMs]
    .map(([uid, atMs]) => atMs - (firstSeenAtMs.get(uid) ?? atMs))
    .sort((a, b) => a - b);
  const quantile = (fraction: number) =>
    Math.round(durationsMs[Math.min(durationsMs.length - 1, Math.floor(durationsMs.length * fraction))] ?? 0);
  return {
    pods: readyAtMs.size,
    allReadyMs: Math.round(lastReadyAtMs - startedAtMs),
    p50Ms: quantile(0.5),
    p99Ms: quantile(0.99),
  };
}

function buildDeployment({ name, pods, hasProbe, image = 'kubelab/echo' }: WorkloadOptions): Deployment {
  const labels = { [labelKey]: name };
  const probe = { httpGet: { path: '/healthz', port: 8080 }, periodSeconds: 1 };
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name, namespace: 'default' },
    spec: {
      replicas: pods,
      selector: { matchLabels: labels },
      template: {
        metadata: { name: '', labels },
        spec: {
          terminationGracePeriodSeconds: 1,
          containers: [{ name: 'main', image, ...(hasProbe ? { readinessProbe: probe } : {}) }],
        },
      },
    },
  };
}
