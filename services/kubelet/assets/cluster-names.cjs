// Loaded by bind-pod-address.cjs in pods that use the cluster's DNS servers. The process runtime cannot
// always give a pod its own resolv.conf. So this file patches dns.lookup(), which Node.js uses for
// connections, to query cluster DNS with the pod's search list. Names outside the cluster still go to the
// system resolver.
'use strict';
const dns = require('node:dns');
const { isIP } = require('node:net');
const { promisify } = require('node:util');
const { syncBuiltinESMExports } = require('node:module');

const { servers, searches = [], options = [] } = JSON.parse(process.env.KUBELAB_DNS);
const ndots = Number(options.find((option) => option.startsWith('ndots:'))?.slice('ndots:'.length) ?? 1);
const zone = searches.find((search) => search.startsWith('svc.'))?.slice('svc.'.length);
const lookup = dns.lookup;
const lookupPromise = dns.promises.lookup;
let resolver;

/** Removes the trailing dot of a DNS name, and converts the name to lower case. */
const withoutRoot = (name) => name.replace(/\.$/, '').toLowerCase();
const isInZone = (name) => name === zone || name.endsWith(`.${zone}`);

/** The names in the cluster that `name` may stand for, in the order of the search list. */
function candidates(name) {
  const full = withoutRoot(name);
  if (full === '' || full === 'localhost' || isIP(full) !== 0) return [];
  const searched = name.endsWith('.') ? [] : searches.filter(isInZone).map((search) => `${full}.${search}`);
  if (!isInZone(full)) return searched;
  return full.split('.').length <= ndots ? [...searched, full] : [full];
}

/** The search list comes first for names with fewer dots than `ndots`, and last for others (resolv.conf(5)). */
const isClusterFirst = (name) => isInZone(withoutRoot(name)) || name.split('.').length <= ndots;

/**
 * Creates a resolver that sends its queries from the pod IP, so that NetworkPolicies apply to the queries.
 */
function resolverOfPod() {
  const made = new dns.promises.Resolver({ timeout: 2_000, tries: 2 });
  made.setServers(servers);
  if (process.env.POD_IP) made.setLocalAddress(process.env.POD_IP);
  return made;
}

/** Queries cluster DNS. `family` is 4, 6, or 0 for IPv4 with a fallback to IPv6. */
async function addressesOf(name, family) {
  resolver ??= resolverOfPod();
  const ask = async (of) => {
    try {
      const found = of === 6 ? await resolver.resolve6(name) : await resolver.resolve4(name);
      return found.map((address) => ({ address, family: of }));
    } catch (error) {
      if (error.code === dns.NOTFOUND || error.code === dns.NODATA) return [];
      throw error;
    }
  };
  if (family !== 0) return ask(family);
  const found = await ask(4);
  return found.length > 0 ? found : ask(6);
}

/** Returns undefined if the cluster has no such name. */
async function findInCluster(hostname, family) {
  for (const name of candidates(hostname)) {
    const found = await addressesOf(name, family).catch((cause) => {
      // Imitate the error that getaddrinfo() returns when no server responds.
      const error = new Error(`getaddrinfo EAI_AGAIN ${hostname}`, { cause });
      throw Object.assign(error, { errno: -3001, code: 'EAI_AGAIN', syscall: 'getaddrinfo', hostname });
    });
    if (found.length > 0) return found;
  }
  return undefined;
}

/** Normalizes the second argument of dns.lookup(), which is either an options object or an IP family. */
const settingsOf = (given) => (typeof given === 'object' && given !== null ? given : { family: given });
const familyOf = ({ family = 0 }) => ({ IPv4: 4, IPv6: 6 })[family] ?? (Number(family) || 0);

/** Whether the hostname may resolve to a name in the cluster's DNS zone. */
const isOurs = (hostname) => typeof hostname === 'string' && candidates(hostname).length > 0;

/** Looks up a name that has candidates in the cluster, like dns.promises.lookup(). */
async function find(hostname, given) {
  const inCluster = async () => {
    const settings = settingsOf(given);
    const found = await findInCluster(hostname, familyOf(settings));
    return settings.all === true ? found : found?.[0];
  };
  const elsewhere = () => lookupPromise.call(dns.promises, hostname, given);
  if (isClusterFirst(hostname)) return (await inCluster()) ?? elsewhere();
  try {
    return await elsewhere();
  } catch (error) {
    const isMissing = error.syscall === 'getaddrinfo';
    const found = isMissing ? await inCluster().catch(() => undefined) : undefined;
    if (found === undefined) throw error;
    return found;
  }
}

dns.lookup = function clusterLookup(...args) {
  const [hostname, second] = args;
  const callback = args.at(-1);
  // Invalid arguments also go to the original dns.lookup(), which throws the usual error.
  if (!isOurs(hostname) || typeof callback !== 'function') return lookup.apply(dns, args);
  const given = second === callback ? undefined : second;
  find(hostname, given).then(
    (found) => {
      if (settingsOf(given).all === true) process.nextTick(callback, null, found);
      else process.nextTick(callback, null, found.address, found.family);
    },
    (error) => process.nextTick(callback, error),
  );
  return {};
};

dns.promises.lookup = async function clusterLookup(hostname, given) {
  return isOurs(hostname) ? find(hostname, given) : lookupPromise.call(dns.promises, hostname, given);
};
Object.defineProperty(dns.lookup, promisify.custom, { value: dns.promises.lookup });
dns.setServers(servers);
syncBuiltinESMExports();
