import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { chmodSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { MockRegistry, manifestType } from '@kubelab/registry/mock';
import t from 'tap';

const main = resolve(dirname(fileURLToPath(import.meta.url)), '../src/main.js');
const directory = mkdtempSync(join(tmpdir(), 'kubelab-cli-images-'));
const data = join(directory, 'data');
t.teardown(() => rmSync(directory, { recursive: true, force: true }));

const write = (path: string, content: object | string) => {
  mkdirSync(dirname(join(directory, path)), { recursive: true });
  writeFileSync(join(directory, path), typeof content === 'string' ? content : JSON.stringify(content));
};

/** Runs a command without blocking this process, in which the registry answers. */
function kubelab(...args: readonly string[]): Promise<{ code: number | null; text: string }> {
  const env = { PATH: `${directory}/bin:${process.env.PATH}`, HOME: directory };
  const child = spawn(process.execPath, [main, '--data', data, ...args], {
    env,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let text = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (text += String(chunk)));
  return new Promise((done) => child.on('close', (code) => done({ code, text })));
}

t.test('images need a cluster whose nodes have them', async (t) => {
  t.match(await kubelab('images'), {
    code: 1,
    text: /there is no cluster in\s\S+;\sstart one with 'npm start'/,
  });
  write('data/cluster.json', { port: 6443, nodes: 1 });
  t.match(await kubelab('images'), { code: 1, text: /processes of the machine.*--runtime namespace/ });
});

t.test('load, list and remove an image', async (t) => {
  write('data/cluster.json', { port: 6443, nodes: 1, runtime: 'namespace' });
  t.match(await kubelab('images'), { code: 0, text: /there are no images yet/ });
  write('saved/config', '{}');
  write('saved/layer.tar', 'x'.repeat(2_000_000));
  write('saved/manifest.json', [{ Config: 'config', RepoTags: ['web:dev'], Layers: ['layer.tar'] }]);
  t.match(await kubelab('image', 'load', join(directory, 'saved')), {
    code: 0,
    text: 'Loaded image: web:dev\n',
  });
  t.match((await kubelab('images')).text, /^REPOSITORY +TAG .*\nweb +dev +[0-9a-f]{12} +2\.0 MB +file\n$/);
  t.match(await kubelab('image', 'rm', 'web:dev', 'other'), { code: 1, text: /no such image: other/ });
  t.match(await kubelab('image', 'rm', 'web:dev'), { code: 0, text: 'Removed image: web:dev' });
  t.same(readdirSync(join(data, 'images/blobs/sha256')), []);
  t.match(await kubelab('image', 'load', 'web:dev'), {
    code: 1,
    text: /there is no file 'web:dev'; .* docker save web:dev \| kubelab image load -/,
  });
});

t.test('pull with the credentials of docker login', async (t) => {
  const registry = await MockRegistry.start();
  t.teardown(() => registry.close());
  registry.addImage('team/app', '2', [randomBytes(100)]);
  const auth = Buffer.from('me:secret').toString('base64');
  registry.instead = ({ headers }, response) => {
    if (headers.authorization === `Basic ${auth}`) return false;
    response.writeHead(401, { 'www-authenticate': 'Basic realm="x"' }).end();
    return true;
  };
  const name = `${registry.host}/team/app:2`;
  t.match(await kubelab('image', 'pull', name), { code: 1, text: /pull access denied/ });
  write('.docker/config.json', { auths: { [registry.host]: { auth } } });
  t.match(await kubelab('image', 'pull', name), { code: 0, text: `Pulled image: ${name}` });
  t.match(JSON.parse((await kubelab('images', '-o', 'json')).text), {
    images: [{ name, manifest: { mediaType: manifestType } }],
    pulls: [],
  });
  const helper = `#!/bin/sh
[ "$1 $(cat)" = "get ${registry.host}" ] && echo '{"Username": "me", "Secret": "secret"}'`;
  write('bin/docker-credential-mine', helper);
  chmodSync(join(directory, 'bin/docker-credential-mine'), 0o755);
  for (const config of [
    { credsStore: 'mine' },
    { credsStore: 'absent', credHelpers: { [registry.host]: 'mine' } },
  ]) {
    write('.docker/config.json', config);
    t.same(await kubelab('image', 'pull', name), { code: 0, text: `Pulled image: ${name}\n` });
  }
  write('.docker/config.json', { credsStore: 'absent' });
  t.match(await kubelab('image', 'pull', name), {
    code: 1,
    text: /warning: docker-credential-absent, .* gave no credentials: .*ENOENT.*pull access denied/s,
  });
  t.match(await kubelab('image', 'pull', 'Web'), { code: 1, text: /must be lowercase/ });
  write('.docker/config.json', `{"auths": {"r.io": {"auth": ${auth}"}}}`);
  t.match(await kubelab('image', 'pull', name), {
    code: 1,
    text: `kubelab: ${directory}/.docker/config.json is no valid JSON; 'docker login' needs it, too\n`,
  });
});
