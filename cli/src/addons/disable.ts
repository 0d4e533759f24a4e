import { definitionKind, type KubeObject } from '@kubelab/api';
import type { Client } from '@kubelab/client';
import { findCustomKind } from '@kubelab/client';
import { ifNotFound } from '@kubelab/supervisor/api-client';
import { UsageError } from '@kubelab/terminal';
import { kindOf } from 'kubelab/for-commands';
import type { CommandHost } from '../command-line/command-host.js';
import { withWaitNotice } from '../commands/wait-notice.js';
import { changing, existing, holdsWithin, podsOf, withApi } from './api.js';
import { catalogue, objectsOf } from './catalogue.js';
import { type AddonName, addonLabel, type DisableOptions } from './contract.js';
import { belongsTo, titleOf } from './state.js';

const titlesMax = 3;

/** Deletes the objects of an add-on, and the definitions that `enable` has added unless they are in use. */
export async function disable(
  host: CommandHost,
  dataDirectory: string,
  name: AddonName,
  { deleteRoutes, timeout: timeoutMs }: DisableOptions,
): Promise<void> {
  if (deleteRoutes && catalogue[name].usesGatewayApi !== true)
    throw new UsageError(`${name} has no routes; leave out --delete-routes`, 2);
  await withApi(host, dataDirectory, async (client) => {
    const remove = (title: string, objects: readonly KubeObject[]) =>
      withWaitNotice(
        host,
        `${title} to go`,
        removeAll(host, client, { dataDirectory, name, objects, timeoutMs }),
      );
    const wanted = await objectsOf(host.world.disk, host.root, name);
    const present = (await existing(client, wanted)).filter((object) => belongsTo(name, object));
    await remove(`the objects of ${name}`, present.toReversed());
    const { items: definitions } = await client
      .for(definitionKind)
      .list({ labelSelector: `${addonLabel}=${name}` });
    // Keeps definitions that are in use, because deleting one also deletes all its objects.
    const inUse = deleteRoutes ? [] : await objectsDefinedBy(client, definitions);
    if (inUse.length === 0) await remove('the definitions', definitions);
    host.terminal.print(present.length > 0 ? `${name} is disabled.` : `${name} is disabled already.`);
    if (inUse.length > 0)
      host.terminal.print(
        `The Gateway API's definitions stay for ${summaryOf(inUse)}. To delete these too: kubelab addons disable ${name} --delete-routes`,
      );
    else if (definitions.length > 0) host.terminal.print("The Gateway API's definitions are deleted.");
  });
}

/** Deletes the objects, and waits until they and the add-on's pods are gone. */
async function removeAll(
  host: CommandHost,
  client: Client,
  removal: {
    readonly dataDirectory: string;
    readonly name: AddonName;
    readonly objects: readonly KubeObject[];
    readonly timeoutMs: number;
  },
): Promise<void> {
  const { dataDirectory, name, objects, timeoutMs } = removal;
  if (objects.length === 0) return;
  await changing(host, dataDirectory, async () => {
    for (const object of objects) {
      const options = { propagationPolicy: 'Background', preconditions: { uid: object.metadata.uid } };
      await client
        .for(await kindOf(client, object))
        .delete(object.metadata, options)
        .catch(ifNotFound);
    }
  });
  let left: KubeObject[] = [];
  const areGone = await holdsWithin(host, timeoutMs, async () => {
    left = [...(await existing(client, objects)), ...(await podsOf(client, name))];
    return left.length === 0;
  });
  if (!areGone)
    throw new UsageError(
      `${summaryOf(left)} still existed after ${timeoutMs / 1_000} s. A node or the controller-manager may be down; see 'kubelab status'`,
    );
}

async function objectsDefinedBy(client: Client, definitions: readonly KubeObject[]): Promise<KubeObject[]> {
  const objects: KubeObject[][] = [];
  for (const { metadata } of definitions) {
    const kind = await findCustomKind(
      client,
      ({ resource, group }) => `${resource}.${group}` === metadata.name,
    );
    if (kind !== undefined) objects.push((await client.for(kind).list()).items);
  }
  return objects.flat();
}

function summaryOf(objects: readonly KubeObject[]): string {
  const more = objects.length > titlesMax ? ` and ${objects.length - titlesMax} more` : '';
  return `${objects.slice(0, titlesMax).map(titleOf).join(', ')}${more}`;
}
