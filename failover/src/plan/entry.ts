/**
 * Chooses the Service ports through which users reach the application, for `kubelab test --app`. A `Backend`
 * is a Service with the workloads that it selects.
 */
import type { KubeObject } from '@kubelab/api';
import { columns, UsageError } from '@kubelab/terminal';
import { listOf, valueAt } from '@kubelab/world/helpers';
import { exitCodes } from '../contract.js';
import { entriesMax, probeProtocols } from '../file/format.js';
import { titleOf } from '../install/objects.js';
import { possiblePodOwners } from './custom-workloads.js';
import {
  dialedPortOf,
  hasPort,
  inferProtocol,
  isHeadless,
  type Protocol,
  roleOf,
  type ServedPort,
} from './ports.js';
import { applyPreferences, type Preference, servicePreferences } from './preferences.js';
import { findRoutes, leadsTo, type Route, rewritePath } from './routes.js';
import { type Backend, hostOf, servedPortsOf } from './topology.js';

export interface EntryPoint extends Backend, ServedPort {
  readonly protocol: Protocol | undefined;
  readonly route: Route | undefined;
  /** Set by `--entry`. */
  readonly path?: string | undefined;
  readonly usesIngress?: boolean;
}

const tcpSchemes = ['tcp', ...probeProtocols];
const entryFlagPattern =
  /^(?:(?<scheme>[a-z]+):\/\/)?(?:(?<kind>service|svc|ingress)\/)?(?<name>[-a-z0-9.]*)(?::(?<port>[-a-z0-9]+))?(?<path>\/.*)?$/;

/**
 * `flags` are the values of `--entry`. Without flags, each routed backend and path is an entry point, so the
 * result can exceed `entriesMax`. Throws UsageError with the candidates if a choice is ambiguous.
 */
export function chooseEntries(
  objects: readonly KubeObject[],
  backends: readonly Backend[],
  flags: readonly string[],
): EntryPoint[] {
  const entries = listEntryPoints(objects, backends);
  if (entries.length === 0)
    throw new UsageError(
      'the manifests have no Service with a TCP port that selects a Deployment, StatefulSet or DaemonSet; add one, or write a scenario file (docs/tasks/failover.md)',
      exitCodes.invalid,
    );
  if (flags.length > entriesMax)
    throw new UsageError(`--entry can be given at most ${entriesMax} times`, exitCodes.invalid);
  const preferences = entryPointPreferences(objects, backends);
  if (flags.length > 0) return [...new Set(flags)].map((flag) => chooseEntry(entries, preferences, flag));
  const routedEntries = chooseRoutedEntries(entries);
  if (routedEntries.length > 0) return routedEntries;
  const [owner] = possiblePodOwners(objects);
  const webhookServices = webhookServicesOf(objects);
  const isOperatorsOwn = (entry: EntryPoint): boolean =>
    roleOf(entry) === 'metrics' || webhookServices.includes(entry.service.metadata.name);
  if (owner !== undefined && entries.every(isOperatorsOwn))
    throw new UsageError(
      `the manifests have Services only for metrics and webhooks; name the Service that the operator creates for ${titleOf(owner)}: --entry SERVICE:PORT`,
      exitCodes.invalid,
    );
  return [chooseEntry(entries, preferences, '')];
}

/** Shorter paths come first, and every Service gets one entry point before any Service gets a second. */
function chooseRoutedEntries(entries: readonly EntryPoint[]): EntryPoint[] {
  const routed = applyPreferences(
    entries.filter(({ route }) => route !== undefined),
    [({ route }) => route?.request !== undefined, (entry) => roleOf(entry) !== 'metrics'],
  );
  const sorted = [...routed].sort((a, b) => (a.route?.path.length ?? 0) - (b.route?.path.length ?? 0));
  const firstOfEach = (keyOf: (entry: EntryPoint) => string): EntryPoint[] =>
    sorted.filter((entry) => sorted.find((other) => keyOf(other) === keyOf(entry)) === entry);
  return [
    ...new Set([
      ...firstOfEach(({ service }) => hostOf(service)),
      ...firstOfEach((entry) => {
        const path = speaksHttp(entry) && entry.route?.request ? entry.route.backendPath : '';
        return `${hostOf(entry.service)}:${entry.port.port}${path}`;
      }),
    ]),
  ];
}

