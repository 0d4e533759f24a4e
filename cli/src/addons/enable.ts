import {
  definitionKind,
  type KubeObject,
  type Node,
  nodeKind,
  type Service,
  serviceKind,
} from '@kubelab/api';
import type { Client } from '@kubelab/client';
import { createHttp, proxySettings } from '@kubelab/registry';
import { UsageError } from '@kubelab/terminal';
import { applyAll } from 'kubelab/for-commands';
import type { CommandHost } from '../command-line/command-host.js';
import { serviceUrls } from '../commands/access/service-urls.js';
import { readManifestFile } from '../commands/manifest-file.js';
import { withWaitNotice } from '../commands/wait-notice.js';
import { changing, existing, holdsWithin, podsOf, withApi } from './api.js';
import { catalogue, objectsOf } from './catalogue.js';
import { type AddonName, addonLabel, addonNamespace, type EnableOptions } from './contract.js';
import { definitionNames, definitionsIn, downloadDefinition } from './gateway-api.js';
import { belongsTo, stateOf, titleOf, whyNoImages } from './state.js';

/** Time for controllers to establish a definition, or to assign a Service's address. */
const controllerMs = 15_000;
/** A reason for waiting is printed only if it lasts this long. */
const reportAfterMs = 2_000;

/** Applies an add-on. All preconditions are checked before the first object is written. */
export async function enable(
  host: CommandHost,
  dataDirectory: string,
  name: AddonName,
  options: EnableOptions,
): Promise<void> {
  const { usesGatewayApi = false, ranWith, firstStep } = catalogue[name];
  if (options.definitions !== undefined && !usesGatewayApi)
    throw new UsageError(`${name} needs no definitions; leave out --definitions`, 2);
  await withApi(host, dataDirectory, async (client, inContainers) => {
    const refusal = whyNoImages((await client.for<Node>(nodeKind).list()).items, inContainers);
    if (refusal !== undefined) throw new UsageError(refusal);
    const wanted = await objectsOf(host.world.disk, host.root, name);
    const foreign = (await existing(client, wanted)).find((object) => !belongsTo(name, object));
    if (foreign !== undefined)
      throw new UsageError(
        `${titleOf(foreign)} exists and is no part of the add-on. Delete it, or give it the label ${addonLabel}=${name}`,
      );
    const definitions = usesGatewayApi ? await missingDefinitions(host, client, options.definitions) : [];
    const objects = [...definitions.map((definition) => labelled(definition, name)), ...wanted];
    await changing(host, dataDirectory, () => apply(host, client, objects));
    if (ranWith === undefined) host.terminal.progress(`note: kubelab's authors have never run ${name}`);
    if (!options.wait)
      return host.terminal.print(`${name} is enabled; 'kubelab addons list' shows when it is ready.`);
    await untilReady(host, client, { name, wanted, timeoutMs: options.timeout });
    host.terminal.print(`${name} is ready: ${await urlOrHint(host, client, name, inContainers)}`);
    host.terminal.print(firstStep);
  });
}

/** Existing definitions are never replaced: another controller may need that version. */
async function missingDefinitions(host: CommandHost, client: Client, file: string | undefined) {
  const { items } = await client.for(definitionKind).list();
  const names = definitionNames.filter((name) => !items.some(({ metadata }) => metadata.name === name));
  if (file !== undefined) return definitionsIn(await readManifestFile(host, file), names);
  const http = createHttp({ proxies: proxySettings(host.env) });
  try {
    const downloads = Promise.all(names.map((name) => downloadDefinition(http, name)));
    return (await withWaitNotice(host, "the Gateway API's definitions", downloads)).flat();
  } finally {
    http.close();
  }
}

function labelled(object: KubeObject, name: AddonName): KubeObject {
  const labels = { ...object.metadata.labels, [addonLabel]: name };
  return { ...object, metadata: { ...object.metadata, labels } };
}

function apply(host: CommandHost, client: Client, objects: readonly KubeObject[]): Promise<void> {
  const until = async (what: string, holds: () => Promise<boolean>) => {
    if (!(await holdsWithin(host, controllerMs, holds)))
      throw new UsageError(`timed out waiting until ${what}; see 'kubelab status'`);
  };
  const sourced = objects.map((object) => ({ object, file: undefined }));
  return applyAll({ client, until, makesServiceAccounts: false }, sourced);
}

async function untilReady(
  host: CommandHost,
  client: Client,
  addon: { readonly name: AddonName; readonly wanted: readonly KubeObject[]; readonly timeoutMs: number },
): Promise<void> {
  const { name, timeoutMs } = addon;
  const { clock } = host.world;
  // Polls only the workloads. The other objects were just applied, and custom kinds are slow to look up.
  const wanted = addon.wanted.filter(({ apiVersion }) => apiVersion === 'apps/v1');
  const reportFromMs = clock.monotonicMs() + reportAfterMs;
  const reported = new Set<string>();
  let reasons: readonly string[] = [];
  const isReady = await holdsWithin(host, timeoutMs, async () => {
    const state = stateOf({
      wanted,
      present: await existing(client, wanted),
      pods: await podsOf(client, name),
    });
    if (state.state === 'disabled') throw new UsageError(`${name} was disabled meanwhile`);
    reasons = state.reasons;
    if (clock.monotonicMs() >= reportFromMs)
      for (const reason of reasons.filter((text) => !reported.has(text))) {
        reported.add(reason);
        host.terminal.progress(`waiting: ${reason}`);
      }
    return state.state === 'ready';
  });
  if (isReady) return;
  const details = `kubectl describe pods -n ${addonNamespace} -l ${addonLabel}=${name}`;
  throw new UsageError(
    `${name} is not ready after ${timeoutMs / 1_000} s: ${reasons.join('; ')}. It stays enabled; see '${details}'`,
  );
}

/** Returns the URL of the add-on's Service, or else the command that explains why it has none. */
async function urlOrHint(
  host: CommandHost,
  client: Client,
  name: AddonName,
  inContainers: boolean,
): Promise<string> {
  const options = { namespace: addonNamespace, labelSelector: `${addonLabel}=${name}` };
  let url: string | undefined;
  await holdsWithin(host, controllerMs, async () => {
    const { items: services } = await client.for<Service>(serviceKind).list(options);
    url = serviceUrls({ services, ingresses: [], ingressService: undefined, inContainers })[0]?.url;
    return url !== undefined;
  });
  return (
    url ??
    `only for pods so far; see 'kubectl describe service -n ${addonNamespace} -l ${options.labelSelector}'`
  );
}
