/**
 * Chooses the Service port through which users reach the application, for `kubelab test --app`. A `Backend`
 * is a Service with the workloads that it selects.
 */
import type { KubeObject, ServicePort } from '@kubelab/api';
import { columns, UsageError } from '@kubelab/terminal';
import { listOf, valueAt } from '@kubelab/world/helpers';
import { exitCodes } from '../contract.js';
import { type IngressRoute, ingressRoutes } from '../install/ingress.js';
import { titleOf } from '../install/objects.js';
import { inferProtocol, isAuxiliary, type Protocol } from './ports.js';
import type { Backend } from './topology.js';

export interface EntryPoint extends Backend {
  readonly port: ServicePort;
  readonly protocol: Protocol | undefined;
  readonly route: IngressRoute | undefined;
  /** Set by `--entry`. */
  readonly path?: string | undefined;
  readonly usesIngress?: boolean;
}

type Preference = (entry: EntryPoint) => boolean;

const entryFlagPattern =
  /^(?:(?<scheme>https?|tcp):\/\/)?(?:(?<kind>service|svc|ingress)\/)?(?<name>[-a-z0-9.]*)(?::(?<port>[-a-z0-9]+))?(?<path>\/.*)?$/;

/** `flag` is the value of `--entry`. Throws UsageError with the candidates unless exactly one fits. */
export function chooseEntry(
  objects: readonly KubeObject[],
  backends: readonly Backend[],
  flag = '',
): EntryPoint {
  const entries = listEntryPoints(objects, backends);
  if (entries.length === 0)
    throw new UsageError(
      'the manifests have no Service with a TCP port that selects a Deployment, StatefulSet or DaemonSet; add one, or write a scenario file (docs/tasks/failover.md)',
      exitCodes.invalid,
    );
  const flagParts = entryFlagPattern.exec(flag)?.groups;
  if (
    flagParts === undefined ||
    (flagParts.scheme === 'tcp' && (flagParts.path || flagParts.kind === 'ingress'))
  )
    throw choiceError(
      '--entry must be [http://|https://]SERVICE[:PORT][/PATH], tcp://SERVICE[:PORT] or ingress/NAME[/PATH]',
      entries,
    );
  const { scheme, kind, name, port, path } = flagParts;
  const usesIngress = kind === 'ingress';
  const matchingEntries = entries.filter((entry) => {
    const owner = (usesIngress ? entry.route?.ingress : entry.service)?.metadata;
    const hasName = owner && (!name || [owner.name, `${owner.name}.${owner.namespace}`].includes(name));
    return hasName && (port === undefined || hasPort(entry.port, port));
  });
  const candidates = applyPreferences(matchingEntries, [
    ...(path === undefined ? [] : [preferLongestPath(matchingEntries, path)]),
    ...entryPointPreferences(objects, backends),
  ]);
  const [bestEntry] = applyPreferences(candidates, addressPreferences);
  if (bestEntry === undefined) throw choiceError(`--entry ${flag} matches nothing in the manifests`, entries);
  if (!candidates.every((other) => sharesPods(bestEntry, other)))
    throw choiceError('the application has several entry points', candidates);
  const infersProtocol = scheme === undefined && (path === undefined || speaksHttp(bestEntry));
  return {
    ...bestEntry,
    path,
    usesIngress,
    protocol: infersProtocol && !usesIngress ? bestEntry.protocol : { scheme: scheme ?? 'http' },
  };
}

function listEntryPoints(objects: readonly KubeObject[], backends: readonly Backend[]): EntryPoint[] {
  const routes = ingressRoutes(objects);
  return backends.flatMap((backend) => {
    const { metadata, spec } = backend.service;
    const ports = (spec?.ports ?? []).filter(({ protocol }) => (protocol ?? 'TCP') === 'TCP');
    return ports.flatMap((port) => {
      const portRoutes = routes.filter(
        (route) =>
          route.service === metadata.name &&
          route.ingress.metadata.namespace === metadata.namespace &&
          hasPort(port, route.port),
      );
      const protocol = inferProtocol(backend, port);
      return (portRoutes.length > 0 ? portRoutes : [undefined]).map((route) => ({
        port,
        protocol,
        route,
        ...backend,
      }));
    });
  });
}

