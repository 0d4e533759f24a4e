import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createH2cServer } from 'node:http2';
import { createServer as createSecureServer } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Container } from '@kubelab/api';
import { ensurePki } from '@kubelab/pki';
import { createRealWorld } from '@kubelab/world';
import { listeningPort } from '@kubelab/world/helpers';
import t from 'tap';
import { runHook } from '../src/pod/containers/hooks.js';
import { socketProbeClient } from '../src/probes/client.js';
import { httpGetOnce } from '../src/probes/http-get.js';
import { virtualKubelet } from './virtual-kubelet.js';

const directory = mkdtempSync(join(tmpdir(), 'kubelab-probe-'));
t.teardown(() => rmSync(directory, { recursive: true, force: true }));
const subject = { name: 'web', hosts: ['elsewhere.example'], commonName: 'web', organizations: [] };
await ensurePki(createRealWorld({ host: 'probe-test' }), directory, [subject]);
const readPkiFile = (name: string) => readFileSync(join(directory, name), 'utf8');

t.test('an httpGet probe uses its scheme, and accepts any certificate', async (t) => {
  const respond = ({ url, headers }: IncomingMessage, response: ServerResponse) => {
    response.writeHead(url === '/healthz' && headers['user-agent'] === 'kube-probe/1.34' ? 200 : 500).end();
  };
  for (const scheme of ['HTTP', 'HTTPS'] as const) {
    const server =
      scheme === 'HTTP'
        ? createServer(respond)
        : createSecureServer({ key: readPkiFile('web.key'), cert: readPkiFile('web.crt') }, respond);
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const address = server.address();
    const port = typeof address === 'object' && address !== null ? address.port : 0;
    const container: Container = { name: 'web', ports: [{ name: 'web', containerPort: port }] };
    const target = { container, podIp: '127.0.0.1', userAgent: 'kube-probe/1.34' };
    const probePath = (path: string) => httpGetOnce({ scheme, port: 'web', path }, target, 5_000);
    t.match(await probePath('/healthz'), { ok: true }, scheme);
    t.match(await probePath('/other'), { ok: false, output: 'HTTP probe failed with statuscode: 500' });
    const getWithHeader = (value: string) =>
      httpGetOnce(
        { scheme, port: 'web', path: '/healthz', httpHeaders: [{ name: 'x-odd', value }] },
        target,
        5_000,
      );
    t.match(await getWithHeader('Zoë 漢'), { ok: true }, 'UTF-8 in a header');
    t.match(await getWithHeader('a\r\nb'), { ok: false, output: /Invalid character in header content/ });
    t.match(await probePath('/ü 漢'), { ok: false, output: /statuscode: 500/ }, 'a path is escaped');
    await new Promise((resolve) => server.close(resolve));
    const refusalMessage = `Get "${scheme.toLowerCase()}://127.0.0.1:${port}/x": dial tcp 127.0.0.1:${port}: connect: connection refused`;
    t.match(await probePath('x'), { ok: false, output: refusalMessage, refused: true });
  }
});

t.test('redirects are followed on the same host; the timeout covers headers and body', async (t) => {
  const redirects: Readonly<Record<string, string>> = {
    '/to-broken': '/broken',
    '/to-fine': 'fine',
    '/away': 'http://localhost:1/',
    '/round': '/round',
  };
  const server = createServer(({ url = '', socket }, response) => {
    const location = redirects[url];
    if (location !== undefined) response.writeHead(302, { location }).end('Found');
    else if (url === '/slow-head') socket.write('HTTP/1.1 200 OK\r\nX-Never: ends');
    else if (url === '/slow-body') response.writeHead(200).write('begins');
    else response.writeHead(url === '/broken' ? 500 : 200).end('x'.repeat(100_000));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.teardown(() => {
    server.closeAllConnections();
    server.close();
  });
  const address = server.address();
  const port = typeof address === 'object' && address !== null ? address.port : 0;
  const target = { container: { name: 'web' }, podIp: '127.0.0.1', userAgent: 'kube-probe/1.34' };
  const probePath = (path: string, timeoutMs = 10_000) => httpGetOnce({ port, path }, target, timeoutMs);
  t.strictSame(await probePath('/to-fine'), { ok: true, hasResponse: true, output: '' });
  t.match(await probePath('/to-broken'), { ok: false, hasResponse: true, output: /statuscode: 500/ });
  const warning = 'Probe terminated redirects, Response body: Found';
  t.match(await probePath('/away'), { ok: true, warning }, 'a redirect to another host is not followed');
  t.match(await probePath('/round'), { ok: false, output: /stopped after 10 redirects/ });
  for (const path of ['/slow-head', '/slow-body'])
    t.match(await probePath(path, 300), { ok: false, output: /context deadline exceeded/ }, path);
  const runHttpHook = (path: string) =>
    runHook(
      { world: createRealWorld({ host: 'hook-test' }), runtime: Object.create(null) },
      { httpGet: { port, path } },
      { container: target.container, containerId: '', podIp: target.podIp },
      10_000,
    );
  t.equal(await runHttpHook('/broken'), undefined, 'any HTTP response counts as success');
});

t.test('a probe with a warning succeeds, and records a ProbeWarning Event', async (t) => {
  const kubelet = virtualKubelet();
  t.teardown(() => kubelet.stop());
  const http = async () => ({ ok: true, output: '', warning: 'redirected' });
  kubelet.restart({ probeClient: { ...socketProbeClient, http } });
  const readinessProbe = { httpGet: { port: 80 } };
  kubelet.addPod('web', { containers: [{ name: 'main', image: 'web', readinessProbe }] });
  await kubelet.advanceTime(2_000);
  t.ok(kubelet.events().includes('ProbeWarning: Readiness probe warning: redirected'));
  t.equal(kubelet.pod('web')?.status?.containerStatuses?.[0]?.ready, true);
});

t.test('an h2c probe reaches a server that speaks only HTTP/2, and closes its connection', async (t) => {
  const server = createH2cServer(({ url, headers }, response) => {
    if (url === '/moved') response.writeHead(302, { location: '/' }).end();
    else if (url !== '/silent')
      response.writeHead(url === '/' && headers['x-a'] === 'b' ? 200 : 500).end('body');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const action = {
    port: listeningPort(server),
    httpHeaders: [
      { name: 'X-A', value: 'b' },
      { name: 'Host', value: 'web' },
    ],
  };
  const target = { container: { name: 'web' }, podIp: '127.0.0.1', userAgent: 'kube-probe/1.38' };
  const probe = (path: string, usesH2c = true, timeoutMs = 10_000) =>
    httpGetOnce({ path, ...action }, { usesH2c, ...target }, timeoutMs);
  t.match(await probe('/'), { ok: true });
  t.match(await probe('/moved'), { ok: true, warning: undefined });
  t.match(await probe('/other'), { ok: false, output: 'statuscode: 500' });
  t.match(await probe('/silent', true, 200), { ok: false, output: 'context deadline exceeded' });
  t.match(await probe('/', false), { ok: false });
  await new Promise((resolve) => server.close(resolve));
  t.match(await probe('/'), { ok: false, refused: true });
});
