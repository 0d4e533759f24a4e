// The built-in client of failover tests (docs/tasks/failover-applications.md). It starts requests at a fixed
// rate, whether or not earlier ones have finished, and never retries.
import dns from 'node:dns';
import http from 'node:http';
import https from 'node:https';
import { connect } from 'node:net';

const settings = JSON.parse(process.argv[2]);
// `rate` is in requests per second. `send` is the text to write to a TCP connection, and `response` is text
// that the reply must contain.
const { url, rate, timeoutMs, keepAlive, send, response, method, headers, body, statuses, via } = settings;
const target = new URL(url);
const transport = target.protocol === 'https:' ? https : http;
// Like the kubelet's probes, this client accepts any certificate.
const agent = new transport.Agent({ keepAlive, rejectUnauthorized: false });
const requestOptions = {
  agent,
  lookup,
  method,
  // `via` is the ingress controller. Node.js takes the TLS server name from the Host header.
  ...(via !== undefined && { hostname: via }),
  headers: {
    host: target.host,
    ...(body !== undefined && { 'content-length': Buffer.byteLength(body) }),
    ...headers,
  },
};
const idleSockets = new Set();
const lookupIntervalMs = 500;
/**
 * libuv runs only two DNS lookups at a time, and cannot cancel queued lookups, so a backlog would delay all
 * later requests.
 */
const pendingLookupsMax = 2;
const lookups = { pending: 0, startedMs: -Infinity, latest: undefined };

/** Like dns.lookup(), but requests share the latest lookup. All of them have the same host. */
function lookup(host, options, callback) {
  if (performance.now() - lookups.startedMs >= lookupIntervalMs && lookups.pending < pendingLookupsMax) {
    lookups.startedMs = performance.now();
    lookups.pending += 1;
    lookups.latest = new Promise((resolve) => {
      dns.lookup(host, options, (...result) => {
        lookups.pending -= 1;
        resolve(result);
      });
    });
  }
  lookups.latest.then((result) => setImmediate(callback, ...result));
}

/** Returns a function that takes the next chunk, and reports whether the expected response has appeared. */
function responseMatcher() {
  let isFound = response === undefined;
  let tail = '';
  return (chunk) => {
    if (!isFound) {
      isFound = (tail + chunk).includes(response);
      tail = (tail + chunk).slice(-response.length);
    }
    return isFound;
  };
}

async function httpRequest(signal) {
  const reply = await new Promise((resolve, reject) => {
    transport
      .request(target, { signal, ...requestOptions }, resolve)
      .on('error', reject)
      .end(body);
  });
  const matches = responseMatcher();
  for await (const chunk of reply.setEncoding('utf8')) matches(chunk);
  const isExpected = statuses?.includes(reply.statusCode) ?? reply.statusCode < 400;
  if (!isExpected) throw new Error(`status ${reply.statusCode}`);
  if (!matches('')) throw new Error('unexpected response');
}

function takeSocket() {
  const [idle] = idleSockets;
  if (idleSockets.delete(idle)) return idle;
  const socket = connect({
    host: target.hostname.replace(/^\[|\]$/g, ''),
    port: Number(target.port),
    lookup,
  });
  const discard = () => idleSockets.delete(socket);
  return socket.setEncoding('utf8').on('error', discard).on('end', discard);
}

/**
 * A handshake proves little: kube-proxy, or the kernel of a frozen pod, completes it too. With nothing to send
 * or to expect, the probe therefore closes its side, and waits until the server sends data or closes as well.
 */
function tcpRequest(signal) {
  const socket = takeSocket();
  const matches = responseMatcher();
  const isBare = send === undefined && response === undefined;
  return new Promise((resolve, reject) => {
    const onData = (chunk) => matches(chunk) && finish();
    const onEnd = () => finish(isBare ? undefined : new Error('closed without the expected response'));
    const onAbort = () => finish(signal.reason);
    function finish(error) {
      socket.off('data', onData).off('end', onEnd).off('error', finish);
      signal.removeEventListener('abort', onAbort);
      if (keepAlive && error === undefined) idleSockets.add(socket);
      else socket.destroy();
      if (error === undefined) resolve();
      else reject(error);
    }
    socket.on('data', onData).on('end', onEnd).on('error', finish);
    signal.addEventListener('abort', onAbort);
    if (send !== undefined) socket.write(send);
    if (isBare) socket.end();
  });
}

async function probe() {
  const startedMs = performance.now();
  const signal = AbortSignal.timeout(timeoutMs);
  const latency = () => `ms=${(performance.now() - startedMs).toFixed(1)}`;
  try {
    await (target.protocol === 'tcp:' ? tcpRequest(signal) : httpRequest(signal));
    console.log(`kubelab ok ${latency()}`);
  } catch (error) {
    console.log(`kubelab fail ${latency()} ${signal.aborted ? 'timeout' : (error.code ?? error.message)}`);
  }
}

const pending = new Set();
const timer = setInterval(() => {
  const request = probe().then(() => pending.delete(request));
  pending.add(request);
}, 1000 / rate);
process.on('SIGTERM', async () => {
  clearInterval(timer);
  await Promise.all(pending);
  process.stdout.write('', () => process.exit(0));
});
