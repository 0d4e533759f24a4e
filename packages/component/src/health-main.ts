import { readFileSync } from 'node:fs';
import { request } from 'node:https';

/**
 * Health check of a container: `node dist/health.mjs NAME PORT [PATH]` requests /readyz (the default) or
 * /healthz from the component in this container. The script uses the component's own certificate from /pki,
 * prints the response, and exits with 0 or 1. It loads no packages, because it runs every few seconds.
 */

const deadlineMs = 10_000;
const pkiDirectory = '/pki';
const [componentName = '', port = '', path = '/readyz'] = process.argv.slice(2);

function report(exitCode: number, message: string): void {
  process.stdout.write(`${message.trim()}\n`);
  process.exitCode = exitCode;
}

const healthRequest = request(
  {
    host: '127.0.0.1',
    port,
    path,
    servername: componentName,
    timeout: deadlineMs,
    ca: readFileSync(`${pkiDirectory}/ca.crt`),
    cert: readFileSync(`${pkiDirectory}/${componentName}.crt`),
    key: readFileSync(`${pkiDirectory}/${componentName}.key`),
  },
  (response) => {
    let responseBody = '';
    response.setEncoding('utf8');
    response.on('data', (chunk: string) => {
      responseBody += chunk.slice(0, 1_000);
    });
    response.on('end', () => report(response.statusCode === 200 ? 0 : 1, responseBody));
  },
);
healthRequest.on('timeout', () => healthRequest.destroy(new Error(`no response within ${deadlineMs} ms`)));
healthRequest.on('error', (error) => report(1, error.message));
healthRequest.end();
