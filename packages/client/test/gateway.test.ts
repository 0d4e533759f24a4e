// Tests the kubeconfig HTTPS client against the gateway that serves the API to external programs, such as the
// real kube-scheduler.
import { statusErrors } from '@kubelab/api';
import { waitForAbort } from '@kubelab/world';
import t, { type Test } from 'tap';
import { connectCluster } from '../src/connect.js';
import { serveGateway } from '../src/program/gateway.adapter.js';
import { tls } from './loopback-tls.js';
import {
  jsonLine,
  jsonResponse,
  readAll,
  ScriptedTransport,
  simulatedHost,
  streamOf,
  textOf,
} from './support.js';

const listPodsRequest = { method: 'GET', path: '/api/v1/pods' } as const;
const trustedCa = { 'certificate-authority-data': btoa(tls.caPem) };

/**
 * Starts a gateway in front of a fake API, and connects to it through a kubeconfig. "own" is the bearer token
 * that the gateway has issued to the program.
 */
async function connectToGateway(
  t: Test,
  user: object = { token: 'own' },
  clusterTlsFields: object = trustedCa,
) {
  const host = simulatedHost();
  const api = new ScriptedTransport();
  const gateway = await serveGateway({ transport: api, tls, log: host.log, token: 'own' });
  t.teardown(gateway.close);
  const config = {
    'current-context': 'a',
    contexts: [{ name: 'a', context: { cluster: 'a', user: 'a' } }],
    clusters: [{ name: 'a', cluster: { server: gateway.url, ...clusterTlsFields } }],
    users: [{ name: 'a', user }],
  };
  await host.world.disk.writeFileAtomic('/config', JSON.stringify(config));
  await host.world.disk.writeFileAtomic('/token', 'first\n');
  const { transport } = await connectCluster(host, { addresses: [], tls, kubeconfig: '/config' });
  return { api, gateway, transport, ...host };
}

t.test('a request arrives with its query, body, trace and headers, but without cookies', async (t) => {
  const { api, transport, logMessages } = await connectToGateway(t);
  api.onRequest = () => jsonResponse('made', 201);
  const headers = {
    'impersonate-group': ['a', 'b'],
    accept: 'text/plain',
    'content-type': 'a/b',
    'user-agent': 'me',
  };
  const request = { method: 'POST', path: '/api', body: jsonLine('x'), trace: 'trace' } as const;
  const { code, body } = await transport.request({
    ...request,
    query: { watch: '1', b: undefined },
    headers: { cookie: 'x', ...headers },
  });
  t.strictSame([code, body, logMessages], [201, jsonLine('made'), []]);
  t.hasStrict(api.requests[0], request);
  t.strictSame([api.requests[0]?.query, api.requests[0]?.headers], [{ watch: '1' }, headers]);
});

t.test('the gateway forwards unknown tokens, and rejects requests without a token', async (t) => {
  // One token has the same length as the gateway's token, and the other does not.
  for (const token of ['owl', 'longer']) {
    const { api, transport } = await connectToGateway(t, { token });
    await transport.request(listPodsRequest);
    t.equal(api.requests[0]?.headers?.authorization, `Bearer ${token}`);
  }
  const { api, transport, logMessages, advanceTime } = await connectToGateway(t, {});
  for (const pauseMs of [20_000, 20_000, 20_000]) {
    await advanceTime(pauseMs);
    t.equal((await transport.request(listPodsRequest)).code, 401);
  }
  t.strictSame([api.requests, logMessages.length], [[], 2], 'the client warns every 30 s');
  await t.rejects(connectToGateway(t, { token: 'two words' }), /credentials cannot be used/);
});

t.test('a token file is read again after a minute, and invalid content is ignored', async (t) => {
  const { api, transport, world, advanceTime, logMessages } = await connectToGateway(t, {
    token: 'own',
    tokenFile: 'token',
  });
  for (const [fileContent, pauseMs, token] of [
    ['second', 59_000, 'first'],
    ['second', 2_000, 'second'],
    ['third', 1_000, 'second'],
    ['', 60_000, 'second'],
  ] as const) {
    await world.disk.writeFileAtomic('/token', fileContent);
    await advanceTime(pauseMs);
    await transport.request(listPodsRequest);
    t.equal(api.requests.pop()?.headers?.authorization, `Bearer ${token}`);
  }
  t.match(logMessages, [/could not be reloaded/]);
});

t.test('a 403 is logged only if the request was for a Lease', async (t) => {
  const { api, transport, logMessages } = await connectToGateway(t);
  const leasePath = '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/lock';
  for (const [path, code, warningCount] of [
    [listPodsRequest.path, 403, 0],
    [leasePath, 200, 0],
    [leasePath, 403, 1],
  ] as const) {
    api.onRequest = () => jsonResponse({}, code);
    await transport.request({ ...listPodsRequest, path });
    t.equal(logMessages.length, warningCount);
  }
});

t.test('watches and followed logs are streamed, and end when the upstream stream fails', async (t) => {
  const { api, transport } = await connectToGateway(t);
  api.onStream = () => streamOf([jsonLine(1), jsonLine(2)]);
  const readStream = async (request: object) =>
    (await readAll(transport.stream({ ...listPodsRequest, ...request }))).join('');
  for (const request of [
    { query: { watch: 'true' } },
    { query: { follow: '1' } },
    { path: '/api/v1/watch/pods' },
  ])
    t.equal(await readStream(request), '1\n2\n');
  t.equal(await readStream({ query: { watch: 'false' } }), '{}\n');
  api.onStream = () => streamOf([jsonLine(1), statusErrors.serviceUnavailable('gone')], 410);
  const { code, body } = await transport.request({ ...listPodsRequest, query: { watch: '1' } });
  t.strictSame([code, textOf(body)], [410, '1\n']);
});

t.test('request bodies are limited to 4 MiB', async (t) => {
  const { api, transport } = await connectToGateway(t);
  const postBytes = async (size: number) =>
    (await transport.request({ ...listPodsRequest, method: 'POST', body: new Uint8Array(size) })).code;
  t.strictSame([await postBytes(2 ** 22), await postBytes(2 ** 22 + 1)], [200, 413]);
  t.strictSame(
    api.requests.map(({ body }) => body?.length),
    [2 ** 22],
  );
});

t.test('a request aborted after sending fails with 504, and an untrusted server causes 503', async (t) => {
  const { api, transport, logMessages } = await connectToGateway(t);
  const abortController = new AbortController();
  const forwardedRequestAborted = new Promise<void>((resolve) => {
    api.onRequest = async ({ signal }) => {
      abortController.abort();
      if (signal !== undefined) await waitForAbort(signal).then(resolve);
      return jsonResponse({});
    };
  });
  await t.rejects(transport.request({ signal: abortController.signal, ...listPodsRequest }), { code: 504 });
  await t.resolves(forwardedRequestAborted, 'the gateway also cancels the forwarded request');
  await t.rejects(transport.request({ signal: abortController.signal, ...listPodsRequest }), /aborted/);
  t.strictSame([logMessages, api.requests.length], [[], 1]);
  const untrustedConnection = await connectToGateway(t, { token: 'own' }, {});
  await t.rejects(untrustedConnection.transport.request(listPodsRequest), { code: 503 });
  t.match(untrustedConnection.logMessages, [/cannot be reached/]);
});

t.test('a repeated query parameter keeps all values, and the first decides on streaming', async (t) => {
  const { api, transport } = await connectToGateway(t);
  const query = { path: ['a', 'b'], watch: ['false', 'true'] };
  await transport.request({ ...listPodsRequest, query });
  t.strictSame(api.requests[0]?.query, query);
});
