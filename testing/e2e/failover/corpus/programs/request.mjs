// The HTTP client of the sample applications in failover tests.

import dns from 'node:dns';
import http from 'node:http';
import https from 'node:https';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

const addresses = new Map();

/**
 * Resolves each host only once, because concurrent DNS lookups would queue up in the thread pool. This is
 * safe because all hosts are Services with a fixed IP.
 */
function lookup(host, options, done) {
  if (addresses.has(host)) return void setImmediate(done, null, ...addresses.get(host));
  dns.lookup(host, options, (error, ...result) => {
    if (!error) addresses.set(host, result);
    done(error, ...result);
  });
}

/**
 * Sends a request and returns the response body. By default, each request has a new connection. A timeout of
 * 0 waits forever.
 */
export async function request(url, timeoutMs, options = {}) {
  const signal = timeoutMs > 0 ? AbortSignal.timeout(timeoutMs) : undefined;
  const transport = url.startsWith('https:') ? https : http;
  try {
    const response = await new Promise((resolve, reject) => {
      transport
        .request(url, { agent: false, lookup, signal, ...options }, resolve)
        .on('error', reject)
        .end();
    });
    const body = await text(response);
    if (response.statusCode >= 500) throw new Error(`status ${response.statusCode}`);
    return body;
  } catch (error) {
    throw new Error(`${new URL(url).host}: ${signal?.aborted ? 'timeout' : (error.code ?? error.message)}`);
  }
}

/** Repeats `attempt` until it succeeds. After `limitMs`, rejects with the last error. */
export async function retry(attempt, limitMs = Infinity) {
  const deadlineMs = performance.now() + limitMs;
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      if (performance.now() >= deadlineMs) throw error;
      console.log(`waiting: ${error.message}`);
    }
    await sleep(500);
  }
}
