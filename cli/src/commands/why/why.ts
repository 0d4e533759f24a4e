import { ApiError, isObject, type KubeObject, objectPath, podKind } from '@kubelab/api';
import type { DecisionRecord, DecisionsAnswer } from '@kubelab/scheduler';
import { connectApi } from '@kubelab/supervisor/api-client';
import { components, type KnownCluster } from '@kubelab/supervisor/cluster';
import { connectFailure } from '@kubelab/supervisor/control';
import { columns, styled, type Terminal, UsageError } from '@kubelab/terminal';
import { dialWire, noBytes, WireError } from '@kubelab/wire';
import { withHistory } from '../../cluster/history-client.js';
import { clusterOf, requireRunning } from '../../cluster/running-cluster.js';
import type { CommandHost } from '../../command-line/command-host.js';
import { readManifestFile } from '../manifest-file.js';
import { binderText, readBindingEvidence } from './why-binder.js';
import { volumeLines } from './why-volumes.js';

export interface WhyOptions {
  /** NAME or NAMESPACE/NAME. */
  readonly pod?: string | undefined;
  /** The path of a manifest, which is not applied. `-` is standard input. */
  readonly file?: string | undefined;
  readonly namespace: string;
  readonly output: 'text' | 'json';
  /** Prints all stored decisions, not only the latest. */
  readonly all: boolean;
}

type Cluster = KnownCluster & { readonly dataDirectory: string };

/**
 * Explains why a pod is on its node, or not scheduled: the results of each plugin for each node,
 * as the scheduler recorded them.
 */
export async function why(host: CommandHost, dataDirectory: string, options: WhyOptions): Promise<number> {
  if ((options.pod === undefined) === (options.file === undefined))
    throw new UsageError('name a pod, or a manifest with -f', 2);
  const cluster = { dataDirectory, ...(await clusterOf(host, dataDirectory)) };
  const records =
    options.file === undefined
      ? await recordedDecisions(host, cluster, options)
      : [await whatIfDecision(host, cluster, options.file, options.namespace)];
  if (options.output === 'json') host.terminal.print(JSON.stringify(records, null, 2));
  else
    records.forEach((record, at) => {
      if (at > 0) host.terminal.print('');
      for (const line of whyLines(host.terminal, record, options.file !== undefined))
        host.terminal.print(line);
    });
  if (options.file === undefined) await printVolumes(host, cluster, options);
  return records[0]?.outcome === 'scheduled' ? 0 : 1;
}

function podKeyOf({ pod = '', namespace }: WhyOptions): string {
  return pod.includes('/') ? pod : `${namespace}/${pod}`;
}

/** A pod may wait for its volumes, both before and after it has got its node. */
async function printVolumes(host: CommandHost, cluster: Cluster, options: WhyOptions): Promise<void> {
  const lines = options.output === 'json' ? [] : await volumeLines(host, cluster, podKeyOf(options));
  if (lines.length > 0) for (const line of ['', ...lines]) host.terminal.print(line);
}

async function recordedDecisions(
  host: CommandHost,
  cluster: Cluster,
  options: WhyOptions,
): Promise<DecisionRecord[]> {
  const name = podKeyOf(options);
  const { decisions, pod } = await ask<DecisionsAnswer>(host, cluster, 'debug.decisions', { pod: name });
  if (pod !== null && pod.node !== '' && pod.node !== decisions[0]?.node) {
    const kept = await keptDecision(host, cluster, pod.uid);
    if (kept !== undefined) return options.all ? [kept, ...decisions] : [kept];
    const evidence = await readBindingEvidence(host, cluster, name);
    const text = evidence === undefined ? noDecision(name, null) : binderText(evidence);
    if (!options.all || decisions.length === 0) {
      await printVolumes(host, cluster, options);
      throw new UsageError(text);
    }
    host.terminal.progress(text);
  }
  if (decisions.length === 0) throw new UsageError(noDecision(name, pod));
  return options.all ? [...decisions] : decisions.slice(0, 1);
}

