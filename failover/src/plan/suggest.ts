/** Suggests entry points through which the client would reach more tiers. */
import type { KubeObject } from '@kubelab/api';
import { shellQuote } from '@kubelab/terminal';
import type { FailoverTest, ProbeEntry } from '../contract.js';
import type { ObjectId } from '../evidence/contract.js';
import { entriesMax } from '../file/format.js';
import { probeQueries } from '../file/probe.js';
import { withDefaultNamespace } from '../install/objects.js';
import { type EntryPoint, listEntryPoints, speaksHttp } from './entry.js';
import { dialedPortOf, roleOf } from './ports.js';
import { findBackends, hostOf, serviceNamesOf, settingsOf } from './topology.js';

const suggestionsMax = 3;
/** The path and the upstream host in the configuration of nginx, and of Apache or Caddy. */
const proxyPatterns = [
  /\blocation\s+(?:\^~\s+)?(\/[-\w./]*)\s*\{[^}]*?\b\w+_pass\s+(?:\w+:\/\/)?([-\w.]+)/g,
  /\b(?:ProxyPass|reverse_proxy)\s+"?(\/[-\w./]*)\*?"?\s+"?(?:\w+:\/\/)?([-\w.]+)/g,
];

/** Returns no sentence if the unreached workloads serve no requests, or no HTTP path can lead to them. */
export function suggestEntries(test: FailoverTest, unreached: readonly ObjectId[]): string[] {
  const objects = test.objects.map((object) => withDefaultNamespace(object, test.namespace));
  const ports = listEntryPoints(objects, findBackends(objects));
  const isUnreached = ({ kind, metadata }: KubeObject): boolean =>
    unreached.some(
      (id) => id.kind === kind && id.namespace === metadata.namespace && id.name === metadata.name,
    );
  const clientPorts = ports.filter((port) => roleOf(port) === 'client');
  const missed = clientPorts.filter(({ workloads }) => workloads.some(isUnreached));
  if (missed.length === 0 || test.client === undefined) return [];
  const { entries } = test.client;
  if (entries === undefined) return ['To reach more tiers, make the client send requests that use them.'];
  const addressOf = (port: EntryPoint): string =>
    `${hostOf(port.service, test.namespace)}:${dialedPortOf(port)}`;
  const urlOf = (port: EntryPoint, prefix = port.route?.request ? port.route.backendPath : '/'): string =>
    `${port.protocol?.scheme ?? 'http'}://${addressOf(port)}${prefix.replace(/\/?$/, '/PATH')}`;
  const httpPorts = clientPorts.filter(speaksHttp);
  const current = httpPorts.filter((port) => entries.some(({ service }) => service === addressOf(port)));
  const useful = httpPorts.filter(
    (port) =>
      missed.includes(port) ||
      missed.some(({ callers }) => callers.some((caller) => port.workloads.includes(caller))),
  );
  // The closer an address is to what users request, the earlier it is listed.
  const urls = [
    current.flatMap((port) => proxiedPaths(port, useful, objects).map((path) => urlOf(port, path))),
    ...[useful.filter(({ route }) => route?.request), useful, current].map((group) =>
      group.map((port) => urlOf(port)),
    ),
  ].find((group) => group.length > 0);
  const added = [...new Set(urls)].slice(0, Math.min(suggestionsMax, entriesMax - entries.length));
  if (added.length === 0) return [];
  const advice = 'To reach more tiers, add a path that uses them';
  if (!test.isDerived)
    return [`${advice} to client.also: ${added.map((url) => `{ http: ${url} }`).join(', ')}`];
  const queries = probeQueries(test.client);
  const kept = entries.map(
    (entry, index) =>
      flagOf(
        entry,
        ports.filter((port) => addressOf(port) === entry.service),
      ) + queries[index],
  );
  const flags = [...kept, ...added.map((url) => url.replace('http://', ''))];
  return [`${advice}: ${flags.map((flag) => `--entry ${shellQuote(flag)}`).join(' ')}`];
}

function proxiedPaths(
  proxy: EntryPoint,
  upstreams: readonly EntryPoint[],
  objects: readonly KubeObject[],
): string[] {
  const settings = proxy.workloads.map((workload) => settingsOf(workload, objects)).join('\n');
  return proxyPatterns
    .flatMap((pattern) => [...settings.matchAll(pattern)])
    .filter(([, , host = '']) =>
      upstreams.some(({ service }) => serviceNamesOf(host).includes(service.metadata.name)),
    )
    .map(([, path = '/']) => path);
}

/** The value of `--entry` that selects the entry point again. `ports` have the entry point's address. */
function flagOf({ url, service, usesIngress }: ProbeEntry, ports: readonly EntryPoint[]): string {
  const { protocol, pathname, hostname } = new URL(url);
  const port = ports.find(({ route }) => route?.host === hostname) ?? ports[0];
  const inferredScheme = usesIngress ? 'http' : (port?.protocol?.scheme ?? 'http');
  const address = usesIngress ? `ingress/${port?.route?.ingress?.metadata.name}` : service;
  return `${protocol === `${inferredScheme}:` ? '' : `${protocol}//`}${address}${pathname}`;
}
