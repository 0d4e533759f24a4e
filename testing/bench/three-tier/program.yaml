# The server of all three tiers. It forwards each request to BACKEND_URL, if that is set.
apiVersion: v1
kind: ConfigMap
metadata: { name: program }
data:
  server.mjs: |
    import { createServer, get } from 'node:http';

    const { BACKEND_URL, TIMEOUT_MS } = process.env;

    const server = createServer((request, response) => {
      if (request.url === '/healthz' || !BACKEND_URL) return response.end('ok');
      const reply = (status) => response.headersSent || response.writeHead(status).end();
      const call = get(BACKEND_URL, { timeout: Number(TIMEOUT_MS) }, (result) => reply(result.resume().statusCode));
      call.on('timeout', () => call.destroy()).on('error', () => reply(503));
    });
    server.listen(8080);

    // Clients learn from their next response that they have to reconnect.
    process.on('SIGTERM', () => {
      server.prependListener('request', (_, response) => response.setHeader('Connection', 'close'));
      setTimeout(() => server.close(() => process.exit(0)), 1000);
    });
