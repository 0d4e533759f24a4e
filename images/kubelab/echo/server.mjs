// An HTTP server that responds with JSON that describes the request and the pod that served it.

import { createServer } from 'node:http';

const { PORT = '8080', POD_IP = '', POD_NAME, HOSTNAME = '', NODE_NAME = '' } = process.env;
// Proxies learn of a pod's deletion at the same time as the pod, or later if they are busy. A connection that
// arrives while the server closes is reset. So after SIGTERM, the server keeps running until no request has
// arrived for this long.
const quietMs = 1_000;
const drainMsMax = 10_000;
// This shutdown timer starts at SIGTERM, and each later request restarts it.
let quiet;

const server = createServer((request, response) => {
  if (request.url === '/healthz') return response.end('ok\n');
  if (quiet !== undefined) {
    quiet.refresh();
    response.setHeader('connection', 'close');
  }
  const { method, url: path, headers } = request;
  console.log(`${method} ${path}`);
  response.setHeader('content-type', 'application/json');
  response.end(
    `${JSON.stringify({ pod: POD_NAME ?? HOSTNAME, node: NODE_NAME, address: POD_IP, pid: process.pid, method, path, headers })}\n`,
  );
});
server.listen(Number(PORT), () => console.log(`echo listens on ${JSON.stringify(server.address())}`));

const stop = () => server.close(() => process.exit(0));
process.on('SIGTERM', () => {
  quiet ??= setTimeout(stop, quietMs);
  setTimeout(stop, drainMsMax);
});
