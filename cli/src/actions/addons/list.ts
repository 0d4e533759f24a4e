import type { Client } from '@kubelab/client';
import { columns } from '@kubelab/terminal';
import { fetchExisting, listAddonPods, withApi } from '../../features/addons/api.js';
import { addonCatalogue, readAddonObjects } from '../../features/addons/catalogue.js';
import { type AddonName, addonNames } from '../../features/addons/contract.js';
import { belongsToAddon, computeAddonState, isWorkload } from '../../features/addons/state.js';
import type { CommandHost } from '../../host/command-host.js';

/**
 * Implements `kubelab addons list`: prints each add-on's state, and whether it has been tested on kubelab.
 */
export function listAddons(
  host: CommandHost,
  dataDirectory: string,
  output: 'table' | 'json',
): Promise<void> {
  return withApi(host, dataDirectory, async (client) => {
    const addons = await Promise.all(addonNames.map((name) => describeAddon(host, client, name)));
    if (output === 'json') return host.terminal.print(JSON.stringify(addons, undefined, 2));
    const rows = addons.map((addon) => [
      addon.name,
      addon.state,
      addon.everRun ? 'yes' : 'never',
      addon.description,
    ]);
    const lines = [
      ...columns([['NAME', 'STATE', 'EVER RUN', 'DESCRIPTION'], ...rows]),
      '',
      ...addons.flatMap(({ name, reasons }) => reasons.map((reason) => `${name}: ${reason}`)),
      'EVER RUN: tested with other builds of the same versions. The official images are untested.',
    ];
    for (const line of lines) host.terminal.print(line);
  });
}

async function describeAddon({ world, root }: CommandHost, client: Client, name: AddonName) {
  // `ranWith` names the build with which the add-on was tested on kubelab, if any.
  const { description, ranWith = null } = addonCatalogue[name];
  const addonObjects = await readAddonObjects(world.disk, root, name);
  const installedObjects = (await fetchExisting(client, addonObjects)).filter((object) =>
    belongsToAddon(name, object),
  );
  const containers = addonObjects
    .filter(isWorkload)
    .flatMap(({ spec }) => spec?.template.spec?.containers ?? []);
  return {
    name,
    description,
    ...computeAddonState({ addonObjects, installedObjects, pods: await listAddonPods(client, name) }),
    images: containers.map(({ image }) => image),
    everRun: ranWith !== null,
    ranWith,
  };
}
