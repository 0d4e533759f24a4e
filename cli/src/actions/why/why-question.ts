import { findResourceByName, podKind } from '@kubelab/api';
import { diagnosedKinds, type Target } from '@kubelab/history-service/diagnosis';
import { ifNotFound, withApiClient } from '@kubelab/supervisor/api-client';
import { UsageError } from '@kubelab/terminal';
import { clusterOf, requireRunning } from '../../cluster/running-cluster.js';
import { diagnoseObject } from '../../features/why/diagnose-object.js';
import type { WhyConnectionOptions } from '../../features/why/explain-connection.js';
import { withEvidence, withoutApiserver } from '../../features/why/read-evidence.js';
import { parseTarget } from '../../features/why/why-target.js';
import type { CommandHost } from '../../host/command-host.js';
import { type WhyOptions, why } from './why.js';
import { connectionLines, whyConnection } from './why-connection.js';
import { diagnosisLines } from './why-object.js';

export interface WhyQuestion extends Omit<WhyOptions, 'pod'> {
  /** KIND/NAME, or a pod as NAME or NAMESPACE/NAME. */
  readonly object: string | undefined;
  readonly to?: string | undefined;
  readonly toNamespace?: string | undefined;
}

/** Answers all forms of `kubelab why`. Returns the exit code. */
export async function answerWhy(
  host: CommandHost,
  dataDirectory: string,
  question: WhyQuestion,
): Promise<number> {
  const { object, to, toNamespace, namespace, output, file } = question;
  const { terminal } = host;
  if (object === undefined && to !== undefined)
    throw new UsageError('specify the source pod: kubelab why POD --to TARGET', 2);
  if (object === undefined || (file !== undefined && to === undefined))
    return why(host, dataDirectory, { ...question, pod: object });
  const destination = to === undefined ? undefined : parseTarget(to);
  if (!/^[^/]+(\/[^/]+)?$/.test(object))
    throw new UsageError(`name an object as KIND/NAME, for example service/web; not '${object}'`, 2);
  await requireRunning(host.world, await clusterOf(host, dataDirectory));
  const target = await targetOf(host, dataDirectory, { object, namespace });
  const [name = '', ownNamespace = namespace] = object.split('/').reverse();
  const source: Target = target ?? { kind: 'Pod', namespace: ownNamespace, name };
  const addCause = async (about: Target) => output === 'text' && printCause(host, dataDirectory, about);
  if (destination !== undefined || target?.kind === 'Ingress') {
    if (source.kind !== 'Pod' && source.kind !== 'Ingress')
      throw new UsageError('--to needs a pod or an Ingress as the source of the connection', 2);
    const subject: Target | undefined =
      destination === undefined || destination.kind === 'address'
        ? undefined
        : {
            kind: destination.kind === 'pod' ? 'Pod' : 'Service',
            namespace: toNamespace ?? source.namespace,
            name: destination.name,
          };
    return printConnection(
      host,
      dataDirectory,
      { ...question, from: object },
      destination ? subject : source,
    );
  }
  if (target === undefined)
    return why(host, dataDirectory, { ...question, pod: object }).finally(() => addCause(source));
  const diagnosis = await withEvidence(host, dataDirectory, (evidence) => diagnoseObject(evidence, target));
  if (output === 'json') terminal.print(JSON.stringify(diagnosis, null, 2));
  else for (const line of diagnosisLines(terminal, diagnosis)) terminal.print(line);
  return diagnosis.works ? 0 : 1;
}

/** Returns 0 if an endpoint can be reached. The text also explains `subject`, if that does not work. */
async function printConnection(
  host: CommandHost,
  dataDirectory: string,
  options: WhyConnectionOptions,
  subject: Target | undefined,
): Promise<number> {
  const { terminal } = host;
  const service = subject?.kind === 'Service' ? `${subject.namespace}/${subject.name}` : undefined;
  const { report, diagnosis } = await withEvidence(host, dataDirectory, async (evidence) => ({
    report: await whyConnection(evidence, options, service),
    diagnosis: subject && options.output === 'text' ? await diagnoseObject(evidence, subject) : undefined,
  }));
  const lines =
    options.output === 'json' ? [JSON.stringify(report, null, 2)] : connectionLines(terminal, report);
  if (diagnosis?.works === false) {
    const notes = diagnosis.notes.filter((note) => !report.notes?.includes(note));
    lines.push('', ...diagnosisLines(terminal, { ...diagnosis, notes }));
  }
  for (const line of lines) terminal.print(line);
  return report.open ? 0 : 1;
}

/** Reads KIND/NAME. Returns undefined for the other names of a pod. */
async function targetOf(
  host: CommandHost,
  dataDirectory: string,
  { object, namespace }: { readonly object: string; readonly namespace: string },
): Promise<Target | undefined> {
  const [word = '', name] = object.split('/');
  const info = findResourceByName(word === 'claim' ? 'pvc' : word.toLowerCase());
  if (info === undefined || name === undefined) return undefined;
  // A namespace can have the name of a kind, such as `ingress` or `jobs`.
  const pod = await withApiClient(
    host.wireContext('kubelab'),
    await clusterOf(host, dataDirectory),
    (client) => client.for(podKind).get(word, name).catch(ifNotFound),
  ).catch(withoutApiserver);
  if (pod !== undefined) return undefined;
  const kind = diagnosedKinds.find((known) => known === info.kind);
  if (kind !== undefined) return { kind, namespace: info.namespaced ? namespace : '', name };
  throw new UsageError(
    `'kubelab why' explains Services, Ingresses, workloads, pods, PVCs and nodes; 'kubelab trace ${object}' shows the changes of any object`,
  );
}

/** Adds the cause to a scheduling decision, if the object exists and is not ready. */
async function printCause(host: CommandHost, dataDirectory: string, target: Target): Promise<void> {
  const { terminal } = host;
  try {
    const diagnosis = await withEvidence(host, dataDirectory, (evidence) => diagnoseObject(evidence, target));
    const isGone = target.kind === 'Pod' && diagnosis.findings[0]?.state === 'off';
    if (diagnosis.findings.some(({ state }) => state !== 'works') && !isGone)
      for (const line of ['', ...diagnosisLines(terminal, diagnosis)]) terminal.print(line);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    terminal.progress(`its current state is unknown: ${error.message}`);
  }
}
