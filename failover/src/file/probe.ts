/** Turns the `client` section of a built-in probe into the settings of images/kubelab/probe. */
import type { KubeObject, YamlMap, YamlNode } from '@kubelab/api';
import { errorAt, rejectUnknownFields } from '@kubelab/chaos-engine/scenario';
import { listOf, valueAt } from '@kubelab/world/helpers';
import {
  autoTimeoutMs,
  defaultRate,
  isAutomatic,
  pendingRequestsMax,
  probeArgument,
} from '../client/timing.js';
import type { ClientSpec, FailoverTest, ProbeEntry } from '../contract.js';
import { findRoute, ingressAddress } from '../install/ingress.js';
import { ofKind, withDefaultNamespace } from '../install/objects.js';
import { redirectSettings } from '../plan/redirects.js';
import { clientFormat, entriesMax, entryFields, entryKinds } from './format.js';
import { readHttpRequest } from './http-request.js';
import { fieldError } from './values.js';

export type Application = Pick<FailoverTest, 'objects' | 'namespace'>;

/** Linux limits the size of one command-line argument. The calibration adds a few settings. */
const settingsBytesMax = 128 * 1024 - 100;
const uncheckedResponseWarning =
  'The TCP probe does not check responses, so an error reply or a proxy without backends can count as a success. Set client.send and client.response.';
const clientErrorWarning =
  'The probe accepts statuses such as 401 and 404 (allowClientErrors). They show that a backend responds, but not that its real requests succeed.';
const conflictingFields = [
  ['protocol', 'send'],
  ['protocol', 'response'],
  ['protocol', 'keepAlive'],
  ['allowClientErrors', 'status'],
] as const;

export function readProbe(
  map: YamlMap,
  application: Application,
): Pick<ClientSpec, 'probe' | 'entries' | 'service' | 'warning' | 'template' | 'timing'> {
  const first = readEntry(map, application);
  const others = clientFormat.read(map, 'also').map((item) => readEntry(requireEntryMap(item), application));
  const all = [first, ...others];
  if (all.length > entriesMax) throw fieldError(map, 'also', `also may have at most ${entriesMax - 1} items`);
  const timing = { rate: clientFormat.read(map, 'rate'), timeoutMs: clientFormat.read(map, 'timeout') };
  // The calibration replaces `auto`, and limits the open requests.
  const rate = timing.rate === 'auto' ? defaultRate : timing.rate;
  const timeoutMs = timing.timeoutMs === 'auto' ? autoTimeoutMs.min : timing.timeoutMs;
  if (!isAutomatic(timing) && (all.length * rate * timeoutMs) / 1_000 > pendingRequestsMax)
    throw fieldError(
      map,
      'timeout',
      `rate and timeout allow more than ${pendingRequestsMax} open requests; lower one of them`,
    );
  const also = others.length > 0 ? others.map(({ settings }) => settings) : undefined;
  const argument = probeArgument({ ...first.settings, rate, timeoutMs, also });
  if (Buffer.byteLength(argument) > settingsBytesMax)
    throw errorAt(map, "the probe's settings exceed 128 KiB; use fewer entry points or smaller requests");
  const { url, usesIngress, service } = first.entry;
  return {
    probe: { url, usesIngress },
    entries: all.map(({ entry }) => entry),
    service,
    timing,
    warning: [...new Set(all.flatMap(({ warning }) => warning || []))].join(' ') || undefined,
    template: { spec: { containers: [{ name: 'client', image: 'kubelab/probe', args: [argument] }] } },
  };
}

/** The query of each entry point of a built-in probe, which `entries` omits. */
export function probeQueries(client: ClientSpec): string[] {
  return entrySettingsOf(client).map((entry) => new URL(String(valueAt(entry, 'url'))).search);
}

/** False only for a built-in probe that sends nothing but safe HTTP requests and handshakes. */
export function mayWrite(client: ClientSpec): boolean {
  return (
    client.entries === undefined ||
    client.entries.some(({ method = 'GET' }) => !['GET', 'HEAD', 'OPTIONS'].includes(method)) ||
    entrySettingsOf(client).some((entry) => valueAt(entry, 'send'))
  );
}

