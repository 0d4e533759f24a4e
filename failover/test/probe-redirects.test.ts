// Tests the probe's redirects and multiple entry points against mock servers.

import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import t, { type Test } from 'tap';
import { listen, startProbe } from './probe-process.js';

/** `/STATUS?to=LOCATION` responds with that status, and sets a cookie. The body describes the request. */
function startShop(t: Test): Promise<number> {
  const server = createServer(async (request, response) => {
    const { host, token, cookie } = request.headers;
    const { hostname, pathname, searchParams } = new URL(request.url ?? '', `http://${host}`);
    const headers = { location: searchParams.get('to') ?? pathname, 'set-cookie': 'id=1; Path=/' };
    const fields = [request.method, hostname, token, cookie, await text(request)];
    response.writeHead(Number(pathname.slice(1)), headers).end(`[${fields.filter(Boolean).join(' ')}]`);
  });
  return listen(t, server);
}

t.test('redirects within the application follow the rules of browsers', async (t) => {
  const port = await startShop(t);
  const shop = `http://shop.invalid:${port}`;
  const login = `http://login.invalid:${port}`;
  const common = {
    method: 'POST',
    body: 'order',
    headers: { Token: 'secret' },
    via: '127.0.0.1',
    viaHosts: ['shop.invalid', 'login.invalid'],
    followRedirects: ['LOGIN.invalid'],
  };
  const [first, ...also] = [
    { url: `${shop}/302?to=/200?key=secret`, response: '[GET shop.invalid secret id=1]' },
    { url: `${shop}/302?to=/200`, method: 'PUT', response: '[PUT shop.invalid secret id=1 order]' },
    { url: `${shop}/303?to=/200`, method: 'PUT', response: '[GET shop.invalid secret id=1]' },
    { url: `${shop}/307?to=${login}/200`, response: '[POST login.invalid order]' },
    {
      url: `${shop}/302?to=http://alias.invalid/200`,
      headers: { Host: 'alias.invalid' },
      response: '[GET alias.invalid id=1]',
    },
    { url: `${shop}/302?to=http://127.0.0.1:${port}/500`, response: '[POST shop.invalid secret order]' },
    { url: `${shop}/302?to=/500`, statuses: [302] },
    { url: `${shop}/302?to=/500`, followRedirects: undefined },
  ].map((entryPoint) => ({ ...common, ...entryPoint }));
  const probe = startProbe(t, { ...first, also });
  await probe.next('kubelab ');
  await probe.next('kubelab ');
  t.strictSame(probe.lines.filter((line) => line !== 'kubelab ok').sort(), [
    `redirect leaves the application: http://127.0.0.1:${port}`,
    `redirected to ${login}/200`,
    `redirected to ${shop}/200`,
  ]);
});

t.test('a redirect loop is a failure', async (t) => {
  const probe = startProbe(t, { url: `http://127.0.0.1:${await startShop(t)}/302`, followRedirects: [] });
  t.equal(await probe.next('kubelab '), 'fail too many redirects');
});

t.test(
  'a failure has the final status, and names the first failed entry point without secrets',
  async (t) => {
    const host = `127.0.0.1:${await startShop(t)}`;
    const also = [
      { url: `http://user:secret@${host}/302?to=/503`, followRedirects: [] },
      { url: `http://${host}/500` },
    ];
    const probe = startProbe(t, { url: `http://${host}/200`, also });
    t.equal(await probe.next('kubelab '), `fail status 503 at http://${host}/302`);
  },
);