/** Asks history-0 for a decision that another scheduler made, or that the active one has forgotten. */
async function keptDecision(host: CommandHost, { dataDirectory }: Cluster, uid: string | undefined) {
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
  return `no decision was made about pod ${name} yet: it waits for the scheduler "${pod.scheduler}"`;
}

async function whatIfDecision(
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
    throw new UsageError(`the apiserver did not answer: ${error.message}`);
  } finally {
    await transport.close();
  }
}

/** Asks the schedulers that listen. The active one answers. */
async function ask<T>(host: CommandHost, known: Cluster, method: string, head: unknown): Promise<T> {
  const { cluster, tls } = known;
  const reasons: string[] = [];
  const schedulers = components(cluster).filter(({ kind }) => kind === 'scheduler');
  if (schedulers.length === 0)
    throw new UsageError(
      "this cluster has no scheduler, so new pods stay Pending; 'kubelab add scheduler' adds one",
    );
  for (const spec of schedulers) {
    const failure = await connectFailure(host.world, spec.listen, tls);
    if (failure === 'timeout') reasons.push(`${spec.name} does not answer`);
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
        error.code === 'failedPrecondition' ? `${spec.name} stands by` : `${spec.name}: ${error.message}`,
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

/**
 * Formats a decision as text: the result, the nodes that were filtered out,
 * grouped by reason, and the scores.
 */
export function whyLines(terminal: Terminal, record: DecisionRecord, isWhatIf: boolean): string[] {
  const { pod, node, nominatedNode, attempt, nodes, looked, feasible } = record;
  const title =
    node === undefined
      ? styled(terminal, 'red', `${pod} ${isWhatIf ? 'would not fit on any node' : 'was not scheduled'}`)
      : styled(terminal, 'green', `${pod} ${isWhatIf ? 'would be' : 'was'} scheduled to ${node}`);
  const when = isWhatIf ? 'now' : `attempt ${attempt}, ${new Date(record.timeMs).toISOString()}`;
  const lines = [
    `${title} (${when}, profile ${record.profile}, ${record.tookMs.toFixed(2)} ms)`,
    `${feasible} of ${looked} checked nodes were feasible; the cluster has ${nodes}`,
  ];
  if (record.message !== '') lines.push(record.message);
  if (nominatedNode !== undefined) lines.push(`pods on ${nominatedNode} are deleted to make room for it`);
  const refused = record.refused.map((refusal) => [
    refusal.plugin,
    refusal.reasons.join(', '),
    nodeListText(refusal.nodes, refusal.more),
  ]);
  if (refused.length > 0) lines.push('', ...columns([['REFUSED BY', 'WHY', 'NODES'], ...refused]));
  return [...lines, ...scoreLines(terminal, record)];
}

function nodeListText(nodes: readonly string[], more: number): string {
  if (nodes.length === 0) return `${more} nodes`;
  return more === 0 ? nodes.join(', ') : `${nodes.join(', ')} and ${more} more`;
}

/**
 * Formats the scores with a column for each plugin and its weight in the header. The values are weighted,
 * so a row adds up to its total.
 */
function scoreLines(terminal: Terminal, { scores, node }: DecisionRecord): string[] {
  const [first] = scores;
  if (first === undefined) return [];
  const heads = first.plugins.map(({ name, weight }) => (weight === 1 ? name : `${name} x${weight}`));
  const rows = scores.map((score) => [
    score.node,
    String(score.total),
    ...score.plugins.map(({ score: points, weight }) => String(points * weight)),
  ]);
  const [head = '', ...lines] = columns([['NODE', 'TOTAL', ...heads], ...rows]);
  const painted = lines.map((line, at) =>
    scores[at]?.node === node ? styled(terminal, 'green', line) : line,
  );
  return ['', styled(terminal, 'bold', head), ...painted];
}
