import dns, { type LookupAddress, type LookupOptions } from 'node:dns';
import { existsSync, readFileSync } from 'node:fs';
import { codeOf } from '../helpers.js';

/**
 * Docker's DNS server responds immediately for a running container, and forwards other names upstream.
 * Offline, getaddrinfo() for a dead container then blocks for up to 20 s. Node.js runs two such calls at a
 * time, so every other connection of the process waits behind them. This module sends the DNS queries for
 * container names from the event loop, where they do not wait for each other.
 */

/** Docker and Podman create these files in their containers. */
const containerMarkers = ['/.dockerenv', '/run/.containerenv'];
/**
 * The DNS timeout. It is shorter than all connect timeouts, so callers can tell a missing container from an
 * unresponsive one.
 */
const queryTimeoutMs = 700;
/**
 * The shorter timeout for a name whose last query got no response. Clients move on to their next address
 * after this time.
 */
const shortTimeoutMs = 100;
/** The size limit of `unresponsiveNames`. Names that do not fit get the normal timeout. */
const unresponsiveNamesMax = 256;
const unresponsiveNames = new Set<string>();

type LookupCallback = (error: Error | null, address?: string | LookupAddress[], family?: number) => void;

/**
 * In a container, replaces dns.lookup() for names without a dot that are not in /etc/hosts. All clients use
 * that function: net, tls, http, http2, fetch and ws. Call it once, from a program's entry point.
 */
export function installContainerNameLookup(): void {
  if (!containerMarkers.some((path) => existsSync(path))) return;
  const systemLookup = dns.lookup;
  const lookup = (...args: [name: string, options?: LookupOptions, callback?: LookupCallback]) => {
    const [name, options, callback] = args;
    const querySystem = () => Reflect.apply(systemLookup, dns, args);
    const isSupportedCall = typeof options === 'object' && options?.family !== 6 && callback !== undefined;
    if (!isSupportedCall || !isContainerName(name)) return querySystem();
    resolveWithTimeout(name).then(
      (addresses) => {
        if (addresses.length === 0) querySystem();
        else if (options?.all)
          callback(
            null,
            addresses.map((address) => ({ address, family: 4 })),
          );
        else callback(null, addresses[0], 4);
      },
      (error: Error) => callback(error),
    );
  };
  // The properties tell util.promisify() the names of the results.
  Object.assign(dns, {
    lookup: Object.defineProperties(lookup, Object.getOwnPropertyDescriptors(systemLookup)),
  });
}

/** Returns the words of each line of a configuration file, without comments. */
function readConfigWords(path: string): string[][] {
  const text = existsSync(path) ? readFileSync(path, 'utf8').toLowerCase() : '';
  return text.split('\n').map((line) => line.replace(/#.*/, '').trim().split(/\s+/));
}

function isContainerName(name: string): boolean {
  if (name === 'localhost' || !/^[a-z][a-z\d_-]*$/.test(name)) return false;
  return !readConfigWords('/etc/hosts').some((words) => words.includes(name));
}

/**
 * Resolves a name with a timeout. The query keeps running after the timeout, so that a late response can
 * remove the name from `unresponsiveNames`.
 */
function resolveWithTimeout(name: string): Promise<string[]> {
  return new Promise((resolve, reject) => {
    // The rejection is deferred with setImmediate, because after a stall of this process, timers fire before
    // a response that has already arrived is read.
    const onTimeout = () => {
      if (unresponsiveNames.size < unresponsiveNamesMax) unresponsiveNames.add(name);
      setImmediate(() => reject(lookupError(name, 'EAI_AGAIN')));
    };
    const timer = setTimeout(onTimeout, unresponsiveNames.has(name) ? shortTimeoutMs : queryTimeoutMs);
    queryDns(name)
      .then((addresses) => {
        unresponsiveNames.delete(name);
        resolve(addresses);
      }, reject)
      .finally(() => clearTimeout(timer));
  });
}

/** Tries the name, then the search domains. Returns no address if the name exists without an IPv4 address. */
async function queryDns(name: string): Promise<string[]> {
  // A shared resolver would cache Docker's responses for ten minutes, and containers can change address.
  const resolver = new dns.promises.Resolver({ timeout: 3 * queryTimeoutMs, tries: 1 });
  const searchLine =
    readConfigWords('/etc/resolv.conf').findLast(([key]) => key === 'search' || key === 'domain') ?? [];
  const qualifiedNames = searchLine.slice(1).flatMap((domain) => (domain === '.' ? [] : `${name}.${domain}`));
  const errorCodes: string[] = [];
  for (const candidate of [name, ...qualifiedNames]) {
    try {
      return await resolver.resolve4(candidate);
    } catch (error) {
      if (codeOf(error) === dns.TIMEOUT) throw lookupError(name, 'EAI_AGAIN');
      errorCodes.push(codeOf(error));
    }
  }
  if (errorCodes.includes(dns.NODATA)) return [];
  throw lookupError(name, errorCodes.includes(dns.NOTFOUND) ? 'ENOTFOUND' : 'EAI_AGAIN');
}

/** Has the fields of an error of dns.lookup(), which callers match. */
function lookupError(hostname: string, code: 'ENOTFOUND' | 'EAI_AGAIN'): Error {
  return Object.assign(new Error(`getaddrinfo ${code} ${hostname}`), {
    code,
    syscall: 'getaddrinfo',
    hostname,
  });
}
