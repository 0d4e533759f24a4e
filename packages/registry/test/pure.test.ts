// Tests the parts of an image pull that need no network or disk: matching credentials, parsing challenges,
// selecting a proxy and decompressing layers.

import { gzipSync } from 'node:zlib';
import t from 'tap';
import { parseChallenges } from '../src/authorization.js';
import { credentialsFor, decompress, parseReference } from '../src/index.js';
import { proxySettings, selectProxy } from '../src/proxy.js';

const pullSecret = (auths: object) => ({
  '.dockerconfigjson': JSON.stringify({ auths }),
});
const authEntry = (user: string) => ({ auth: Buffer.from(`${user}:a:b`).toString('base64') });
const matchingUsernames = (image: string, ...secrets: Record<string, string>[]) =>
  credentialsFor(parseReference(image), secrets).map(({ username }) => username);

t.test('imagePullSecrets match images as in Kubernetes', async (t) => {
  const hubSecret = pullSecret({ 'https://index.docker.io/v1/': authEntry('hub') });
  t.strictSame(credentialsFor(parseReference('nginx'), [hubSecret]), [{ username: 'hub', password: 'a:b' }]);
  t.strictSame(matchingUsernames('docker.io/team/x', hubSecret), ['hub']);
  t.strictSame(matchingUsernames('ghcr.io/team/x', hubSecret), []);
  const pathSecret = pullSecret({
    'r.io': authEntry('all'),
    'r.io/team': authEntry('team'),
    'r.io/other': authEntry('other'),
  });
  t.strictSame(
    matchingUsernames('r.io/teams/x', pathSecret),
    ['team', 'all'],
    'a path matches as a string prefix',
  );
  const wildcardSecret = pullSecret({
    '*.example.com': authEntry('wild'),
    'https://r.example.com:5000': authEntry('port'),
  });
  t.strictSame(matchingUsernames('a.example.com/x', wildcardSecret), ['wild']);
  t.strictSame(matchingUsernames('example.com/x', wildcardSecret), []);
  t.strictSame(matchingUsernames('r.example.com:5000/x', wildcardSecret), ['port']);
  t.strictSame(
    matchingUsernames(
      'r.io/x',
      pullSecret({ 'r.io': authEntry('new') }),
      pullSecret({ 'r.io': authEntry('old') }),
    ),
    ['new', 'old'],
  );
  const passwordSecret = pullSecret({ 'r.io': { username: 'u', password: 'p' } });
  t.strictSame(credentialsFor(parseReference('r.io/x'), [passwordSecret]), [
    { username: 'u', password: 'p' },
  ]);
  const legacySecret = { '.dockercfg': JSON.stringify({ 'r.io': authEntry('cfg') }) };
  t.strictSame(matchingUsernames('r.io/x', legacySecret), ['cfg']);
  t.throws(() => matchingUsernames('r.io/x', { '.dockerconfigjson': 'no JSON' }), SyntaxError);
});

t.test('WWW-Authenticate challenges are parsed', async (t) => {
  t.strictSame(
    parseChallenges('Bearer realm="https://a/token",service="x, y",scope="repository:a:pull,push"'),
    [
      {
        scheme: 'bearer',
        parameters: { realm: 'https://a/token', service: 'x, y', scope: 'repository:a:pull,push' },
      },
    ],
  );
  t.strictSame(
    parseChallenges('Basic realm="a", Bearer realm=b').map(({ scheme, parameters }) => [
      scheme,
      parameters.realm,
    ]),
    [
      ['basic', 'a'],
      ['bearer', 'b'],
    ],
  );
  t.strictSame(parseChallenges(''), []);
});

t.test('the environment selects the HTTP proxy', async (t) => {
  const env = {
    HTTPS_PROXY: 'proxy:3128',
    http_proxy: 'http://u:p@plain:1',
    NO_PROXY: 'intern.example, .sub.example,10.0.0.0/8,x:5000',
  };
  const proxyHostOf = (url: string) => selectProxy(new URL(url), proxySettings(env))?.host;
  t.equal(proxyHostOf('https://docker.io/'), 'proxy:3128');
  t.equal(proxyHostOf('http://docker.io/'), 'plain:1');
  for (const url of [
    'https://localhost:5000/',
    'https://127.0.0.1/',
    'https://intern.example/',
    'https://a.intern.example/',
    'https://a.sub.example/',
    'https://10.1.2.3/',
    'https://x:5000/',
  ])
    t.equal(proxyHostOf(url), undefined, url);
  for (const url of ['https://sub.example/', 'https://11.1.2.3/', 'https://x/', 'https://notintern.example/'])
    t.equal(proxyHostOf(url), 'proxy:3128', url);
});

t.test('layers may be plain, gzip or zstd, whatever their media type', async (t) => {
  const text = 'kubelab '.repeat(50_000);
  // Made with `printf 'kubelab %.0s' $(seq 50000) | zstd -19`.
  const zstdFrame = Buffer.from(
    'KLUv/QRohAAAQGt1YmVsYWIgAQD1//PLBUQAAAABAP3/ywsQRAAAAAEA/f85AAI9AAAAAQB92gMgnHadLA==',
    'base64',
  );
  const decompressToText = async (data: Buffer) => {
    async function* smallChunks() {
      for (let at = 0; at < data.length; at += 3) yield data.subarray(at, at + 3);
    }
    const parts: Buffer[] = [];
    for await (const part of decompress(smallChunks())) parts.push(Buffer.from(part));
    return Buffer.concat(parts).toString();
  };
  t.equal(await decompressToText(gzipSync(text)), text);
  t.equal(await decompressToText(zstdFrame), text);
  t.equal(await decompressToText(Buffer.from('plain text')), 'plain text');
  t.equal(await decompressToText(Buffer.alloc(0)), '');
  await t.rejects(decompressToText(gzipSync(text).subarray(0, 100)));
  await t.rejects(decompressToText(zstdFrame.subarray(0, 40)), /ends in the middle of a zstd frame/);
  // Hand-made zstd frames: a skippable frame of three bytes, a frame that contains "!!!!!", and an empty
  // frame.
  const skippableFrame = Buffer.from('5a2a4d1803000000616263', 'hex');
  const shortFrame = Buffer.from('28b52ffd20052b000021', 'hex');
  const emptyFrame = Buffer.from('28b52ffd2000010000', 'hex');
  const frames = Buffer.concat([
    skippableFrame,
    zstdFrame,
    shortFrame,
    skippableFrame,
    emptyFrame,
    zstdFrame,
    skippableFrame,
  ]);
  t.equal(await decompressToText(frames), `${text}!!!!!${text}`, 'several frames, as in zstd:chunked');
  await t.rejects(decompressToText(Buffer.concat([zstdFrame, Buffer.from('text')])), /unexpected data after/);
});
