import { basename } from 'node:path';
import type { Container, Job, KubeObject, PodTemplateSpec, YamlMap } from '@kubelab/api';
import { errorAt, rejectUnknownFields } from '@kubelab/chaos-engine/scenario';
import { readUserFile } from '@kubelab/world';
import type { ClientSpec } from '../contract.js';
import { findRoute, ingressAddress } from '../install/ingress.js';
import { ofKind } from '../install/objects.js';
import { clientFields, clientFormat, clientKinds } from './format.js';
import { readHttpRequest } from './http-request.js';
import { readManifestItem } from './manifests.js';
import { existingPath, fieldError, type TestFolder } from './values.js';

const pendingRequestsMax = 1_000;
/** The client's files are stored in a ConfigMap, which has this size limit. */
const filesBytesMax = 2 ** 20;
const uncheckedResponseWarning =
  'The TCP probe does not check responses, so an error reply or a proxy without backends can count as a success. Set client.send and client.response.';

/**
 * Parses the `client` section of a failover test file. The client generates traffic during faults, and is a
 * built-in HTTP or TCP probe, or the user's image or Job.
 */
export async function readClient(
  folder: TestFolder,
  map: YamlMap,
  objects: readonly KubeObject[] = [],
): Promise<ClientSpec> {
  const [kind, secondKind] = clientKinds.filter((name) => map.fields.has(name));
  if (kind === undefined || secondKind !== undefined)
    throw errorAt(map, `client needs exactly one of ${clientKinds.join(', ')}`);
  rejectUnknownFields(map, Object.keys(clientFields[kind]), `a client with '${kind}'`);
  const commonFields = {
    files: await readFiles(folder, map),
    printsOperations: clientFormat.read(map, 'operations'),
    runsForMs: clientFormat.read(map, 'runsFor'),
    node: clientFormat.read(map, 'node'),
    service: clientFormat.read(map, 'service'),
  };
  if (kind === 'job') return { ...commonFields, template: await readJobTemplate(folder, map) };
  if (kind === 'image')
    return { ...commonFields, template: { spec: { containers: [readImageContainer(map)] } } };
  const url = readProbeUrl(map, kind);
  const port = url.port || (url.protocol === 'https:' ? '443' : '80');
  const route = kind === 'http' ? findRoute(objects, url) : undefined;
  const usesIngress =
    clientFormat.read(map, 'ingress') ?? (route !== undefined && !isServiceHost(objects, url));
  const backend =
    route && `${[route.service, route.ingress.metadata.namespace].filter(Boolean).join('.')}:${route.port}`;
  return {
    ...commonFields,
    probe: { url: `${url.protocol}//${url.host}${url.pathname}`, usesIngress },
    service: commonFields.service ?? (usesIngress ? backend : `${url.hostname}:${port}`),
    warning:
      kind === 'tcp' && clientFormat.read(map, 'response') === undefined
        ? uncheckedResponseWarning
        : undefined,
    template: { spec: { containers: [buildProbeContainer(map, url, usesIngress)] } },
  };
}

function isServiceHost(objects: readonly KubeObject[], { hostname }: URL): boolean {
  return ofKind(objects, 'Service').some(({ metadata: { name, namespace = 'default' } }) =>
    `${name}.${namespace}.svc.cluster.local.`.startsWith(`${hostname}.`),
  );
}

function readProbeUrl(map: YamlMap, kind: 'http' | 'tcp'): URL {
  const address = clientFormat.read(map, kind);
  const text = kind === 'tcp' ? `tcp://${address}` : address;
  const addressPattern = kind === 'tcp' ? /^[^/]+:[1-9]\d*$/ : /^https?:\/\//;
  if (addressPattern.test(address) && URL.canParse(text)) return new URL(text);
  throw fieldError(
    map,
    kind,
    `${kind} must be an address such as ${kind === 'tcp' ? 'db:5432' : 'http://web:8080/'}`,
  );
}

function buildProbeContainer(map: YamlMap, url: URL, usesIngress: boolean): Container {
  const probe = {
    url: url.href,
    rate: clientFormat.read(map, 'rate'),
    timeoutMs: clientFormat.read(map, 'timeout'),
    keepAlive: clientFormat.read(map, 'keepAlive'),
    send: clientFormat.read(map, 'send'),
    response: clientFormat.read(map, 'response'),
    via: usesIngress ? ingressAddress : undefined,
    ...(url.protocol !== 'tcp:' && readHttpRequest(map)),
  };
  if ((probe.rate * probe.timeoutMs) / 1_000 > pendingRequestsMax)
    throw fieldError(
      map,
      'timeout',
      `rate and timeout allow more than ${pendingRequestsMax} open requests; lower one of them`,
    );
  if (
    url.protocol === 'tcp:' &&
    probe.keepAlive &&
    (probe.send === undefined || probe.response === undefined)
  )
    throw fieldError(
      map,
      'keepAlive',
      'a TCP probe with keepAlive needs send and response, because an idle connection proves nothing',
    );
  // Escapes `$`, because the kubelet would expand $(NAME) and $$ in an argument.
  return { name: 'client', image: 'kubelab/probe', args: [JSON.stringify(probe).replaceAll('$', '\\u0024')] };
}

function readImageContainer(map: YamlMap): Container {
  return {
    name: 'client',
    image: clientFormat.read(map, 'image'),
    command: clientFormat.read(map, 'command'),
    args: clientFormat.read(map, 'args'),
    env: clientFormat.read(map, 'env').map(([name, value]) => ({ name, value })),
  };
}

async function readJobTemplate(folder: TestFolder, map: YamlMap): Promise<PodTemplateSpec> {
  const isJob = (object: KubeObject): object is Job => object.kind === 'Job';
  const [job, extraObject] = await readManifestItem(folder, clientFormat.read(map, 'job') ?? map);
  if (job === undefined || extraObject !== undefined || !isJob(job))
    throw fieldError(map, 'job', 'job must be a single Job; list other objects under manifests');
  const template = job.spec?.template;
  if (template?.spec?.containers?.length !== 1)
    throw fieldError(
      map,
      'job',
      'the Job needs exactly one container; declare sidecars under initContainers',
    );
  return template;
}

async function readFiles(folder: TestFolder, map: YamlMap): Promise<Record<string, string>> {
  const files = new Map<string, string>();
  let totalBytes = 0;
  for (const item of clientFormat.read(map, 'files')) {
    const path = await existingPath(folder, item);
    const name = basename(path);
    if (files.has(name) || !/^[-.\w]+$/.test(name))
      throw errorAt(item, "files need distinct names of letters, digits, '-', '_' and '.'");
    // A shell cannot run a script that was saved with CRLF.
    const text = (await readUserFile(folder.disk, path)).replaceAll('\r\n', '\n');
    totalBytes += Buffer.byteLength(text);
    if (totalBytes > filesBytesMax)
      throw errorAt(item, 'files may have 1 MiB in total; put larger ones in the image');
    files.set(name, text);
  }
  return Object.fromEntries(files);
}
