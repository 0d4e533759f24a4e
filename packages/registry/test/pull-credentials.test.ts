// Tests pull from a mock registry. Its `intercept` hook sees each request first, and returns true if it has
// sent the response.

import { randomBytes } from 'node:crypto';
import t from 'tap';
import { digestOf, MockRegistry } from './mock-registry.js';
import { setUp } from './pull-support.js';

t.test('pulls authenticate with bearer tokens or basic auth', async (t) => {
  const { registry, pull, host, store } = await setUp(t);
  registry.addImage('private/app', 'latest', [randomBytes(10)]);
  const logins = ['wrong:old', 'me:se:cret'];
  const [, validLogin = ''] = logins;
  const decodeBasicAuth = (authorization = '') =>
    Buffer.from(authorization.replace('Basic ', ''), 'base64').toString();
  registry.intercept = ({ url = '', headers }, response) => {
    if (url.startsWith('/token')) {
      t.match(url, 'service=here&scope=repository%3Aprivate%2Fapp%3Apull');
      const isValidLogin = decodeBasicAuth(headers.authorization) === validLogin;
      response.writeHead(isValidLogin || headers.authorization === undefined ? 200 : 401);
      response.end(JSON.stringify({ access_token: isValidLogin ? 'good' : 'anonymous' }));
      return true;
    }
    if (headers.authorization === 'Bearer good') return false;
    response.writeHead(headers.authorization === undefined ? 401 : 403, {
      'www-authenticate': `Bearer realm="http://${host}/token",service="here",scope="repository:private/app:pull"`,
    });
    response.end(JSON.stringify({ errors: [{ code: 'DENIED', message: 'requested access is denied' }] }));
    return true;
  };
  await t.rejects(pull(`${host}/private/app`), {
    code: 'denied',
    message:
      /pull access denied, repository does not exist or may require authorization: requested access is denied/,
  });
  const [wrongCredentials, validCredentials] = [
    { username: 'wrong', password: 'old' },
    { username: 'me', password: 'se:cret' },
  ];
  await t.rejects(pull(`${host}/private/app`, { credentials: wrongCredentials }), {
    message: /^(?!.*old).*wrong user name/,
  });
  await pull(`${host}/private/app`, { credentials: validCredentials });
  await store.remove(`${host}/private/app:latest`);
  registry.intercept = ({ headers }, response) => {
    if (decodeBasicAuth(headers.authorization) === validLogin) return false;
    response.writeHead(401, { 'www-authenticate': 'Basic realm="x, y"' }).end();
    return true;
  };
  await t.rejects(pull(`${host}/private/app`), { code: 'denied' });
  await pull(`${host}/private/app`, { credentials: validCredentials });
});

t.test('a refused anonymous token is not reported as a wrong password', async (t) => {
  const { registry, pull, host } = await setUp(t);
  registry.intercept = ({ url = '' }, response) => {
    if (url.startsWith('/token'))
      response.writeHead(403).end('{"errors":[{"code":"DENIED","message":"requested access is denied"}]}');
    else response.writeHead(401, { 'www-authenticate': `Bearer realm="http://${host}/token"` }).end();
    return true;
  };
  await t.rejects(pull(`${host}/private/app`), {
    code: 'denied',
    message: /: pull access denied, repository does not exist or may require authorization: requested access/,
  });
});

t.test('the required scope of a token depends on the path of the mirror', async (t) => {
  const { registry, pull, writeHostsToml, host } = await setUp(t);
  registry.addImage('hub/library/nginx', 'latest', [randomBytes(10)]);
  writeHostsToml('docker.io', `server = "http://${host}/v2/hub"\noverride_path = true\n`);
  const scope = 'repository:hub/library/nginx:pull';
  registry.intercept = ({ url = '', headers }, response) => {
    if (url.startsWith('/token')) {
      const token = new URL(url, 'http://x').searchParams.getAll('scope').includes(scope) ? 'good' : 'other';
      response.end(JSON.stringify({ token }));
      return true;
    }
    if (headers.authorization === 'Bearer good') return false;
    response
      .writeHead(401, { 'www-authenticate': `Bearer realm="http://${host}/token",scope="${scope}"` })
      .end();
    return true;
  };
  t.match(await pull('nginx'), { name: 'docker.io/library/nginx:latest' });
});

t.test('after a redirect, no credentials are sent', async (t) => {
  const { registry, pull, host } = await setUp(t);
  const storageServer = await MockRegistry.start();
  t.teardown(() => storageServer.close());
  const layer = randomBytes(10);
  registry.addImage('app', 'latest', [layer]);
  storageServer.intercept = (_, response) => void response.end(layer) === undefined;
  registry.intercept = ({ url, headers }, response) => {
    if (headers.authorization === undefined)
      response.writeHead(401, { 'www-authenticate': 'Basic realm="x"' }).end();
    else if (url?.endsWith(digestOf(layer)))
      response.writeHead(307, { location: `http://${storageServer.host}/signed` }).end();
    else return false;
    return true;
  };
  await pull(`${host}/app`, { credentials: { username: 'a', password: 'b' } });
  t.strictSame(storageServer.requests, ['GET /signed']);
  t.equal(storageServer.headers[0]?.authorization, undefined);
});

t.test('a registry that is the target of a redirect gets its own token, and no password', async (t) => {
  const { registry: sourceRegistry, pull, host } = await setUp(t);
  const { registry: targetRegistry } = await setUp(t);
  targetRegistry.addImage('moved/app', 'latest', [randomBytes(10)]);
  sourceRegistry.intercept = ({ url = '', headers }, response) => {
    if (headers.authorization?.startsWith('Basic '))
      response.writeHead(307, {
        location: `http://${targetRegistry.host}${url.replace('/app/', '/moved/app/')}`,
      });
    else response.writeHead(401, { 'www-authenticate': 'Basic realm="x"' });
    response.end();
    return true;
  };
  targetRegistry.intercept = ({ url, headers }, response) => {
    if (headers.authorization === 'Bearer good') return false;
    if (url === '/token?scope=repository%3Amoved%2Fapp%3Apull') response.end('{"token":"good"}');
    else
      response
        .writeHead(401, { 'www-authenticate': `Bearer realm="http://${targetRegistry.host}/token"` })
        .end();
    return true;
  };
  await pull(`${host}/app`, { credentials: { username: 'a', password: 'b' } });
  t.strictSame(
    [...new Set(targetRegistry.headers.flatMap(({ authorization }) => authorization ?? []))],
    ['Bearer good'],
  );
  t.equal(targetRegistry.countRequests(/token/), 1);
});

t.test('when a token server redirects, the password is sent only to the same origin', async (t) => {
  const { registry, pull, host } = await setUp(t);
  const { registry: otherServer } = await setUp(t);
  registry.addImage('app', 'latest', [randomBytes(10)]);
  otherServer.intercept = (_, response) => void response.end('{"token":"good"}') === undefined;
  registry.intercept = ({ url = '', headers }, response) => {
    if (headers.authorization === 'Bearer good') return false;
    if (url.startsWith('/token')) response.writeHead(302, { location: '/moved' });
    else if (url === '/moved' && headers.authorization !== undefined)
      response.writeHead(302, { location: `http://${otherServer.host}/` });
    else response.writeHead(401, { 'www-authenticate': `Bearer realm="http://${host}/token"` });
    response.end();
    return true;
  };
  await pull(`${host}/app`, { credentials: { username: 'a', password: 'b' } });
  t.strictSame(
    otherServer.headers.map(({ authorization }) => authorization),
    [undefined],
  );
});
