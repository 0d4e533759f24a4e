import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { MockRegistry } from '@kubelab/registry/mock';

/** A container image built from programs installed on this machine, so that tests need no public registry. */
export interface MachineImage {
  /** Paths of the programs. Their libraries are included. */
  readonly programs: readonly string[];
  /** Paths of folders of this machine that the programs read. */
  readonly folders?: readonly string[];
  /** The contents of additional files, keyed by path without the leading slash. */
  readonly files?: Readonly<Record<string, string>>;
  /** Targets of symbolic links, by the path of the link. */
  readonly links?: Readonly<Record<string, string>>;
  /** The image's `config` (OCI image specification). */
  readonly config: object;
}

const maxBuffer = 256 * 1024 * 1024;

/** Returns a layer with programs of this machine and their libraries. */
export function buildProgramLayer(...programPaths: readonly string[]): Buffer {
  return buildPathLayer([...new Set(programPaths.flatMap((name) => [name, ...librariesOf(name)]))]);
}

function buildPathLayer(paths: readonly string[]): Buffer {
  const args = ['-chf', '-', '-I', 'gzip -1', '-C', '/', ...paths.map((path) => path.slice(1))];
  return execFileSync('tar', args, { maxBuffer });
}

function librariesOf(program: string): string[] {
  try {
    const lddOutput = execFileSync('ldd', [program], { encoding: 'utf8', stdio: 'pipe' });
    return [...lddOutput.matchAll(/(\/\S+) \(0x/g)].map(([, path = '']) => path);
  } catch (error) {
    // ldd fails for a static program, which needs no libraries.
    if (existsSync(program)) return [];
    throw error;
  }
}

function buildFileLayer({ files = {}, links = {} }: MachineImage): Buffer {
  const folder = mkdtempSync(join(tmpdir(), 'kubelab-layer-'));
  try {
    const preparePath = (path: string) => {
      mkdirSync(dirname(join(folder, path)), { recursive: true });
      return join(folder, path);
    };
    for (const [path, text] of Object.entries(files)) writeFileSync(preparePath(path), text);
    for (const [path, target] of Object.entries(links)) symlinkSync(target, preparePath(path));
    return execFileSync('tar', ['-cz', '--owner=0', '--group=0', '--mode=a+rX', '-C', folder, '.'], {
      maxBuffer,
    });
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Writes an OCI image layout for `kubelab image load`. The keys are the names of the images. */
export function writeOciLayout(folder: string, images: Readonly<Record<string, MachineImage>>): void {
  const blobFolder = join(folder, 'blobs/sha256');
  mkdirSync(blobFolder, { recursive: true });
  const addBlob = (mediaSubtype: string, bytes: Buffer) => {
    const digest = createHash('sha256').update(bytes).digest('hex');
    writeFileSync(join(blobFolder, digest), bytes);
    const mediaType = `application/vnd.oci.image.${mediaSubtype}`;
    return { mediaType, digest: `sha256:${digest}`, size: bytes.length };
  };
  const addJson = (mediaSubtype: string, value: object) =>
    addBlob(mediaSubtype, Buffer.from(JSON.stringify(value)));
  const manifests = Object.entries(images).map(([name, image]) => {
    const layers = [buildProgramLayer(...image.programs), buildFileLayer(image)];
    if (image.folders !== undefined) layers.push(buildPathLayer(image.folders));
    const diffIds = layers.map(
      (layer) => `sha256:${createHash('sha256').update(gunzipSync(layer)).digest('hex')}`,
    );
    const rootfs = { type: 'layers', diff_ids: diffIds };
    const manifest = addJson('manifest.v1+json', {
      schemaVersion: 2,
      config: addJson('config.v1+json', { config: image.config, rootfs }),
      layers: layers.map((layer) => addBlob('layer.v1.tar+gzip', layer)),
    });
    return { ...manifest, annotations: { 'org.opencontainers.image.ref.name': name } };
  });
  writeFileSync(join(folder, 'index.json'), JSON.stringify({ schemaVersion: 2, manifests }));
  writeFileSync(join(folder, 'oci-layout'), JSON.stringify({ imageLayoutVersion: '1.0.0' }));
}

/**
 * Starts a registry on 127.0.0.1 with the images of a layout from `writeOciLayout`, each as `NAME:latest`.
 */
export async function serveOciLayout(folder: string): Promise<MockRegistry> {
  const registry = await MockRegistry.start();
  const blobFolder = join(folder, 'blobs/sha256');
  for (const name of readdirSync(blobFolder))
    registry.blobs.set(`sha256:${name}`, readFileSync(join(blobFolder, name)));
  const { manifests } = JSON.parse(readFileSync(join(folder, 'index.json'), 'utf8'));
  for (const { mediaType, digest, annotations } of manifests) {
    const manifest = JSON.parse(String(registry.blobs.get(digest)));
    registry.addDocument(annotations['org.opencontainers.image.ref.name'], 'latest', mediaType, manifest);
  }
  return registry;
}
