// A web application whose failure modes are set by environment variables (images/README.md).
import { existsSync } from 'node:fs';
import { createServer, get } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';

const { env } = process;
const { PORT = '8080', MESSAGE = 'hello', UPSTREAM, REQUIRED_ENV = '', REQUIRED_FILE } = env;
const upstreamMs = 1_000;
/** Proxies learn of the deletion at the same time as the pod, so requests still arrive after SIGTERM. */
const drainMs = Number(env.SHUTDOWN_SECONDS ?? 1) * 1000;
const responseMs = Number(env.RESPONSE_MS) || 0;

function fail(message) {
  console.error(`fatal: ${message}`);
  process.exit(1);
}

/** Resolves with the reason of a failure, or with undefined. */
function upstreamFailure() {
  return new Promise((resolve) => {
    const query = get(UPSTREAM, { agent: false, signal: AbortSignal.timeout(upstreamMs) }, (answer) => {
      answer.resume();
      resolve(answer.statusCode === 200 ? undefined : `status ${answer.statusCode}`);
    });
    query.on('error', (error) =>
      resolve(error.name === 'AbortError' ? 'no answer within 1 s' : error.message),
    );
  });
}

for (const name of REQUIRED_ENV.split(',')) if (name && !env[name]) fail(`the variable ${name} is not set`);
if (REQUIRED_FILE && !existsSync(REQUIRED_FILE)) fail(`the file ${REQUIRED_FILE} does not exist`);
if (UPSTREAM && !(UPSTREAM.startsWith('http://') && URL.canParse(UPSTREAM)))
  fail('UPSTREAM is no http:// URL');
console.log('starting');
// The global variable keeps the memory from being collected.
globalThis.cache = Buffer.alloc((Number(env.MEMORY_MB) || 0) * 2 ** 20, 1);

const server = createServer(async (request, response) => {
  const end = (status, text) => response.writeHead(status).end(`${text}\n`);
  const [path] = request.url.split('?');
  if (path === '/healthz') return end(200, 'ok');
  if (path !== '/' && path !== '/ready') return end(404, 'not found');
  if (path === '/' && responseMs > 0) await sleep(responseMs);
  const failure = UPSTREAM ? await upstreamFailure() : undefined;
  if (failure === undefined) return end(200, path === '/' ? MESSAGE : 'ok');
  console.log(`GET ${UPSTREAM} failed: ${failure}`);
  end(503, `GET ${UPSTREAM} failed: ${failure}`);
});
const listen = () => server.listen(Number(PORT), () => console.log(`listening on port ${PORT}`));
setTimeout(listen, (Number(env.STARTUP_SECONDS) || 0) * 1000);
process.on('SIGTERM', () => setTimeout(() => process.exit(0), drainMs));
