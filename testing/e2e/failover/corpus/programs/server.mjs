// A sample HTTP server for failover tests. Environment variables add slow starts, slow responses,
// dependencies, or a lock file that prevents a restart after a crash.
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { request } from './request.mjs';
import { serve } from './serve.mjs';

const { STARTUP_SECONDS = 0, WARMUP_SECONDS = 0, RESPONSE_SECONDS = 0 } = process.env;
const { BACKEND_URL, CACHE_URL, LOCK_FILE, KUBERNETES_SERVICE_HOST, KUBERNETES_SERVICE_PORT } = process.env;

function requireWarm() {
  if (process.uptime() < Number(WARMUP_SECONDS)) throw new Error('warming up');
  return 'ok';
}

async function page() {
  requireWarm();
  if (RESPONSE_SECONDS > 0) await sleep(RESPONSE_SECONDS * 1000);
  if (CACHE_URL) return request(CACHE_URL, 300).catch(() => 'hello, without the cache');
  return BACKEND_URL ? request(BACKEND_URL, 1500) : 'hello';
}

const routes = {
  '/ready': requireWarm,
  '/healthz': () => 'ok',
  '/healthz/cache': () => request(CACHE_URL, 1000),
  '/healthz/api': () =>
    request(`https://${KUBERNETES_SERVICE_HOST}:${KUBERNETES_SERVICE_PORT}/version`, 1500, {
      ca: readFileSync('/var/run/secrets/kubernetes.io/serviceaccount/ca.crt'),
    }),
};

if (LOCK_FILE) {
  writeFileSync(LOCK_FILE, String(process.pid), { flag: 'wx' });
  process.on('exit', () => rmSync(LOCK_FILE));
}
await sleep(STARTUP_SECONDS * 1000);
serve(({ url }) => (routes[url] ?? page)());
