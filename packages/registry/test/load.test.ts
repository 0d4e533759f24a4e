import { execFileSync } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { createRealWorld } from '@kubelab/world';
import t, { type Test } from 'tap';
import { ImageStore, loadImages, type Manifest } from '../src/index.js';
import { digestOf, manifestType } from './mock-registry.js';

const world = createRealWorld({ host: 'test' });

function setUp(t: Test) {
  const directory = mkdtempSync(join(tmpdir(), 'kubelab-load-'));
  t.teardown(() => rmSync(directory, { recursive: true, force: true }));
  const store = new ImageStore(world, join(directory, 'images'));
  const load = (path: string, name?: string) => {
    const options = { world, store, architecture: 'amd64', name };
    return loadImages({ ...options, path: join(directory, path) });
  };
  const write = (path: string, data: Buffer | string | object) => {
    mkdirSync(dirname(join(directory, path)), { recursive: true });
    const isRaw = typeof data === 'string' || Buffer.isBuffer(data);
    writeFileSync(join(directory, path), isRaw ? data : JSON.stringify(data));
  };
  const createTar = (folder: string, file: string, ...options: string[]) =>
    execFileSync('tar', [...options, '-cf', join(directory, file), '-C', join(directory, folder), '.']);
  return { directory, store, load, write, createTar };
}

/**
 * Writes an OCI image layout with two platforms, as `docker buildx` does, and returns the amd64 layer, the
 * index and the amd64 manifest's digest.
 */
function writeLayout(write: (path: string, data: Buffer | object) => void, folder: string, refName?: string) {
  const writeBlob = (content: Buffer | object, mediaType: string) => {
    const data = Buffer.isBuffer(content) ? content : Buffer.from(JSON.stringify(content));
    write(`${folder}/blobs/sha256/${digestOf(data).slice(7)}`, data);
    return { mediaType, digest: digestOf(data), size: data.length };
  };
  const layer = randomBytes(2_000_000);
  const manifests = ['arm64', 'amd64'].map((architecture) => {
    const config = writeBlob({ architecture, os: 'linux' }, 'application/vnd.oci.image.config.v1+json');
    const layers =
      architecture === 'amd64' ? [writeBlob(layer, 'application/vnd.oci.image.layer.v1.tar')] : [];
    const manifest = writeBlob({ schemaVersion: 2, config, layers }, manifestType);
    return { ...manifest, platform: { os: 'linux', architecture } };
  });
  const index = writeBlob({ schemaVersion: 2, manifests }, 'application/vnd.oci.image.index.v1+json');
  const annotations = refName === undefined ? {} : { 'org.opencontainers.image.ref.name': refName };
  write(`${folder}/index.json`, { schemaVersion: 2, manifests: [{ ...index, annotations }] });
  write(`${folder}/oci-layout`, { imageLayoutVersion: '1.0.0' });
  return { layer, index, amd64Digest: manifests[1]?.digest };
}

t.test('an OCI image layout loads from a folder or an archive', async (t) => {
  const { store, load, write, createTar, directory } = setUp(t);
  const { layer, index, amd64Digest } = writeLayout(write, 'web', 'v1');
  const [image] = await load('web');
  t.match(image, { name: 'docker.io/library/web:v1', digest: index.digest, source: 'file' });
  t.equal(image?.manifest.digest, amd64Digest);
  t.ok(existsSync(store.blobPath(digestOf(layer))));
  createTar('web', 'other.tar.gz', '-z');
  t.match(await load('other.tar.gz'), [{ name: 'docker.io/library/other:v1', digest: index.digest }]);
  t.match(await load('other.tar.gz', 'ghcr.io/team/x'), [{ name: 'ghcr.io/team/x:latest' }]);
  writeLayout(write, 'full', 'registry.example/full:2');
  t.match(await load('full'), [{ name: 'registry.example/full:2' }]);
  t.equal((await store.list()).length, 4);
  t.strictSame(readdirSync(join(directory, 'images/partial')), []);
  rmSync(join(directory, 'web/blobs/sha256', digestOf(layer).slice(7)));
  await t.rejects(load('web'), /lacks the blob/);
});

t.test('`docker save` archives load in the old format (symlinks) and the new one (blobs)', async (t) => {
  const { store, load, write, createTar, directory } = setUp(t);
  const [smallLayer, largeLayer] = [randomBytes(1000), randomBytes(1_500_000)];
  const config = Buffer.from(JSON.stringify({ config: { Cmd: ['x'] } }));
  write('old/config.json', config);
  write('old/1/layer.tar', smallLayer);
  write('old/2/layer.tar', largeLayer);
  write('old/1/json', '{}');
  mkdirSync(join(directory, 'old/3'));
  symlinkSync('../1/layer.tar', join(directory, 'old/3/layer.tar'));
  const Layers = ['1/layer.tar', '2/layer.tar', '3/layer.tar'];
  write('old/manifest.json', [{ Config: 'config.json', RepoTags: ['web:1', 'team/web:1'], Layers }]);
  createTar('old', 'old.tar');
  const images = await load('old.tar');
  t.strictSame(
    images.map(({ name }) => name),
    ['docker.io/library/web:1', 'docker.io/team/web:1'],
  );
  const manifest = await store.readJson<Manifest>(images[0]?.manifest.digest ?? '');
  t.strictSame(
    manifest.layers.map(({ digest }) => digest),
    [smallLayer, largeLayer, smallLayer].map(digestOf),
  );
  t.equal(manifest.config.digest, digestOf(config));
  write('old/manifest.json', [{ Config: 'config.json', RepoTags: null, Layers }]);
  await t.rejects(load('old'), /without a name; give it one with --name/);
  t.match(await load('old', 'mine'), [{ name: 'docker.io/library/mine:latest' }]);
  const sha256Hex = (data: Buffer) => createHash('sha256').update(data).digest('hex');
  for (const data of [smallLayer, config]) write(`new/blobs/sha256/${sha256Hex(data)}`, data);
  const [Config, layer] = [`blobs/sha256/${sha256Hex(config)}`, `blobs/sha256/${sha256Hex(smallLayer)}`];
  write('new/manifest.json', [{ Config, RepoTags: ['new:1'], Layers: [layer] }]);
  createTar('new', 'new.tar');
  t.match(await load('new.tar'), [{ name: 'docker.io/library/new:1' }]);
});

t.test('files that are not images are rejected', async (t) => {
  const { load, write, createTar } = setUp(t);
  write('text', 'plain text, and more of it than a header has. '.repeat(30));
  await t.rejects(load('text'), { code: 'invalid', message: /is not an image, or is damaged/ });
  write('folder/a', 'x');
  await t.rejects(load('folder'), /is not an image/);
  createTar('folder', 'a.tar');
  await t.rejects(load('a.tar'), /is not an image/);
  write('up/manifest.json', [{ Config: '../text', RepoTags: ['a'], Layers: [] }]);
  await t.rejects(load('up'), /lacks \.\.\/text/);
  await t.rejects(load('nowhere'), { code: 'ENOENT' });
});
