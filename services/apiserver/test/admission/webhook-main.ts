import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';

/**
 * An admission webhook that webhook-https.test.ts runs as a separate process: `node webhook-main.js KEY
 * CERT`. /label adds an annotation to new objects, and /check rejects objects with the label `refuse`. The
 * first line of its output is its port.
 */
const [, , keyPath = '', certPath = ''] = process.argv;

const patch = [{ op: 'add', path: '/metadata/annotations', value: { 'hooks.example.com/seen': 'yes' } }];

function reviewRequest(
  path: string,
  request: { uid: string; object?: { metadata?: { labels?: object } } },
): object {
  const { uid, object } = request;
  if (path.startsWith('/label'))
    return {
      uid,
      allowed: true,
      patchType: 'JSONPatch',
      patch: Buffer.from(JSON.stringify(patch)).toString('base64'),
    };
  const isRefused = 'refuse' in (object?.metadata?.labels ?? {});
  return { uid, allowed: !isRefused, status: { code: 418, message: 'it asked for it' } };
}

const server = createServer(
  { key: readFileSync(keyPath), cert: readFileSync(certPath) },
  (httpRequest, response) => {
    const chunks: Buffer[] = [];
    httpRequest.on('data', (chunk: Buffer) => chunks.push(chunk));
    httpRequest.on('end', () => {
      const { apiVersion, kind, request } = JSON.parse(Buffer.concat(chunks).toString());
      response.writeHead(200, { 'content-type': 'application/json' });
      response.end(
        JSON.stringify({ apiVersion, kind, response: reviewRequest(httpRequest.url ?? '', request) }),
      );
    });
  },
);
server.listen(0, '127.0.0.1', () => {
  const address = server.address();
  process.stdout.write(`${typeof address === 'object' && address !== null ? address.port : 0}\n`);
});
