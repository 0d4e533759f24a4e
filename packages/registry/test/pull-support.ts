import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createRealWorld } from '@kubelab/world';
import type { Test } from 'tap';
import { type Credentials, createHttp, ImageStore, parseReference, pullImage } from '../src/index.js';
import { MockRegistry } from './mock-registry.js';

export const world = createRealWorld({ host: 'test' });
export const noProxies = { httpProxy: '', httpsProxy: '', noProxy: '' };
export const randomLayer = () => randomBytes(3_000_000);

/**
 * The fixture of the pull tests: a mock registry, an empty image store, and a folder for hosts.toml files.
 */
export async function setUp(t: Test, tls?: { readonly cert: string; readonly key: string }) {
  const directory = mkdtempSync(join(tmpdir(), 'kubelab-images-'));
  const registry = await MockRegistry.start(tls);
  t.teardown(async () => {
    await registry.close();
    rmSync(directory, { recursive: true, force: true });
  });
  const store = new ImageStore(world, join(directory, 'images'));
  const certsFolder = join(directory, 'certs.d');
  const pull = async (
    name: string,
    overrides: {
      credentials?: Credentials;
      egressSocket?: string;
      store?: ImageStore;
      displayPath?: string;
      proxies?: typeof noProxies;
    } = {},
  ) => {
    const http = createHttp({
      proxies: overrides.proxies ?? noProxies,
      egressSocket: overrides.egressSocket,
    });
    try {
      return await pullImage(
        {
          world,
          store,
          http,
          hostsFolders: [certsFolder],
          architecture: 'amd64',
          credentials: undefined,
          ...overrides,
        },
        parseReference(name),
      );
    } finally {
      http.close();
    }
  };
  const writeHostsToml = (host: string, text: string | Uint8Array) => {
    mkdirSync(join(certsFolder, host), { recursive: true });
    writeFileSync(join(certsFolder, host, 'hosts.toml'), text);
  };
  return { directory, registry, store, pull, writeHostsToml, host: registry.host };
}
