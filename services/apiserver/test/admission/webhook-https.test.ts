import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { ensurePki } from '@kubelab/pki';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { WebhookConnections } from '../../src/webhook/webhook-caller.adapter.js';
import { eventually, startReadyServer } from '../harness.js';

/** Calls a real HTTPS server, whose certificate is signed by a CA that the test creates. */
t.test('a webhook is called over HTTPS, and must have a valid certificate', async (t) => {
  const world = createRealWorld({ host: 'webhook-test' });
  const pkiDirectory = mkdtempSync(join(tmpdir(), 'kubelab-webhook-'));
  const otherCaDirectory = mkdtempSync(join(tmpdir(), 'kubelab-webhook-'));
  t.teardown(() => {
    for (const folder of [pkiDirectory, otherCaDirectory]) rmSync(folder, { recursive: true, force: true });
  });
  const subject = { name: 'hook', hosts: ['hook.default.svc'], commonName: 'hook', organizations: [] };
  // Each call creates a separate CA (ca.crt) and a serving certificate (hook.crt and hook.key).
  await ensurePki(world, pkiDirectory, [subject]);
  await ensurePki(world, otherCaDirectory, [subject]);
  const readPem = (folder: string, file: string) => readFileSync(join(folder, file), 'utf8');
  const receivedRequests: {
    readonly path: string | undefined;
    readonly host: string | undefined;
    readonly body: string;
  }[] = [];
  const server = createServer(
    { key: readPem(pkiDirectory, 'hook.key'), cert: readPem(pkiDirectory, 'hook.crt') },
    (request, response) => {
      let body = '';
      request.on('data', (chunk) => {
        body += chunk;
      });
      request.on('end', () => {
        receivedRequests.push({ path: request.url, host: request.headers.host, body });
        if (request.url === '/slow') return;
        response.writeHead(request.url === '/moved' ? 302 : 200, { location: '/' });
        response.end('{"a":1}');
      });
    },
  );
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.teardown(() => {
    server.closeAllConnections();
    server.close();
  });
  const address = server.address();
  const port = typeof address === 'object' && address !== null ? address.port : 0;
  const caPem = readPem(pkiDirectory, 'ca.crt');
  const makeTarget = (path: string, overrides: object = {}) => ({
    url: `https://hook.default.svc:443${path}`,
    connectTo: { host: '127.0.0.1', port },
    caPem,
    timeoutMs: 5_000,
    ...overrides,
  });
  const connections = new WebhookConnections(createRealWorld({ host: 'apiserver' }).timers);
  t.teardown(() => connections.close());
  const callWebhook = connections.call;
  let connectionCount = 0;
  server.on('connection', () => (connectionCount += 1));
  t.match(await callWebhook(makeTarget('/check?timeout=5s'), '{"b":2}'), { code: 200, text: '{"a":1}' });
  t.strictSame(receivedRequests, [{ path: '/check?timeout=5s', host: 'hook.default.svc', body: '{"b":2}' }]);
  for (const path of ['/a', '/b']) await callWebhook(makeTarget(path), '{}');
  t.equal(connectionCount, 1, 'the connection is reused');
  await callWebhook(makeTarget('/', { endpointsVersion: '2' }), '{}');
  t.equal(connectionCount, 2, 'a new connection is opened after the endpoints have changed');
  server.closeAllConnections();
  t.match(
    await callWebhook(makeTarget('/'), '{}'),
    { code: 200 },
    'a connection that was just closed is replaced',
  );
  await callWebhook(makeTarget('//check', { caPem: readPem(pkiDirectory, 'hook.crt') }), '{}');
  t.equal(
    receivedRequests.at(-1)?.path,
    '/check',
    'a double slash is collapsed, and the server certificate works as the CA (envtest needs both)',
  );
  const unknownAuthorityError = {
    message: /^tls: failed to verify certificate: x509: certificate signed by unknown authority/,
  };
  await t.rejects(
    callWebhook(makeTarget('/', { caPem: readPem(otherCaDirectory, 'hook.crt') }), '{}'),
    unknownAuthorityError,
    'the certificate of another server is not accepted as the CA',
  );
  t.equal((await callWebhook(makeTarget('/moved'), '{}')).code, 302, 'redirects are not followed');
  await t.rejects(
    callWebhook(makeTarget('/', { caPem: readPem(otherCaDirectory, 'ca.crt') }), '{}'),
    unknownAuthorityError,
    'verification fails with an unrelated CA',
  );
  await t.rejects(
    callWebhook(makeTarget('/', { caPem: undefined }), '{}'),
    unknownAuthorityError,
    'verification fails with the system CAs',
  );
  await t.rejects(
    callWebhook(makeTarget('/', { url: 'https://else.default.svc:443/' }), '{}'),
    { message: 'x509: certificate is valid for hook.default.svc, not else.default.svc' },
    'the certificate is for another host name',
  );
  await t.rejects(callWebhook(makeTarget('/slow', { timeoutMs: 200 }), '{}'), {
    message: 'context deadline exceeded',
  });
  server.closeAllConnections();
  await new Promise((resolve) => server.close(resolve));
  await t.rejects(callWebhook(makeTarget('/'), '{}'), {
    message: `dial tcp 127.0.0.1:${port}: connect: connection refused`,
  });
});

