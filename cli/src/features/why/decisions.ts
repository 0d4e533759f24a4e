import { ApiError, isObject, type KubeObject, objectPath, podKind } from '@kubelab/api';
import type { DecisionRecord, DecisionsAnswer } from '@kubelab/scheduler';
import { connectApi } from '@kubelab/supervisor/api-client';
import { components, type KnownCluster } from '@kubelab/supervisor/cluster';
import { connectFailure } from '@kubelab/supervisor/control';
import { UsageError } from '@kubelab/terminal';
import { dialWire, noBytes, WireError } from '@kubelab/wire';
import { withHistory } from '../../cluster/history-client.js';
import { requireRunning } from '../../cluster/running-cluster.js';
import type { CommandHost } from '../../host/command-host.js';
import { readManifestFile } from '../../host/manifest-file.js';

export type Cluster = KnownCluster & { readonly dataDirectory: string };

/** Asks history-0 for a decision that another scheduler made, or that the active one has forgotten. */
export async function keptDecision(host: CommandHost, { dataDirectory }: Cluster, uid: string | undefined) {
  try {
    const { decision } = await withHistory(host, dataDirectory, (history) =>
      history.ask<{ decision?: DecisionRecord }>('decision', { uid }),
    );
    return decision;
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    host.terminal.progress(`earlier decisions cannot be read: ${error.message}`);
    return undefined;
  }
}

/** Explains why there is no decision for a pod that has no node. */
export function noDecision(name: string, pod: DecisionsAnswer['pod']): string {
  const [namespace] = name.split('/');
  if (pod === null)
    return `there is no pod ${name}; \`kubelab kubectl get pods -n ${namespace}\` lists those that exist`;
  return `pod ${name} has no scheduling decision yet: it waits for the scheduler "${pod.scheduler}"`;
}

export async function whatIfDecision(
  host: CommandHost,
  cluster: Cluster,
  file: string,
  namespace: string,
): Promise<DecisionRecord> {
  const pod = podOf(await readManifestFile(host, file), namespace);
  await requireRunning(host.world, cluster);
  const admitted = await dryRun(host, cluster, pod);
  return ask<DecisionRecord>(host, cluster, 'debug.whatIf', { pod: admitted });
}

/** Returns the first Pod, or the pod template of the first workload. */
export function podOf(manifests: readonly KubeObject[], namespace: string): KubeObject {
  for (const manifest of manifests) {
    const own = manifest.metadata.namespace ?? namespace;
    if (manifest.kind === 'Pod') return { ...manifest, metadata: { ...manifest.metadata, namespace: own } };
    const spec = isObject(manifest.spec) ? manifest.spec : {};
    const jobSpec =
      isObject(spec.jobTemplate) && isObject(spec.jobTemplate.spec) ? spec.jobTemplate.spec : spec;
    const { template } = jobSpec;
    if (!isObject(template)) continue;
    const metadata = isObject(template.metadata) ? template.metadata : {};
    const name = `${manifest.metadata.name}-what-if`;
    return {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { ...metadata, name, namespace: own },
      spec: template.spec,
    };
  }
  throw new UsageError('the manifest has neither a pod nor a workload with a template');
}

/**
 * Sends the pod through admission (dry run), which sets its priority,
 * tolerations and defaults, or refuses it.
 */
async function dryRun(host: CommandHost, { cluster, tls }: Cluster, pod: KubeObject): Promise<unknown> {
  const transport = connectApi(host.wireContext('kubelab'), { cluster, tls });
  // Uses generateName, so that the dry run does not conflict with an existing pod of this name.
  const { name, ...metadata } = pod.metadata;
  const question = { ...pod, metadata: { ...metadata, generateName: `${name}-` } };
  try {
    const { code, body } = await transport.request({
      method: 'POST',
      path: objectPath(podKind, pod.metadata.namespace),
      query: { dryRun: 'All' },
      body: new TextEncoder().encode(JSON.stringify(question)),
    });
    const answer: unknown = JSON.parse(new TextDecoder().decode(body));
    if (code < 400) return answer;
    const message = isObject(answer) && typeof answer.message === 'string' ? answer.message : `code ${code}`;
    throw new UsageError(`the pod would be refused: ${message}`);
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    throw new UsageError(`the apiserver did not respond: ${error.message}`);
  } finally {
    await transport.close();
  }
}

/** Asks the schedulers that listen. The active one answers. */
export async function ask<T>(host: CommandHost, known: Cluster, method: string, head: unknown): Promise<T> {
  const { cluster, tls } = known;
  const reasons: string[] = [];
  const schedulers = components(cluster).filter(({ kind }) => kind === 'scheduler');
  if (schedulers.length === 0)
    throw new UsageError(
      "this cluster has no scheduler, so new pods stay Pending; 'kubelab add scheduler' adds one",
    );
  for (const spec of schedulers) {
    const failure = await connectFailure(host.world, spec.listen, tls);
    if (failure === 'timeout') reasons.push(`${spec.name} is not responding`);
    if (failure !== undefined) continue;
    const options = { addresses: [spec.listen], tls, to: spec.name };
    const client = dialWire(host.wireContext('kubelab'), options);
    try {
      const answer = await client.request(method, { head, payload: noBytes }, { deadlineMs: 5_000 });
      return answer.head as T;
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      if (error.code === 'invalidArgument') throw new UsageError(error.message);
      reasons.push(
        error.code === 'failedPrecondition' ? `${spec.name} is on standby` : `${spec.name}: ${error.message}`,
      );
    } finally {
      await client.close();
    }
  }
  await requireRunning(host.world, known);
  throw new UsageError(
    reasons.length === 0
      ? "no scheduler runs, so new pods stay Pending; 'kubelab start scheduler' starts the schedulers"
      : `no scheduler is active (${reasons.join('; ')}), so new pods stay Pending; 'kubelab status' shows their states`,
  );
}