function chooseEntry(
  entries: readonly EntryPoint[],
  preferences: readonly Preference<EntryPoint>[],
  flag: string,
): EntryPoint {
  const flagParts = entryFlagPattern.exec(flag.replace(/^postgresql:\/\//, 'postgres://'))?.groups;
  const { scheme, kind, name, port, path } = flagParts ?? {};
  const usesIngress = kind === 'ingress';
  const schemes = [undefined, 'http', 'https', ...(path || usesIngress ? [] : tcpSchemes)];
  if (flagParts === undefined || !schemes.includes(scheme))
    throw choiceError(
      `--entry must be [http://|https://]SERVICE[:PORT][/PATH], ingress/NAME[/PATH], or PROTOCOL://SERVICE[:PORT] with one of ${tcpSchemes.join(', ')}`,
      entries,
    );
  const matchingEntries = entries.filter((entry) => {
    const owner = (usesIngress ? entry.route?.ingress : entry.service)?.metadata;
    const hasName = owner && (!name || [owner.name, `${owner.name}.${owner.namespace}`].includes(name));
    return (
      hasName && (port === undefined || hasPort(entry.port, port) || dialedPortOf(entry) === Number(port))
    );
  });
  const candidates = applyPreferences(matchingEntries, [
    (entry) => port === undefined || hasPort(entry.port, port),
    ({ protocol }) => probeProtocols.some((known) => known === scheme && known === protocol?.scheme),
    ({ route }) => route === undefined || route.request !== undefined,
    ...(path === undefined
      ? []
      : [preferLongestPath(matchingEntries, path, name && !usesIngress ? 'backendPath' : 'path')]),
    ...preferences,
  ]);
  const [bestEntry] = applyPreferences(candidates, addressPreferences);
  if (bestEntry === undefined) throw choiceError(`--entry ${flag} matches nothing in the manifests`, entries);
  if (!candidates.every((other) => sharesPods(bestEntry, other)))
    throw choiceError('the application has several entry points', candidates);
  const infersProtocol = scheme === undefined && (path === undefined || speaksHttp(bestEntry));
  return {
    ...bestEntry,
    // A path without a Service is the one that users request.
    path: path && bestEntry.route && !name && !usesIngress ? rewritePath(bestEntry.route, path) : path,
    usesIngress,
    protocol: infersProtocol && !usesIngress ? bestEntry.protocol : { scheme: scheme ?? 'http' },
  };
}

/** Lists each TCP port once for each route that leads to it, or once if no route does. */
export function listEntryPoints(objects: readonly KubeObject[], backends: readonly Backend[]): EntryPoint[] {
  const routes = findRoutes(objects);
  return backends.flatMap(servedPortsOf).flatMap((served) => {
    const portRoutes = routes.filter((route) => leadsTo(route, served));
    return (portRoutes.length > 0 ? portRoutes : [undefined]).map((route) => ({
      ...served,
      protocol: route?.scheme ? { scheme: route.scheme } : inferProtocol(served),
      route,
    }));
  });
}

function webhookServicesOf(objects: readonly KubeObject[]): unknown[] {
  return objects
    .flatMap((object) => listOf(object.webhooks))
    .map((webhook) => valueAt(webhook, 'clientConfig', 'service', 'name'));
}

/** Returns predicates that suggest that a Service is the application's entry point, strongest first. */
function entryPointPreferences(
  objects: readonly KubeObject[],
  backends: readonly Backend[],
): Preference<EntryPoint>[] {
  const webhookServices = webhookServicesOf(objects);
  const isForClients = (served: ServedPort): boolean => roleOf(served) === 'client';
  const servesUsers = (backend: Backend): boolean =>
    !webhookServices.includes(backend.service.metadata.name) && servedPortsOf(backend).some(isForClients);
  // Calls from a load generator, an exporter or a webhook do not make a Service a dependency.
  const servingWorkloads = backends.filter(servesUsers).flatMap(({ workloads }) => workloads);
  const dependencies = backends.filter(({ callers }) =>
    callers.some((caller) => servingWorkloads.includes(caller)),
  );
  return [
    ({ route }) => route !== undefined,
    (entry) => servesUsers(entry) && isForClients(entry),
    (entry) => ['LoadBalancer', 'NodePort'].includes(entry.service.spec?.type ?? '') && speaksHttp(entry),
    (entry) => !dependencies.some((backend) => sharesPods(entry, backend)),
    // A port with an unknown protocol is ignored if the same pods have a port with a known protocol.
    (entry) =>
      entry.protocol !== undefined ||
      !backends
        .filter(
          (backend) =>
            backend.service === entry.service || (isHeadless(entry.service) && sharesPods(entry, backend)),
        )
        .flatMap(servedPortsOf)
        .some((served) => isForClients(served) && inferProtocol(served)),
    speaksHttp,
  ];
}

/** Tie-breakers for entry points that lead to the same pods. */
const addressPreferences: readonly Preference<EntryPoint>[] = [
  ...servicePreferences,
  ({ protocol }) => protocol?.scheme !== 'tcp',
  ({ protocol }) => protocol?.scheme === 'http',
  ({ route }) => route?.path === '/',
];

function preferLongestPath(
  entries: readonly EntryPoint[],
  path: string,
  field: 'path' | 'backendPath',
): Preference<EntryPoint> {
  const matchLength = ({ route }: EntryPoint): number =>
    route?.request && path.startsWith(route[field]) ? route[field].length : 0;
  const longestMatch = Math.max(...entries.map(matchLength));
  return (entry) => matchLength(entry) === longestMatch;
}

export function speaksHttp({ protocol }: EntryPoint): boolean {
  return protocol === undefined || protocol.scheme.startsWith('http');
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
