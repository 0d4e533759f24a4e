// Tests a probe that bypasses the application's Ingress, against mock backends.

import { createServer } from 'node:http';
import t from 'tap';
import { listen, startProbe } from './probe-process.js';

t.test('redirects to public HTTPS URLs reach the backends of their routes', async (t) => {
  const web = createServer(({ headers }, response) => {
    const location =
      headers['x-forwarded-proto'] === 'https'
        ? 'https://id.shop.invalid/auth/login?a=1'
        : `https://${headers.host}/`;
    response.writeHead(302, { location, 'set-cookie': 'id=1; Domain=shop.invalid' }).end();
  });
  const auth = createServer(({ headers, url }, response) =>
    response.end(`${headers.host}${url} ${headers.cookie}`),
  );
  const url = `http://127.0.0.1:${await listen(t, web)}`;
  const routes = [
    {
      host: '*.shop.invalid',
      path: '/auth',
      backend: `http://127.0.0.1:${await listen(t, auth)}`,
      backendPath: '/',
    },
    { host: 'shop.invalid', path: '/', backend: url, backendPath: '/' },
  ];
  const response = 'id.shop.invalid/login?a=1 id=1';
  const probe = startProbe(t, {
    url,
    headers: { Host: 'shop.invalid' },
    followRedirects: [],
    routes,
    response,
  });
  t.equal(await probe.next('kubelab '), 'ok');
});

t.test('allowClientErrors accepts a 404 only until the URL has served a page', async (t) => {
  let status = 404;
  const port = await listen(
    t,
    createServer((_, response) => response.writeHead(status).end()),
  );
  const probe = startProbe(t, { url: `http://127.0.0.1:${port}/api`, allowClientErrors: true });
  t.equal(await probe.next('kubelab '), 'ok');
  for (status of [503, 429, 200, 404])
    await t.resolves(probe.next(status === 200 ? 'kubelab ok' : `kubelab fail status ${status}`));
});
