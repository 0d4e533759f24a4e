import { crdKind, type KubeObject } from '@kubelab/api';
import { UsageError } from '@kubelab/terminal';
import { fetchExisting, withApi } from '../../features/addons/api.js';
import { addonCatalogue, readAddonObjects } from '../../features/addons/catalogue.js';
import { type AddonName, addonLabel, type DisableOptions } from '../../features/addons/contract.js';
import { deleteAddonObjects, formatObjectList, listCustomResources } from '../../features/addons/remove.js';
import { belongsToAddon } from '../../features/addons/state.js';
import type { CommandHost } from '../../host/command-host.js';
import { withWaitNotice } from '../../host/wait-notice.js';

/** Deletes the objects of an add-on, and the CRDs that `enable` has added unless they are in use. */
export async function disable(
  host: CommandHost,
  dataDirectory: string,
  name: AddonName,
  { deleteRoutes, timeout: timeoutMs }: DisableOptions,
): Promise<void> {
  if (deleteRoutes && addonCatalogue[name].usesGatewayApi !== true)
    throw new UsageError(`${name} has no routes; omit --delete-routes`, 2);
  await withApi(host, dataDirectory, async (client) => {
    const deleteAndWait = (title: string, objects: readonly KubeObject[]) =>
      withWaitNotice(
        host,
        `${title} to be deleted`,
        deleteAddonObjects(host, client, { dataDirectory, name, objects, timeoutMs }),
      );
    const addonObjects = await readAddonObjects(host.world.disk, host.root, name);
    const installedObjects = (await fetchExisting(client, addonObjects)).filter((object) =>
      belongsToAddon(name, object),
    );
    await deleteAndWait(`the objects of ${name}`, installedObjects.toReversed());
    const { items: crds } = await client.for(crdKind).list({ labelSelector: `${addonLabel}=${name}` });
    // Keeps CRDs that are in use, because deleting a CRD also deletes all its objects.
    const customResources = deleteRoutes ? [] : await listCustomResources(client, crds);
    if (customResources.length === 0) await deleteAndWait('the definitions', crds);
    host.terminal.print(
      installedObjects.length > 0 ? `${name} is disabled.` : `${name} is already disabled.`,
    );
    if (customResources.length > 0)
      host.terminal.print(
        `The Gateway API CRDs were kept for ${formatObjectList(customResources)}. To delete these too, run: kubelab addons disable ${name} --delete-routes`,
      );
    else if (crds.length > 0) host.terminal.print('The Gateway API CRDs were deleted.');
  });
}
