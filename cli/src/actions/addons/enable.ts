import { type Node, nodeKind, type Service, serviceKind } from '@kubelab/api';
import type { Client } from '@kubelab/client';
import { UsageError } from '@kubelab/terminal';
import { serviceUrls } from '../../features/access/service-urls.js';
import { fetchExisting, pollUntil, withAddonLock, withApi } from '../../features/addons/api.js';
import { addonCatalogue, readAddonObjects } from '../../features/addons/catalogue.js';
import {
  type AddonName,
  addonLabel,
  addonNamespace,
  type EnableOptions,
} from '../../features/addons/contract.js';
import {
  applyObjects,
  controllerTimeoutMs,
  loadMissingCrds,
  waitForAddon,
  withAddonLabel,
} from '../../features/addons/install.js';
import { describePortForward } from '../../features/addons/port-forward.js';
import { belongsToAddon, explainNoImageSupport, titleOf } from '../../features/addons/state.js';
import type { CommandHost } from '../../host/command-host.js';

/** Applies an add-on. All preconditions are checked before the first object is written. */
export async function enable(
  host: CommandHost,
  dataDirectory: string,
  name: AddonName,
  options: EnableOptions,
): Promise<void> {
  const { usesGatewayApi = false, ranWith, usageHint } = addonCatalogue[name];
  if (options.definitions !== undefined && !usesGatewayApi)
    throw new UsageError(`${name} needs no CRDs; omit --definitions`, 2);
  await withApi(host, dataDirectory, async (client, inContainers) => {
    const imageProblem = explainNoImageSupport((await client.for<Node>(nodeKind).list()).items, inContainers);
    if (imageProblem !== undefined) throw new UsageError(imageProblem);
    const addonObjects = await readAddonObjects(host.world.disk, host.root, name);
    const conflictingObject = (await fetchExisting(client, addonObjects)).find(
      (object) => !belongsToAddon(name, object),
    );
    if (conflictingObject !== undefined)
      throw new UsageError(
        `${titleOf(conflictingObject)} already exists and is not part of the add-on. Delete it, or label it ${addonLabel}=${name}`,
      );
    const crds = usesGatewayApi ? await loadMissingCrds(host, client, options.definitions) : [];
    const objects = [...crds.map((crd) => withAddonLabel(crd, name)), ...addonObjects];
    await withAddonLock(host, dataDirectory, () => applyObjects(host, client, objects));
    // `ranWith` names the build with which the add-on was tested on kubelab.
    if (ranWith === undefined) host.terminal.progress(`note: the ${name} add-on is untested`);
    if (!options.wait)
      return host.terminal.print(`${name} is enabled; 'kubelab addons list' shows when it is ready.`);
    await waitForAddon(host, client, { name, addonObjects, timeoutMs: options.timeout });
    const access =
      describePortForward(addonObjects) ?? (await findUrlOrHint(host, client, name, inContainers));
    host.terminal.print(`${name} is ready: ${access}`);
    host.terminal.print(usageHint);
  });
}

/**
 * Returns the URL of the add-on's Service, or, if the Service has no URL yet, a hint with a kubectl command
 * that shows why.
 */
async function findUrlOrHint(
  host: CommandHost,
  client: Client,
  name: AddonName,
  inContainers: boolean,
): Promise<string> {
  const options = { namespace: addonNamespace, labelSelector: `${addonLabel}=${name}` };
  let url: string | undefined;
  await pollUntil(host, controllerTimeoutMs, async () => {
    const { items: services } = await client.for<Service>(serviceKind).list(options);
    url = serviceUrls({ services, ingresses: [], ingressService: undefined, inContainers })[0]?.url;
    return url !== undefined;
  });
  return (
    url ??
    `reachable only inside the cluster so far; see 'kubectl describe service -n ${addonNamespace} -l ${options.labelSelector}'`
  );
}
