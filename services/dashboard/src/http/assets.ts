import { createHash } from 'node:crypto';
import type { World } from '@kubelab/world';

type Encoding = 'br' | 'gzip' | 'identity';

export interface Asset {
  readonly type: string;
  readonly etag: string;
  /** Whether the name contains a hash of the content, so the file never changes. */
  readonly immutable: boolean;
  readonly bytes: Readonly<Partial<Record<Encoding, Uint8Array>>>;
}

const contentTypes: Readonly<Record<string, string>> = {
  css: 'text/css; charset=utf-8',
  html: 'text/html; charset=utf-8',
  js: 'text/javascript; charset=utf-8',
  svg: 'image/svg+xml',
  txt: 'text/plain; charset=utf-8',
  woff2: 'font/woff2',
};

/**
 * Reads the dashboard's built static files into a map by URL path, including the compressed versions from
 * scripts/build/page.mjs. Empty if the dashboard was not built.
 */
export async function loadAssets(world: World, siteDir: string): Promise<ReadonlyMap<string, Asset>> {
  const assets = new Map<string, Asset>();
  if (!(await world.disk.exists(`${siteDir}/index.html`))) return assets;
  for (const folder of ['', 'assets/']) {
    const fileNames = await world.disk.list(`${siteDir}/${folder}`);
    for (const name of fileNames) {
      const type = contentTypes[name.split('.').at(-1) ?? ''];
      if (type === undefined) continue;
      const readVariant = async (suffix: string) =>
        fileNames.includes(`${name}${suffix}`)
          ? world.disk.readFile(`${siteDir}/${folder}${name}${suffix}`)
          : undefined;
      const [identity, br, gzip] = [
        await readVariant(''),
        await readVariant('.br'),
        await readVariant('.gz'),
      ];
      if (identity === undefined) continue;
      const etag = `"${createHash('sha256').update(identity).digest('base64url').slice(0, 22)}"`;
      const bytes = {
        identity,
        ...(br === undefined ? {} : { br }),
        ...(gzip === undefined ? {} : { gzip }),
      };
      assets.set(`/${folder}${name}`, { type, etag, immutable: folder === 'assets/', bytes });
    }
  }
  return assets;
}

/** Returns the smallest version that the browser accepts. */
export function chooseEncoding(
  { bytes }: Asset,
  acceptEncoding: string,
): { encoding: Encoding; body: Uint8Array } {
  for (const encoding of ['br', 'gzip'] as const) {
    const body = bytes[encoding];
    if (body !== undefined && acceptEncoding.includes(encoding)) return { encoding, body };
  }
  return { encoding: 'identity', body: bytes.identity ?? new Uint8Array(0) };
}
