// The steps of `kubelab addons enable`: load missing CRDs, apply the objects, and wait until they are ready.

import { crdKind, type KubeObject } from '@kubelab/api';
import type { Client } from '@kubelab/client';
import { createHttp, proxySettings } from '@kubelab/registry';
import { UsageError } from '@kubelab/terminal';
import { applyAll } from 'kubelab/for-commands';
import type { CommandHost } from '../../host/command-host.js';
import { readManifestFile } from '../../host/manifest-file.js';
import { withWaitNotice } from '../../host/wait-notice.js';
import { fetchExisting, listAddonPods, pollUntil } from './api.js';
import { type AddonName, addonLabel, addonNamespace } from './contract.js';
import { downloadCrd, gatewayCrdNames, selectCrds } from './gateway-api.js';
import { computeAddonState } from './state.js';

/** Time for controllers to establish a CRD, or to assign a Service's address. */
export const controllerTimeoutMs = 15_000;
/** How long to wait silently before printing why the add-on is not ready. */
const reportAfterMs = 2_000;

/**
 * Returns the Gateway API CRDs that the cluster lacks, read from `file` or downloaded. Existing CRDs are
 * never replaced, because another controller may need that version.
 */
export async function loadMissingCrds(host: CommandHost, client: Client, file: string | undefined) {
  const { items } = await client.for(crdKind).list();
  const missingNames = gatewayCrdNames.filter(
    (name) => !items.some(({ metadata }) => metadata.name === name),
  );
  if (file !== undefined) return selectCrds(await readManifestFile(host, file), missingNames);
  const http = createHttp({ proxies: proxySettings(host.env) });
  try {
    const downloads = Promise.all(missingNames.map((name) => downloadCrd(http, name)));
    return (await withWaitNotice(host, 'the Gateway API CRDs', downloads)).flat();
  } finally {
    http.close();
  }
}

export function withAddonLabel(object: KubeObject, name: AddonName): KubeObject {
  const labels = { ...object.metadata.labels, [addonLabel]: name };
  return { ...object, metadata: { ...object.metadata, labels } };
}

export function applyObjects(
  host: CommandHost,
  client: Client,
  objects: readonly KubeObject[],
): Promise<void> {
  const until = async (description: string, condition: () => Promise<boolean>) => {
    if (!(await pollUntil(host, controllerTimeoutMs, condition)))
      throw new UsageError(`timed out waiting until ${description}; see 'kubelab status'`);
  };
  const manifestEntries = objects.map((object) => ({ object, file: undefined }));
  return applyAll({ client, until, createsServiceAccounts: false }, manifestEntries);
}

export async function waitForAddon(
  host: CommandHost,
  client: Client,
  addon: {
    readonly name: AddonName;
    readonly addonObjects: readonly KubeObject[];
    readonly timeoutMs: number;
  },
): Promise<void> {
  const { name, timeoutMs } = addon;
  const { clock } = host.world;
  // Polls only the workloads. The other objects were just applied, and custom kinds are slow to look up.
  const addonObjects = addon.addonObjects.filter(({ apiVersion }) => apiVersion === 'apps/v1');
  const reportFromMs = clock.monotonicMs() + reportAfterMs;
  const printedReasons = new Set<string>();
  let reasons: readonly string[] = [];
  const isReady = await pollUntil(host, timeoutMs, async () => {
    const addonState = computeAddonState({
      addonObjects,
      installedObjects: await fetchExisting(client, addonObjects),
      pods: await listAddonPods(client, name),
    });
    if (addonState.state === 'disabled') throw new UsageError(`${name} was disabled while it was starting`);
    reasons = addonState.reasons;
    if (clock.monotonicMs() >= reportFromMs)
      for (const reason of reasons.filter((text) => !printedReasons.has(text))) {
        printedReasons.add(reason);
        host.terminal.progress(`waiting: ${reason}`);
      }
    return addonState.state === 'ready';
  });
  if (isReady) return;
  const describeCommand = `kubectl describe pods -n ${addonNamespace} -l ${addonLabel}=${name}`;
  throw new UsageError(
    `${name} is not ready after ${timeoutMs / 1_000} s: ${reasons.join('; ')}. It stays enabled; see '${describeCommand}'`,
  );
}
