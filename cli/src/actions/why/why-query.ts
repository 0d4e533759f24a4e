import { ApiError, findResourceByName } from '@kubelab/api';
import { diagnosedKinds, type Evidence, getObject, type Target } from '@kubelab/diagnosis';
import { styled, type Terminal, UsageError } from '@kubelab/terminal';
import { createAdviceAdapter } from '../../cluster/data-directory.js';
import { findServicePort, parseTarget } from '../../features/why/connection-target.js';
import { extractPod } from '../../features/why/decisions.js';
import { diagnoseObject } from '../../features/why/diagnose-object.js';
import type { WhyConnectionOptions } from '../../features/why/explain-connection.js';
import { type LiveEvidence, type WhySession, withSession } from '../../features/why/read-evidence.js';
import type { CommandHost } from '../../host/command-host.js';
import { readManifestFile } from '../../host/manifest-file.js';
import { formatConnectionReport, whyConnection } from './why-connection.js';
import { formatDiagnosis, formatOutage, quotesUserText } from './why-object.js';
import { explainScheduling, predictScheduling, type WhyOptions } from './why-scheduled.js';

export interface WhyQuery extends WhyOptions {
  /** KIND/NAME, or a pod as NAME or NAMESPACE/NAME. */
  readonly object: string | undefined;
  /** The path of a manifest, which is not applied. `-` is standard input. */
  readonly file?: string | undefined;
  readonly namespace: string;
  /** The destination of a connection to explain: a pod, a Service or an address. */
  readonly to?: string | undefined;
  readonly toNamespace?: string | undefined;
}

type Explainer = (terminal: Terminal, session: WhySession) => Promise<number>;

/** Handles all forms of `kubelab why`. Returns the exit code. */
export async function runWhy(host: CommandHost, dataDirectory: string, query: WhyQuery): Promise<number> {
  const adaptAdvice = createAdviceAdapter(host, dataDirectory);
  const print = (line: string) =>
    host.terminal.print(query.output === 'json' || quotesUserText(line) ? line : adaptAdvice(line));
  const terminal = { ...host.terminal, print };
  const explain = await parseQuery(host, query);
  const tryExplain = () =>
    withSession(host, dataDirectory, (session) => {
      // `evidence` reads the cluster's objects and their history. `lastKnown` is set if the API is down and
      // older data is used.
      const { lastKnown } = session.evidence;
      for (const line of lastKnown ? formatOutage(lastKnown) : []) {
        if (query.output === 'json') terminal.progress(line);
        else terminal.print(styled(terminal, 'yellow', line));
      }
      return explain(terminal, session);
    });
  // If the chosen apiserver fails during the command, the second attempt uses another apiserver or the last
  // known state.
  return tryExplain()
    .catch((error: unknown) => (error instanceof ApiError ? tryExplain() : Promise.reject(error)))
    .catch((error: unknown) => {
      if (!(error instanceof ApiError)) throw error;
      throw new UsageError(
        `the apiserver did not respond: ${error.message}; see 'kubelab status' and 'kubelab incidents last'`,
      );
    });
}

/** Checks the arguments before any connection is opened. */
async function parseQuery(host: CommandHost, query: WhyQuery): Promise<Explainer> {
  const { object, to, file, namespace } = query;
  if (object === undefined && to !== undefined)
    throw new UsageError('specify the source pod: kubelab why POD --to TARGET', 2);
  if (object === undefined && file !== undefined) {
    const pod = extractPod(await readManifestFile(host, file), namespace);
    return (terminal, session) => predictScheduling(terminal, session, pod, query);
  }
  if (object === undefined || (file !== undefined && to === undefined))
    throw new UsageError('specify a pod, or a manifest with -f', 2);
  // Throws if the destination's syntax is invalid.
  if (to !== undefined) parseTarget(to);
  if (!/^[^/]+(\/[^/]+)?$/.test(object))
    throw new UsageError(`name an object as KIND/NAME, for example service/web; not '${object}'`, 2);
  return (terminal, session) => explainObject(terminal, session, { ...query, object });
}

