// DNS lookups, which all requests to a host share.
import dns from 'node:dns';

const lookupIntervalMs = 500;
/**
 * The limit for each host. libuv cannot cancel lookups, and runs them on at most half of its threads. With
 * the 128 threads that image.json sets, the lookups of 31 hosts can hang without delaying another host.
 */
const pendingLookupsMax = 2;
/** @type {Map<string, { pending: number, startedMs: number, latest?: Promise<dns.LookupAddress[]> }>} */
const hosts = new Map();

/** @param {string} host */
function latestLookup(host) {
  const lookups = hosts.get(host) ?? { pending: 0, startedMs: -Infinity };
  hosts.set(host, lookups);
  if (performance.now() - lookups.startedMs >= lookupIntervalMs && lookups.pending < pendingLookupsMax) {
    lookups.startedMs = performance.now();
    lookups.pending += 1;
    lookups.latest = dns.promises.lookup(host, { all: true, hints: dns.ADDRCONFIG }).finally(() => {
      lookups.pending -= 1;
    });
  }
  return lookups.latest;
}

/**
 * Returns one address at random, so that connections spread over the pods of a headless Service. Given
 * several, Node.js would try the next one after a failure, and hide it. IPv4 is preferred, because many
 * servers with addresses of both families listen only there.
 * @type {import('node:net').LookupFunction}
 */
export function lookup(host, { all }, callback) {
  latestLookup(host).then(
    (found) => {
      const ipv4 = found.filter(({ family }) => family === 4);
      const candidates = ipv4.length > 0 ? ipv4 : found;
      const chosen = candidates[Math.floor(Math.random() * candidates.length)];
      setImmediate(callback, null, ...(all ? [[chosen]] : [chosen.address, chosen.family]));
    },
    (error) => setImmediate(callback, error),
  );
}

/** @type {(host: string, signal: AbortSignal) => Promise<string[]>} */
export function addressesOf(host, signal) {
  return new Promise((resolve, reject) => {
    signal.addEventListener('abort', () => reject(signal.reason), { once: true });
    latestLookup(host).then((found) => resolve(found.map(({ address }) => address)), reject);
  });
}
