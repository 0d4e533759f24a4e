// The `etcd` stub for controller-runtime's envtest. It stores nothing: it serves /health, and reports its
// data directory to kubelab's apiserver in a response header (see contract.ts).

import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import { createServer } from 'node:http';
import { resolve } from 'node:path';
import { dataDirectoryHeader, etcdFlags } from './contract.js';
import { GoFlags } from './go-flags.js';
import { runServer } from './run-server.adapter.js';

void runServer('etcd', async (warn) => {
  const flags = new GoFlags(etcdFlags, process.argv.slice(2), warn);
  const [, host, port] =
    /^http:\/\/\[?([^\],/]+)\]?:(\d+)\/?$/.exec(flags.getRequired('listen-client-urls')) ?? [];
  if (host === undefined)
    throw flags.invalidValueError('listen-client-urls', 'one URL like http://127.0.0.1:2379');
  const directory = resolve(flags.getRequired('data-dir'));
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  const headers = {
    'content-type': 'application/json',
    [dataDirectoryHeader]: encodeURIComponent(directory),
  };
  const server = createServer((request, response) => {
    if (request.url?.split('?')[0] === '/health') response.writeHead(200, headers).end('{"health":"true"}');
    else
      response.writeHead(404).end("kubelab's etcd only serves /health; set TEST_ASSET_ETCD to a real one\n");
  });
  await once(server.listen({ host, port: Number(port) }), 'listening');
  return { stop: async () => void server.close() };
});
