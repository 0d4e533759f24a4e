// An HTTP load generator for Services, started by service-load.ts. It runs as a separate process, so that
// work in the test process does not distort the measurements.
import { Agent, request } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '@kubelab/world/helpers';
import type { LoadConfig, LoadMessage } from './service-load.js';

/** A typical timeout of real clients, far longer than a healthy response takes. */
const responseTimeoutMs = 10_000;
const reportEveryMs = 100;

let isStopping = false;
let successCount = 0;
/** Wall time, so that the test's process can compare it with its own clock. */
const nowMs = () => performance.timeOrigin + performance.now();
const sendToParent = (message: LoadMessage) => process.send?.(message);

process.once('message', (config) => void runClients(config as LoadConfig));
process.on('disconnect', () => process.exit(isStopping ? 0 : 1));

async function runClients({ urls, clients, pauseMs }: LoadConfig): Promise<void> {
  // Any message after the configuration tells the clients to stop.
  process.on('message', () => {
    isStopping = true;
  });
  const reportTimer = setInterval(() => sendToParent({ answered: successCount }), reportEveryMs);
  const clientCount = urls.length * clients;
  await Promise.all(
    Array.from({ length: clientCount }, async (_, index) => {
      // Half of the clients use keep-alive, like a browser. The other half open a connection for each
      // request.
      const agent = new Agent({ keepAlive: index % 2 === 1, maxSockets: 1 });
      await sleep((pauseMs * index) / clientCount);
      await runClient(urls[index % urls.length] ?? '', agent, pauseMs);
      agent.destroy();
    }),
  );
  clearInterval(reportTimer);
  process.send?.({ answered: successCount }, () => process.disconnect());
}

async function runClient(url: string, agent: Agent, pauseMs: number): Promise<void> {
  while (!isStopping) {
    const startedMs = nowMs();
    try {
      await sendRequest(url, agent);
      successCount += 1;
    } catch (error) {
      const what = `${url}: ${messageOf(error)}`;
      sendToParent({ failed: { startedMs, endedMs: nowMs(), ok: false, what } });
    }
    await sleep(pauseMs);
  }
}

function sendRequest(url: string, agent: Agent): Promise<void> {
  return new Promise((resolve, reject) => {
    const httpRequest = request(url, { agent, timeout: responseTimeoutMs }, (response) => {
      const chunks: Buffer[] = [];
      response.on('data', (chunk: Buffer) => chunks.push(chunk)).on('error', reject);
      response.on('end', () => {
        if (response.statusCode === 200) resolve();
        else reject(new Error(`answered ${response.statusCode}: ${Buffer.concat(chunks)}`));
      });
    });
    httpRequest.on('timeout', () =>
      httpRequest.destroy(new Error(`no answer within ${responseTimeoutMs} ms`)),
    );
    httpRequest.on('error', (error: NodeJS.ErrnoException) => {
      // A server may close a keep-alive connection just as the next request is sent. Clients then retry
      // (RFC 9112, 9.3.1), as browsers and Go do.
      const isStaleConnection = httpRequest.reusedSocket && error.code === 'ECONNRESET';
      if (isStaleConnection) sendRequest(url, agent).then(resolve, reject);
      else reject(error);
    });
    httpRequest.end();
  });
}
