import { createServer } from 'node:http';

/**
 * Starts the HTTP server of a sample application in failover tests. The server responds with the result of
 * `handle`, or with 503 if `handle` throws. SIGTERM closes the listener, and lets requests finish.
 */
export function serve(handle) {
  const server = createServer(async (request, response) => {
    try {
      response.end(await handle(request));
    } catch (error) {
      console.error(`${request.method} ${request.url} failed: ${error.message}`);
      response.writeHead(503).end(error.message);
    }
  });
  const port = Number(process.env.PORT ?? 8080);
  server.listen(port, () => console.log(`listening on port ${port}`));
  process.removeAllListeners('SIGTERM').on('SIGTERM', () => {
    if (process.env.ON_SIGTERM === 'exit') process.exit(0);
    server.close(() => process.exit(0));
  });
}

// Without a handler, the first process of a container ignores SIGTERM while it starts.
process.on('SIGTERM', () => process.exit(0));