function entrySettingsOf({ template }: ClientSpec): unknown[] {
  const settings: unknown = JSON.parse(template.spec?.containers[0]?.args?.[0] ?? '');
  return [settings, ...listOf(valueAt(settings, 'also'))];
}

function requireEntryMap(item: YamlNode): YamlMap {
  const [kind, secondKind] = entryKinds.filter((name) => item.is === 'map' && item.fields.has(name));
  if (item.is !== 'map' || kind === undefined || secondKind !== undefined)
    throw errorAt(item, 'an item of also needs either http or tcp, as in { http: http://web/cart }');
  rejectUnknownFields(item, Object.keys(entryFields[kind]), `an item of also with '${kind}'`);
  return item;
}

function readEntry(map: YamlMap, { objects, namespace }: Application) {
  for (const [field, other] of conflictingFields) {
    if (clientFormat.read(map, field) && clientFormat.read(map, other))
      throw fieldError(map, other, `specify either ${field} or ${other}`);
  }
  const kind = map.fields.has('http') ? 'http' : 'tcp';
  const url = readUrl(map, kind);
  const port = url.port || (url.protocol === 'https:' ? '443' : '80');
  const route = kind === 'http' ? findRoute(objects, url) : undefined;
  const usesIngress =
    clientFormat.read(map, 'ingress') ?? (route !== undefined && !isServiceHost(objects, url));
  const backend =
    route && `${[route.service, route.ingress.metadata.namespace].filter(Boolean).join('.')}:${route.port}`;
  const namespacedObjects = objects.map((object) => withDefaultNamespace(object, namespace));
  const settings = {
    url: url.href,
    keepAlive: clientFormat.read(map, 'keepAlive'),
    send: clientFormat.read(map, 'send'),
    response: clientFormat.read(map, 'response'),
    allowClientErrors: clientFormat.read(map, 'allowClientErrors'),
    via: usesIngress ? ingressAddress : undefined,
    ...(kind === 'http' && readHttpRequest(map)),
    ...(clientFormat.read(map, 'followRedirects') &&
      redirectSettings(namespacedObjects, { namespace, url, usesIngress })),
  };
  if (
    kind === 'tcp' &&
    settings.keepAlive &&
    (settings.send === undefined || settings.response === undefined)
  )
    throw fieldError(
      map,
      'keepAlive',
      'a TCP probe with keepAlive needs send and response, because an idle connection proves nothing',
    );
  const entry: ProbeEntry = {
    url: `${url.protocol}//${url.host}${url.pathname}`,
    method: settings.method,
    usesIngress,
    service: clientFormat.read(map, 'service') ?? (usesIngress ? backend : `${url.hostname}:${port}`),
  };
  const isUnchecked = url.protocol === 'tcp:' && settings.response === undefined;
  const warning = isUnchecked ? uncheckedResponseWarning : settings.allowClientErrors && clientErrorWarning;
  return { entry, settings, warning };
}

function isServiceHost(objects: readonly KubeObject[], { hostname }: URL): boolean {
  return ofKind(objects, 'Service').some(({ metadata: { name, namespace = 'default' } }) =>
    `${name}.${namespace}.svc.cluster.local.`.startsWith(`${hostname}.`),
  );
}

function readUrl(map: YamlMap, kind: 'http' | 'tcp'): URL {
  const address = clientFormat.read(map, kind);
  const text = kind === 'tcp' ? `${clientFormat.read(map, 'protocol') ?? 'tcp'}://${address}` : address;
  const addressPattern = kind === 'tcp' ? /^[^/]+:[1-9]\d*$/ : /^https?:\/\//;
  if (addressPattern.test(address) && URL.canParse(text)) return new URL(text);
  throw fieldError(
    map,
    kind,
    `${kind} must be an address such as ${kind === 'tcp' ? 'db:5432' : 'http://web:8080/'}`,
  );
}
