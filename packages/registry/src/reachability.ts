import {
  messageForUser,
  type RegistryFolders,
  readDefaultCredentials,
  withUserFacingErrors,
} from './access.js';
import { RegistryClient } from './client.js';
import { RegistryError } from './contract.js';
import { loadRegistryHosts, type RegistryHost } from './hosts.js';
import type { Http } from './http.adapter.js';
import type { PullOptions } from './pull.js';
import type { ImageReference } from './reference.js';

/**
 * The response timeout, needed because a firewall may drop packets silently. The timeout is longer
 * than the 5 s after which a DNS resolver tries its next server.
 */
const responseTimeoutMs = 6_000;

export type ReachabilityOptions = RegistryFolders & Pick<PullOptions, 'world' | 'http' | 'credentials'>;

/**
 * Checks connectivity to an image's mirrors and registry, and returns the reason if none can be used. Returns
 * undefined if a mirror has the image or if the registry responds, even with an error. This does not count as
 * a pull at Docker Hub. Rejects with RegistryError if a hosts.toml cannot be read.
 */
export async function whyUnreachable(
  options: ReachabilityOptions,
  reference: ImageReference,
): Promise<string | undefined> {
  const { world, hostsFolders } = options;
  const { hosts, credentials } = await withUserFacingErrors(options, reference, async () => ({
    hosts: await loadRegistryHosts(world, reference.registry, hostsFolders),
    credentials: options.credentials ?? (await readDefaultCredentials(world, options, reference)),
  }));
  const reasons: string[] = [];
  for (const host of hosts) {
    const reason = await probeHost({ ...options, credentials }, reference, {
      host,
      isMirror: host !== hosts.at(-1),
    });
    if (reason === undefined) return undefined;
    reasons.push(reason);
  }
  return messageForUser(options, reasons.join('; '));
}

async function probeHost(
  { world, http, credentials }: ReachabilityOptions,
  reference: ImageReference,
  { host, isMirror }: { readonly host: RegistryHost; readonly isMirror: boolean },
): Promise<string | undefined> {
  let hasResponded = false;
  const controller = new AbortController();
  const observedHttp: Http = {
    close: () => undefined,
    send: async (request) => {
      const response = await http.send(request);
      hasResponded = true;
      if (!isMirror) controller.abort(); // Any response proves that the registry is reachable.
      return response;
    },
  };
  const { signal } = controller;
  // The client skips hosts without `canResolveTags`. Turn the flag on so that the host is probed, unless the
  // host is a mirror and the image has no digest.
  const hosts = [
    { ...host, canResolveTags: host.canResolveTags || !isMirror || reference.digest !== undefined },
  ];
  const client = new RegistryClient({ world, http: observedHttp, hosts, reference, credentials, signal });
  // A timeout after a first response is not a failure: a mirror may still be fetching the image.
  const describeTimeout = () =>
    hasResponded ? undefined : `${host.url.host} did not respond within ${responseTimeoutMs / 1000} s`;
  const describeFailure = (error: unknown) => {
    if (hasResponded && !isMirror) return undefined;
    if (!(error instanceof RegistryError)) throw error;
    return isMirror ? `mirror ${host.url.host}: ${error.message}` : error.message;
  };
  try {
    return await Promise.race([
      world.timers.sleep(responseTimeoutMs, signal).then(describeTimeout, describeTimeout),
      client.resolve(reference.digest ?? reference.tag ?? 'latest').then(() => undefined, describeFailure),
    ]);
  } finally {
    controller.abort();
  }
}