/** Returns predicates that suggest that a Service is the application's entry point, strongest first. */
function entryPointPreferences(objects: readonly KubeObject[], backends: readonly Backend[]): Preference[] {
  const gatewayBackends = objects
    .filter(({ kind }) => kind === 'HTTPRoute')
    .flatMap(({ spec }) => listOf(valueAt(spec, 'rules')))
    .flatMap((rule) => listOf(valueAt(rule, 'backendRefs')).map((backend) => valueAt(backend, 'name')));
  const webhookServices = objects
    .flatMap((object) => listOf(object.webhooks))
    .map((webhook) => valueAt(webhook, 'clientConfig', 'service', 'name'));
  const servesUsers = ({ service }: Backend): boolean =>
    !webhookServices.includes(service.metadata.name) && !service.spec?.ports?.every(isAuxiliary);
  // Calls from a load generator, an exporter or a webhook do not make a Service a dependency.
  const servingWorkloads = backends.filter(servesUsers).flatMap(({ workloads }) => workloads);
  const dependencies = backends.filter(({ callers }) =>
    callers.some((caller) => servingWorkloads.includes(caller)),
  );
  return [
    ({ route, service }) => route !== undefined || gatewayBackends.includes(service.metadata.name),
    (entry) => servesUsers(entry) && !isAuxiliary(entry.port),
    (entry) => ['LoadBalancer', 'NodePort'].includes(entry.service.spec?.type ?? '') && speaksHttp(entry),
    (entry) => !dependencies.some((backend) => sharesPods(entry, backend)),
    // A port with an unknown protocol is ignored if its Service has a port with a known protocol.
    (entry) =>
      entry.protocol !== undefined ||
      !entry.service.spec?.ports?.some((port) => !isAuxiliary(port) && inferProtocol(entry, port)),
    speaksHttp,
  ];
}

/** Tie-breakers for entry points that lead to the same pods. */
const addressPreferences: readonly Preference[] = [
  ({ service }) => service.spec?.clusterIP !== 'None',
  ({ service }) => !service.spec?.publishNotReadyAddresses,
  ({ protocol }) => protocol?.scheme === 'http',
  ({ route }) => route?.path === '/',
];

function preferLongestPath(entries: readonly EntryPoint[], path: string): Preference {
  const matchLength = ({ route }: EntryPoint): number =>
    route && path.startsWith(route.path) ? route.path.length : 0;
  const longestMatch = Math.max(...entries.map(matchLength));
  return (entry) => matchLength(entry) === longestMatch;
}

/** Applies each preference that leaves at least one entry. */
function applyPreferences(
  entries: readonly EntryPoint[],
  preferences: readonly Preference[],
): readonly EntryPoint[] {
  return preferences.reduce(
    (remaining, prefers) => (remaining.some(prefers) ? remaining.filter(prefers) : remaining),
    entries,
  );
}

function speaksHttp({ protocol }: EntryPoint): boolean {
  return protocol?.scheme !== 'tcp';
}

function hasPort({ name, port }: ServicePort, text: string): boolean {
  return name === text || String(port) === text;
}

function sharesPods(a: Backend, b: Backend): boolean {
  return a.workloads.some((workload) => b.workloads.includes(workload));
}

function choiceError(problem: string, entries: readonly EntryPoint[]): UsageError {
  const spansNamespaces = new Set(entries.map(({ service }) => service.metadata.namespace)).size > 1;
  const rows = entries.map(({ service: { metadata }, port, workloads }) => [
    `  --entry ${metadata.name}${spansNamespaces ? `.${metadata.namespace}` : ''}:${port.port}`,
    workloads.map(titleOf).join(', '),
  ]);
  return new UsageError([`${problem}; select one:`, ...new Set(columns(rows))].join('\n'), exitCodes.invalid);
}
