// A sample HTTP server that resolves and calls BACKEND_URL for each request, through a connection pool. FLAW
// selects a bug that prevents its recovery after the backend or DNS has failed.
import dns from 'node:dns/promises';
import { request, retry } from './request.mjs';
import { serve } from './serve.mjs';

const { BACKEND_URL, FLAW } = process.env;
const timeoutMs = 1500;
const failuresMax = 20;
/** Long enough for a backend that starts at the same time, as it does during the installation. */
const startupWaitMs = FLAW === 'gives-up-at-startup' ? 8000 : Infinity;
let freeConnections = 30;
let consecutiveFailures = 0;
let sharedLookup;

/** Concurrent requests share a lookup, so that lookups do not queue up in the thread pool. */
async function resolveBackend() {
  sharedLookup ??= dns.lookup(new URL(BACKEND_URL).hostname, { family: 4 });
  try {
    const { address } = await sharedLookup;
    sharedLookup = undefined;
    return Object.assign(new URL(BACKEND_URL), { hostname: address }).href;
  } catch (error) {
    if (FLAW !== 'caches-dns-failure') sharedLookup = undefined;
    throw error;
  }
}

async function callBackend() {
  if (startupError) throw new Error(`not connected: ${startupError.message}`);
  if (FLAW === 'stops-reconnecting' && consecutiveFailures >= failuresMax)
    throw new Error('too many attempts to reconnect');
  const url = await resolveBackend();
  if (freeConnections === 0) throw new Error('the connection pool is exhausted');
  freeConnections -= 1;
  try {
    const body = await request(url, timeoutMs);
    freeConnections += 1;
    consecutiveFailures = 0;
    return body;
  } catch (error) {
    if (FLAW !== 'leaks-connections') freeConnections += 1;
    consecutiveFailures += 1;
    throw error;
  }
}

const routes = {
  '/ready': () => 'ok',
  '/healthz': () => 'ok',
  '/healthz/dns': resolveBackend,
  '/healthz/backend': callBackend,
  // Tolerates a backend that refuses connections, but waits for a slow backend.
  '/healthz/details': () => request(BACKEND_URL, 10_000).catch((error) => `degraded: ${error.message}`),
};

const startupError = await retry(() => request(BACKEND_URL, timeoutMs), startupWaitMs).then(
  () => undefined,
  (error) => error,
);
serve(({ url }) => (routes[url] ?? callBackend)());
