// Runs the extension points that follow the choice of a node: Reserve, Permit, PreBind, Bind and PostBind. A
// `Status` is a rejection or an error, and undefined means success.

import type { PermitWait, Plugin } from './framework/contract.js';
import type { NodeInfo } from './framework/node-info.js';
import type { PodInfo } from './framework/pod-info.js';
import type { Profile } from './framework/profile.js';
import { errorStatus, type Status, unschedulable } from './framework/status.js';

type Sleep = (delayMs: number, signal: AbortSignal) => Promise<void>;

/** Runs the Reserve plugins. Returns the status of the first plugin that rejects the pod. */
export function runReservePlugins(profile: Profile, podInfo: PodInfo, node: NodeInfo): Status | undefined {
  for (const plugin of profile.plugins.reserve) {
    const status = plugin.reserve?.(podInfo, node);
    if (status !== undefined) return status;
  }
  return undefined;
}

/**
 * Runs the Permit plugins, the last step of the scheduling cycle. Returns a rejection, or the permits that
 * the binding must wait for.
 */
export function runPermitPlugins(
  profile: Profile,
  podInfo: PodInfo,
  nodeName: string,
): Status | readonly PermitWait[] {
  const waits: PermitWait[] = [];
  for (const plugin of profile.plugins.permit) {
    const result = plugin.permit?.(podInfo, nodeName);
    if (result === undefined) continue;
    if ('code' in result) return result;
    waits.push(result);
  }
  return waits;
}

/** Rolls back the Reserve plugins in reverse order. */
export function runUnreservePlugins(profile: Profile, podInfo: PodInfo, nodeName: string): void {
  for (const plugin of [...profile.plugins.reserve].reverse()) plugin.unreserve?.(podInfo, nodeName);
}

/** Waits until all permits are granted. Returns a rejection after the shortest timeout. */
export async function awaitPermits(waits: readonly PermitWait[], sleep: Sleep): Promise<Status | undefined> {
  if (waits.length === 0) return undefined;
  const timerAbort = new AbortController();
  const timeoutMs = Math.min(...waits.map((wait) => wait.timeoutMs));
  const timeout = sleep(timeoutMs, timerAbort.signal).then(
    () => unschedulable('Permit', `timed out waiting for permit after ${timeoutMs} ms`),
    () => undefined,
  );
  const firstRejection = Promise.all(waits.map(({ wait }) => wait)).then((statuses) =>
    statuses.find((rejection) => rejection !== undefined),
  );
  const status = await Promise.race([firstRejection, timeout]);
  timerAbort.abort();
  return status;
}

/**
 * Runs all PreBind plugins, then the Bind plugins until one binds the pod, then all PostBind plugins. PreBind
 * can take minutes, so the pod is bound only if `leadership` has not been aborted meanwhile.
 */
export async function bindPod(
  profile: Profile,
  podInfo: PodInfo,
  nodeName: string,
  leadership: AbortSignal,
): Promise<Status | undefined> {
  for (const plugin of profile.plugins.preBind) {
    const status = await plugin.preBind?.(podInfo, nodeName);
    if (status !== undefined) return withExtensionPoint('PreBind', status);
  }
  if (leadership.aborted) return errorStatus('Bind', 'this scheduler is no longer the leader');
  const status = await runBindPlugins(profile.plugins.bind, podInfo, nodeName);
  if (status !== undefined) return status;
  for (const plugin of profile.plugins.postBind) plugin.postBind?.(podInfo, nodeName);
  return undefined;
}

async function runBindPlugins(
  binders: readonly Plugin[],
  podInfo: PodInfo,
  nodeName: string,
): Promise<Status | undefined> {
  for (const binder of binders) {
    const result = await binder.bind?.(podInfo, nodeName);
    if (result === 'bound') return undefined;
    if (result !== undefined && result !== 'skip') return withExtensionPoint('Bind', result);
  }
  return errorStatus('Bind', 'all bind plugins skipped the pod');
}

/** Adds the extension point and the plugin name to the message of an error status. */
function withExtensionPoint(extensionPoint: string, status: Status): Status {
  const { code, plugin, reasons } = status;
  return code === 'error'
    ? errorStatus(plugin, `running ${extensionPoint} plugin "${plugin}": ${reasons.join(', ')}`)
    : status;
}
