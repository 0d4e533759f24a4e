import { request } from 'node:http';

/**
 * Sends one GET over a new connection, like a new client. Resolves with an error message, or with
 * undefined if the response was 200.
 */
export function probeHttp(
  target: { readonly host: string; readonly port: number; readonly path: string },
  timeoutMs: number,
): Promise<string | undefined> {
  const url = `http://${target.host}:${target.port}${target.path}`;
  return new Promise((resolve) => {
    const httpRequest = request({ ...target, agent: false, timeout: timeoutMs }, (response) => {
      response.resume();
      response.on('end', () =>
        resolve(response.statusCode === 200 ? undefined : `${url} returned ${response.statusCode}`),
      );
      response.on('error', (error) => resolve(`${url}: ${error.message}`));
    });
    // `timeout` only detects an idle socket. This timer also limits a response that arrives slowly.
    const timer = setTimeout(
      () => httpRequest.destroy(new Error(`no response within ${timeoutMs} ms`)),
      timeoutMs,
    );
    httpRequest.on('timeout', () => httpRequest.destroy(new Error(`no response within ${timeoutMs} ms`)));
    httpRequest.on('error', (error) => resolve(`${url}: ${error.message}`));
    httpRequest.on('close', () => clearTimeout(timer));
    httpRequest.end();
  });
}