t.test('the apiserver calls webhooks that run in a separate process', async (t) => {
  const world = createRealWorld({ host: 'webhook-test' });
  const pkiDirectory = mkdtempSync(join(tmpdir(), 'kubelab-webhook-'));
  t.teardown(() => rmSync(pkiDirectory, { recursive: true, force: true }));
  const hosts = ['127.0.0.1', 'localhost'];
  await ensurePki(world, pkiDirectory, [{ name: 'hook', hosts, commonName: 'hook', organizations: [] }]);
  const pkiPath = (name: string) => join(pkiDirectory, name);
  // This script prints its port. Its /label path adds an annotation, and its /check path rejects objects with
  // the label `refuse`, with status 418.
  const webhookScript = fileURLToPath(new URL('webhook-main.js', import.meta.url));
  const child = spawn(process.execPath, [webhookScript, pkiPath('hook.key'), pkiPath('hook.crt')], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  t.teardown(() => void child.kill('SIGKILL'));
  const port = await new Promise<number>((resolve) => {
    child.stdout.once('data', (line: Buffer) => resolve(Number(line.toString())));
  });
  const server = await startReadyServer();
  t.teardown(() => server.stop());
  const { call } = server;
  const caBundle = readFileSync(pkiPath('ca.crt')).toString('base64');
  const registerWebhook = async (kind: string, path: string) => {
    const rules = [
      { apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['configmaps'] },
    ];
    const hook = { name: `${path}.example.com`, rules, admissionReviewVersions: ['v1'], sideEffects: 'None' };
    const clientConfig = { url: `https://localhost:${port}/${path}`, caBundle };
    const body = { metadata: { name: path }, webhooks: [{ ...hook, clientConfig }] };
    const created = await call('POST', `/apis/admissionregistration.k8s.io/v1/${kind}`, { body });
    t.equal(created.code, 201, String(created.at('message')));
  };
  await registerWebhook('mutatingwebhookconfigurations', 'label');
  await registerWebhook('validatingwebhookconfigurations', 'check');
  const configMapsPath = '/api/v1/namespaces/default/configmaps';
  const createConfigMap = (name: string, labels: object) =>
    call('POST', configMapsPath, { body: { metadata: { name, labels } }, query: { dryRun: 'All' } });
  await eventually('the webhook refuses the object', async () => {
    const response = await createConfigMap('bad', { refuse: 'me' });
    if (response.code === 201) return false;
    t.equal(response.code, 418);
    t.equal(
      response.at('message'),
      'admission webhook "check.example.com" denied the request: it asked for it',
    );
    return true;
  });
  const acceptedResponse = await createConfigMap('good', {});
  t.equal(acceptedResponse.code, 201, String(acceptedResponse.at('message')));
  t.strictSame(acceptedResponse.at('metadata.annotations'), { 'hooks.example.com/seen': 'yes' });
  child.kill('SIGKILL');
  await eventually('requests fail because the webhook is down', async () => {
    const response = await createConfigMap('good', {});
    return (
      response.code === 500 &&
      /failed calling webhook "label.example.com"/.test(String(response.at('message')))
    );
  });
});
