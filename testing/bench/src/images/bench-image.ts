import { createHash } from 'node:crypto';
import { createReadStream, createWriteStream } from 'node:fs';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { blobsOf, decompress, ImageStore, loadImages, machineArchitecture } from '@kubelab/registry';
import { MockRegistry } from '@kubelab/registry/mock';
import { createRealWorld } from '@kubelab/world';
import { runCommand } from './commands.js';

export const imageSources = ['archive', 'registry'] as const;
export type ImageSource = (typeof imageSources)[number];

/** The size of each generated file, which is about the average file size in Debian's images. */
const fileBytes = 40_000;
const filesPerFolder = 25;

export interface ImageOptions {
  /**
   * The path of an image archive that contains /bin/sleep. If undefined, an image of `megabytes` is
   * generated.
   */
  readonly archive: string | undefined;
  readonly megabytes: number;
  readonly sources: readonly ImageSource[];
}

/**
 * The image that the image benchmarks run. It is available as an uncompressed `docker save` archive, and with
 * gzip layers in a local registry.
 */
export interface BenchImage {
  /** A scratch folder on the disk that temporary clusters use. */
  readonly folder: string;
  readonly archive: string;
  readonly sources: readonly ImageSource[];
  readonly references: Readonly<Record<ImageSource, string>>;
}

export async function withBenchImage<T>(
  options: ImageOptions,
  work: (image: BenchImage) => Promise<T>,
): Promise<T> {
  const folder = await mkdtemp(join(process.env.TMPDIR || '/var/tmp', 'kubelab-bench-'));
  const registry = await MockRegistry.start();
  try {
    return await work(await buildAndPublish(folder, registry, options));
  } finally {
    await registry.close();
    await rm(folder, { recursive: true, force: true });
  }
}

async function buildAndPublish(
  folder: string,
  registry: MockRegistry,
  options: ImageOptions,
): Promise<BenchImage> {
  const workDirectory = join(folder, 'work');
  await mkdir(workDirectory);
  const layers = await (options.archive === undefined
    ? generateLayers(workDirectory, options.megabytes)
    : extractLayers(workDirectory, options.archive));
  const openLayer = (layer: string) =>
    createReadStream(join(workDirectory, layer), { highWaterMark: 2 ** 20 });
  const diffIds = layers.map(async (layer) => {
    const hash = createHash('sha256');
    for await (const chunk of openLayer(layer)) hash.update(chunk);
    return `sha256:${hash.digest('hex')}`;
  });
  const rootfs = { type: 'layers', diff_ids: await Promise.all(diffIds) };
  const config = {
    architecture: machineArchitecture,
    os: 'linux',
    config: { Cmd: ['/bin/sleep', '3600'] },
    rootfs,
  };
  const references = {
    archive: 'docker.io/library/kubelab-bench:1',
    registry: `${registry.host}/kubelab-bench:1`,
  };
  const manifest = [{ Config: 'config.json', RepoTags: [references.archive], Layers: layers }];
  await writeFile(join(workDirectory, 'config.json'), JSON.stringify(config));
  await writeFile(join(workDirectory, 'manifest.json'), JSON.stringify(manifest));
  const archive = join(folder, 'image.tar');
  await runCommand('tar', ['-cf', archive, '-C', workDirectory, ...layers, 'config.json', 'manifest.json']);
  if (options.sources.includes('registry')) {
    const blobs = layers.map((layer) => buffer(openLayer(layer).pipe(createGzip({ level: 3 }))));
    registry.addImage('kubelab-bench', '1', await Promise.all(blobs), config);
  }
  await runCommand('rm', ['-rf', workDirectory]);
  await runCommand('sync', [archive]);
  return { folder, archive, references, sources: options.sources };
}

async function extractLayers(workDirectory: string, path: string): Promise<string[]> {
  const world = createRealWorld({ host: 'bench' });
  const store = new ImageStore(world, join(workDirectory, 'store'));
  const [image] = await loadImages({ world, store, architecture: machineArchitecture, path, name: 'bench' });
  if (image === undefined) throw new Error(`${path} contains no image`);
  // Skips the first blob, which is the image config.
  const [, ...layers] = await blobsOf(store, image.name, image.manifest);
  const layerWrites = layers.map(async ({ digest }, index) => {
    const name = `${index}.tar`;
    await pipeline(
      createReadStream(store.blobPath(digest)),
      decompress,
      createWriteStream(join(workDirectory, name)),
    );
    return name;
  });
  return Promise.all(layerWrites);
}

/**
 * Generates two layers. The lower layer contains /bin/sleep. The upper layer contains slices of the Node.js
 * binary, which compress like the programs in real images.
 */
async function generateLayers(workDirectory: string, megabytes: number): Promise<string[]> {
  const libraries = (await runCommand('ldd', ['/bin/sleep'])).match(/\/\S+/g) ?? [];
  await runCommand('tar', ['-chf', join(workDirectory, '0.tar'), '/bin/sleep', ...libraries]);
  const nodeBinary = await readFile(process.execPath);
  for (let index = 0; index * fileBytes < megabytes * 1e6; index += 1) {
    const folder = join(workDirectory, 'data', String(Math.floor(index / filesPerFolder)));
    if (index % filesPerFolder === 0) await mkdir(folder, { recursive: true });
    const start = (index * fileBytes) % (nodeBinary.length - fileBytes);
    await writeFile(join(folder, String(index)), nodeBinary.subarray(start, start + fileBytes));
  }
  await runCommand('tar', [
    '-cf',
    join(workDirectory, '1.tar'),
    '--owner=0',
    '--group=0',
    '--remove-files',
    '-C',
    workDirectory,
    'data',
  ]);
  return ['0.tar', '1.tar'];
}