async function explainObject(
  terminal: Terminal,
  session: WhySession,
  query: WhyQuery & { readonly object: string },
): Promise<number> {
  const { object, to, output } = query;
  const { evidence } = session;
  const { target, hasKind } = await resolveTarget(evidence, query);
  if (to !== undefined || target.kind === 'Ingress')
    return printConnection(terminal, evidence, target, { ...query, from: object });
  const printDiagnosis = async (...separator: string[]) => {
    const diagnosis = await diagnoseObject(evidence, target);
    const lines =
      output === 'json' ? [JSON.stringify(diagnosis, null, 2)] : formatDiagnosis(terminal, diagnosis);
    for (const line of [...separator, ...lines]) terminal.print(line);
    return diagnosis.works ? 0 : 1;
  };
  if (hasKind) return printDiagnosis();
  // The JSON and the exit code of `why POD` are documented as those of the scheduling decision.
  return explainScheduling(terminal, session, `${target.namespace}/${target.name}`, query).finally(
    async () => {
      if (output === 'json') return;
      await printDiagnosis('').catch((error: unknown) => {
        if (!(error instanceof UsageError || error instanceof ApiError)) throw error;
        terminal.progress(`its current state is unknown: ${error.message}`);
      });
    },
  );
}

/** Returns 0 if an endpoint can be reached. Text output also diagnoses a failing target or Ingress. */
async function printConnection(
  terminal: Terminal,
  evidence: LiveEvidence,
  source: Target,
  options: WhyConnectionOptions,
): Promise<number> {
  if (source.kind !== 'Pod' && source.kind !== 'Ingress')
    throw new UsageError('--to needs a pod or an Ingress as the source of the connection', 2);
  const destination = options.to === undefined ? undefined : parseTarget(options.to);
  const namespace = options.toNamespace ?? source.namespace;
  const report = await whyConnection(
    evidence,
    options,
    destination?.kind === 'service' ? `${namespace}/${destination.name}` : undefined,
  );
  const lines =
    options.output === 'json' ? [JSON.stringify(report, null, 2)] : formatConnectionReport(terminal, report);
  if (options.output === 'text' && destination?.kind !== 'address') {
    const subject: Target = destination
      ? { kind: destination.kind === 'pod' ? 'Pod' : 'Service', namespace, name: destination.name }
      : source;
    const service = subject.kind === 'Service' ? await getObject(evidence, 'Service', subject) : undefined;
    const diagnosis = await diagnoseObject(
      evidence,
      subject,
      destination && findServicePort(service?.spec?.ports ?? [], destination),
    );
    const notes = diagnosis.notes.filter((note) => !report.notes?.includes(note));
    if (!diagnosis.works || diagnosis.configurationChanges.length > 0)
      lines.push('', ...formatDiagnosis(terminal, { ...diagnosis, notes, withoutHistory: undefined }));
  }
  for (const line of lines) terminal.print(line);
  return report.open ? 0 : 1;
}

/** Reads KIND/NAME, or a pod's NAME or NAMESPACE/NAME. */
async function resolveTarget(
  evidence: Evidence,
  { object, namespace }: { readonly object: string; readonly namespace: string },
): Promise<{ readonly target: Target; readonly hasKind: boolean }> {
  const [name = '', prefix] = object.split('/').reverse();
  const pod: Target = { kind: 'Pod', namespace: prefix ?? namespace, name };
  const kindInfo = prefix && findResourceByName(prefix === 'claim' ? 'pvc' : prefix.toLowerCase());
  // A namespace can have the name of a kind, such as `ingress` or `jobs`.
  if (!kindInfo || (await getObject(evidence, 'Pod', pod))) return { target: pod, hasKind: false };
  const kind = diagnosedKinds.find((candidate) => candidate === kindInfo.kind);
  if (kind) return { target: { kind, namespace: kindInfo.namespaced ? namespace : '', name }, hasKind: true };
  throw new UsageError(
    `'kubelab why' explains Services, Ingresses, workloads, pods, PVCs and nodes; 'kubelab trace ${object}' shows the changes of any object`,
  );
}
