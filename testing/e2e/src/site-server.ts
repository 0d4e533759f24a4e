import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { extname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { gzipSync } from 'node:zlib';
import { listeningPort } from '@kubelab/world/helpers';

const cliPath = fileURLToPath(new URL('../../../../cli/dist/src/main.js', import.meta.url));
const pathPrefix = '/courses/autumn/';
const contentTypes = new Map([
  ['.html', 'text/html'],
  ['.js', 'text/javascript'],
  ['.css', 'text/css'],
  ['.svg', 'image/svg+xml'],
]);

export interface SiteServer {
  /** The website's base URL, with a trailing slash. */
  readonly url: string;
  /** The files by their path in the site. */
  readonly files: ReadonlyMap<string, Buffer>;
  /** All requests, with the size of the response. The size is 0 if there is no such file. */
  readonly requests: { readonly url: string; readonly bytes: number }[];
  close(): void;
}

/**
 * Runs `kubelab site`, and serves the generated static website (kubelab's in-browser version) with gzip under
 * a path prefix, as a shared web server would.
 */
export async function serveSite(extraFiles: Readonly<Record<string, string>> = {}): Promise<SiteServer> {
  const files = await generateSiteFiles();
  for (const [name, text] of Object.entries(extraFiles)) files.set(name, Buffer.from(text));
  const compressedFiles = new Map([...files].map(([name, bytes]) => [pathPrefix + name, gzipSync(bytes)]));
  const requests: SiteServer['requests'] = [];
  const server = createServer(({ url = '' }, response) => {
    const path = url === pathPrefix ? `${pathPrefix}index.html` : url;
    const body = compressedFiles.get(path);
    requests.push({ url, bytes: body?.length ?? 0 });
    const headers = {
      'content-type': contentTypes.get(extname(path)) ?? 'text/plain',
      'content-encoding': 'gzip',
    };
    if (body === undefined) response.writeHead(404).end();
    else response.writeHead(200, headers).end(body);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${listeningPort(server)}${pathPrefix}`;
  return { url, files, requests, close: () => server.close().closeAllConnections() };
}

async function generateSiteFiles(): Promise<Map<string, Buffer>> {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-site-'));
  try {
    await promisify(execFile)(process.execPath, [cliPath, 'site', folder]);
    const files = new Map<string, Buffer>();
    for (const name of await readdir(folder, { recursive: true }))
      if (extname(name) !== '') files.set(name, await readFile(join(folder, name)));
    return files;
  } finally {
    await rm(folder, { recursive: true });
  }
}
