import { execFileSync, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  chmodSync,
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { arch, tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { type TarMember, tarArchive } from './tar-archive.js';

interface Layer {
  /** Maps paths in the layer to text. A name that begins with `.wh.` is a whiteout. */
  readonly files?: Readonly<Record<string, string>>;
  readonly symlinks?: Readonly<Record<string, string>>;
  /** Host executables to copy into the layer, along with their shared libraries. */
  readonly programs?: readonly string[];
  /** Raw tar entries. If set, the other fields are ignored. */
  readonly members?: readonly TarMember[];
}

/**
 * Writes an OCI image layout (image-spec, "image-layout"), like `skopeo copy docker://... oci:DIRECTORY:TAG`.
 */
export function writeOciLayout(
  directory: string,
  options: { readonly tag: string; readonly config: object; readonly layers: readonly Layer[] },
): void {
  mkdirSync(join(directory, 'blobs/sha256'), { recursive: true });
  const writeBlob = (data: Buffer | string, mediaType: string) => {
    const hex = createHash('sha256').update(data).digest('hex');
    writeFileSync(join(directory, 'blobs/sha256', hex), data);
    return { mediaType, digest: `sha256:${hex}`, size: data.length };
  };
  const archives = options.layers.map(packLayer);
  const layers = archives.map((data) =>
    writeBlob(gzipSync(data, { level: 1 }), 'application/vnd.oci.image.layer.v1.tar+gzip'),
  );
  const diffIds = archives.map((data) => `sha256:${createHash('sha256').update(data).digest('hex')}`);
  const platform = { architecture: arch() === 'x64' ? 'amd64' : arch(), os: 'linux' };
  const config = writeBlob(
    JSON.stringify({ ...platform, config: options.config, rootfs: { type: 'layers', diff_ids: diffIds } }),
    'application/vnd.oci.image.config.v1+json',
  );
  const manifest = writeBlob(
    JSON.stringify({ schemaVersion: 2, config, layers }),
    'application/vnd.oci.image.manifest.v1+json',
  );
  const annotations = { 'org.opencontainers.image.ref.name': options.tag };
  const index = { schemaVersion: 2, manifests: [{ ...manifest, platform, annotations }] };
  writeFileSync(join(directory, 'index.json'), JSON.stringify(index));
  writeFileSync(join(directory, 'oci-layout'), JSON.stringify({ imageLayoutVersion: '1.0.0' }));
}

function packLayer({ files = {}, symlinks = {}, programs = [], members }: Layer): Buffer {
  if (members !== undefined) return tarArchive(members);
  const root = mkdtempSync(join(tmpdir(), 'kubelab-layer-'));
  try {
    chmodSync(root, 0o755);
    const preparePath = (path: string) => {
      mkdirSync(dirname(join(root, path)), { recursive: true });
      return join(root, path);
    };
    for (const [path, text] of Object.entries(files)) writeFileSync(preparePath(path), text);
    for (const [path, target] of Object.entries(symlinks)) symlinkSync(target, preparePath(path));
    for (const program of programs) {
      // For a static program, ldd lists no libraries.
      const { stdout: lddOutput } = spawnSync('ldd', [program], { encoding: 'utf8' });
      const libraries = [...lddOutput.matchAll(/(\/\S+) \(0x/g)].map(([, path = '']) => path);
      for (const path of [program, ...libraries]) copyFileSync(path, preparePath(path));
    }
    if (programs.length > 0 && statSync(root).isDirectory())
      mkdirSync(join(root, 'tmp'), { recursive: true });
    return execFileSync('tar', ['-cf', '-', '-C', root, '.'], { maxBuffer: 256 * 1024 * 1024 });
  } finally {
    rmSync(root, { recursive: true, force: true });
  }
}
