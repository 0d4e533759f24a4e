// Admission and conversion webhooks that send malformed responses or cannot be reached. Each scenario runs on
// Kubernetes and on kubelab, and the results are compared.

import { createServer, type ServerResponse } from 'node:http';
import { type Handler, listen, sendResponse, serveHttps } from '@kubelab/e2e/https-server';
import type { ApiResult, Scenario, Session } from '../../contract.js';
import { anySchema, crdPrefix } from '../api/custom.js';
import { runScript } from '../api/script.js';
import { createCa, issueServingCert } from '../authority.js';

/**
 * Sends the webhook's HTTP response. The second argument is a valid response body, which the reply can
 * corrupt.
 */
type Reply = (httpResponse: ServerResponse, validBody: { readonly response: object }) => void;

const replyWith =
  (fields: object): Reply =>
  (httpResponse, validBody) =>
    sendResponse(httpResponse, { ...validBody, response: { ...validBody.response, ...fields } });
const replyWithPatch = (patch: unknown) =>
  replyWith({ patchType: 'JSONPatch', patch: btoa(JSON.stringify(patch)) });
const replyAdding = (path: string, value: unknown) => replyWithPatch([{ op: 'add', path, value }]);
const rawReply =
  (body: unknown, code?: number, type?: string): Reply =>
  (httpResponse) =>
    sendResponse(httpResponse, body, code, type);
const failureStatus = {
  apiVersion: 'v1',
  kind: 'Status',
  status: 'Failure',
  message: 'own words',
  code: 409,
};
const statusCodes = [
  204, 207, 302, 400, 401, 403, 404, 405, 406, 409, 410, 415, 418, 422, 429, 500, 502, 503, 504,
];

const httpReplies: Readonly<Record<string, Reply>> = {
  ...Object.fromEntries(statusCodes.map((code) => [`code-${code}`, rawReply('why\n', code, 'text/plain')])),
  'json-500': rawReply({ error: 'why' }, 500),
  'empty-500': rawReply('', 500, ''),
  'status-500': rawReply(failureStatus, 500),
  'status-200': rawReply(failureStatus),
  empty: rawReply(''),
  html: rawReply('<html>', 200, 'text/html'),
  words: rawReply('ok'),
  cut: rawReply('{"response":'),
  python: rawReply("{'response': True}"),
  twice: rawReply('{} {}'),
  array: rawReply([]),
  'null-body': rawReply('null'),
  nothing: rawReply({}),
  'as-text': (httpResponse, validBody) => sendResponse(httpResponse, validBody, 200, 'text/plain'),
  untyped: (httpResponse, validBody) => sendResponse(httpResponse, validBody, 200, ''),
  'no-kind': (httpResponse, { response }) => sendResponse(httpResponse, { response }),
  'no-version': (httpResponse, validBody) =>
    sendResponse(httpResponse, { ...validBody, apiVersion: undefined }),
  'other-kind': (httpResponse, validBody) => sendResponse(httpResponse, { ...validBody, kind: 'Other' }),
  'text-response': (httpResponse, validBody) => sendResponse(httpResponse, { ...validBody, response: 'a' }),
  'no-uid': replyWith({ uid: undefined }),
  hangup: (httpResponse) => httpResponse.destroy(),
  moved: (httpResponse) => httpResponse.writeHead(307, { location: '/good' }).end(),
  loop: (httpResponse) => httpResponse.writeHead(307, { location: '/loop' }).end(),
};

const admissionReplies: Readonly<Record<string, Reply>> = {
  ...httpReplies,
  beta: (httpResponse, validBody) =>
    sendResponse(httpResponse, { ...validBody, apiVersion: 'admission.k8s.io/v1beta1' }),
  'text-allowed': replyWith({ allowed: 'true' }),
  'text-warnings': replyWith({ warnings: 'a' }),
  'number-warning': replyWith({ warnings: [1] }),
  'odd-warnings': replyWith({ warnings: ['a', 'a', '', 'b\nc', 'd "e"'] }),
  'text-status': replyWith({ allowed: false, status: 'no' }),
  'text-code': replyWith({ allowed: false, status: { code: '403' } }),
  nulls: replyWith({ status: null, patch: null, patchType: null, warnings: null }),
  reason: replyWith({ allowed: false, status: { reason: 'Too many replicas', code: 200 } }),
  details: replyWith({
    allowed: false,
    status: { status: 'No', message: 'a', details: { name: 'b', c: 1 } },
  }),
  'only-type': replyWith({ patchType: 'JSONPatch' }),
  'only-patch': replyWith({ patch: btoa('[]') }),
  'empty-type': replyWith({ patch: btoa('[]'), patchType: '' }),
  'merge-type': replyWith({ patch: btoa('[{}]'), patchType: 'Merge' }),
  'plain-patch': replyWith({ patch: '[{}]', patchType: 'JSONPatch' }),
  'list-patch': replyWith({ patch: [{}], patchType: 'JSONPatch' }),
  'no-json': replyWith({ patch: btoa('no'), patchType: 'JSONPatch' }),
  'denied-patch': replyWith({ allowed: false, patch: btoa('no'), patchType: 'JSONPatch' }),
  'object-patch': replyWithPatch({}),
  'null-patch': replyWithPatch(null),
  'number-patch': replyWithPatch([1]),
  'empty-patch': replyWithPatch([]),
  'no-parent': replyAdding('/metadata/annotations/a', 'b'),
  'remove-absent': replyWithPatch([{ op: 'remove', path: '/a' }]),
  'replace-absent': replyWithPatch([{ op: 'replace', path: '/a/b', value: 1 }]),
  'failed-test': replyWithPatch([{ op: 'test', path: '/kind', value: 1 }]),
  'no-op': replyWithPatch([{ op: 'set', path: '/a' }]),
  mistyped: replyAdding('/data', 1),
  unknown: replyAdding('/a', 1),
  rename: replyAdding('/metadata/name', 'other'),
  'other-namespace': replyAdding('/metadata/namespace', 'default'),
  'own-uid': replyAdding('/metadata/uid', 'a'),
};

const replyConverting =
  (fields: object, metadata: object = {}): Reply =>
  (httpResponse, validBody) => {
    const { convertedObjects } = validBody.response as { convertedObjects: { metadata: object }[] };
    const changedObjects = convertedObjects.map((object) => ({
      ...object,
      metadata: { ...object.metadata, ...metadata },
      ...fields,
    }));
    replyWith({ convertedObjects: changedObjects })(httpResponse, validBody);
  };

const conversionReplies: Readonly<Record<string, Reply>> = {
  ...httpReplies,
  failed: replyWith({ result: { status: 'Failure', message: 'why' } }),
  'no-result': replyWith({ result: undefined }),
  'text-result': replyWith({ result: 'Success' }),
  'no-objects': replyWith({ convertedObjects: [] }),
  'other-version': replyConverting({ apiVersion: 'a.io/v1' }),
  'other-object': replyConverting({ kind: 'Other' }),
  'no-metadata': replyConverting({ metadata: undefined }),
  rename: replyConverting({}, { name: 'other' }),
  'bad-label': replyConverting({}, { labels: { a: 1 } }),
};

/** Chooses the reply by the object's name. */
const createHandler =
  (replies: Readonly<Record<string, Reply>>): Handler =>
  (body, httpResponse, { url }) => {
    const { apiVersion, kind, request } = JSON.parse(body);
    const { uid, name, objects, desiredAPIVersion } = request;
    const convertedObjects = objects?.map((object: object) => ({ ...object, apiVersion: desiredAPIVersion }));
    const response = objects
      ? { uid, result: { status: 'Success' }, convertedObjects }
      : { uid, allowed: true };
    const validBody = { apiVersion, kind, response };
    const reply = url === '/good' ? undefined : replies[name ?? objects[0].metadata.name];
    (reply ?? replyWith({}))(httpResponse, validBody);
  };

const maskPorts = (response: ApiResult): unknown =>
  JSON.parse(JSON.stringify(response).replace(/(127\.0\.0\.1|svc|localhost):\d+/g, '$1:PORT'));

async function startWebhook(replies: Readonly<Record<string, Reply>>) {
  const authority = await createCa('ca');
  const { port } = await serveHttps(await issueServingCert(authority, ['127.0.0.1']), createHandler(replies));
  return { url: `https://127.0.0.1:${port}`, caBundle: btoa(authority.certPem) };
}

/** Registers webhooks. Each webhook matches only the Secrets that are labelled `hook=<webhook name>`. */
async function registerWebhooks(
  session: Session,
  type: string,
  hooks: Readonly<Record<string, object>>,
): Promise<void> {
  await session.create({
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: `${type}WebhookConfiguration`,
    metadata: { name: session.namespace },
    webhooks: Object.entries(hooks).map(([hook, fields]) => ({
      name: `${hook}.example.com`,
      sideEffects: 'None',
      admissionReviewVersions: ['v1'],
      timeoutSeconds: 30,
      namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': session.namespace } },
      objectSelector: { matchLabels: { hook } },
      rules: [{ apiGroups: [''], apiVersions: ['v1'], resources: ['secrets'], operations: ['CREATE'] }],
      ...fields,
    })),
  });
  await session.settle();
  await session.settle();
}

function createSecret(session: Session, hook: string, name: string): Promise<ApiResult> {
  return session.request({
    label: `${hook} ${name}`,
    method: 'POST',
    path: `/api/v1/namespaces/${session.namespace}/secrets?dryRun=All`,
    body: { metadata: { name, labels: { hook } } },
    select: maskPorts,
  });
}

const makeAdmissionScenario = (type: string): Scenario => ({
  name: `broken-${type.toLowerCase()}-answers`,
  steps: Object.keys(admissionReplies).join(),
  async run(session) {
    const clientConfig = await startWebhook(admissionReplies);
    const hooks = {
      fail: { clientConfig },
      ignore: { clientConfig, failurePolicy: 'Ignore' },
      beta: { clientConfig, admissionReviewVersions: ['v2', 'v1beta1', 'v1'] },
    };
    await registerWebhooks(session, type, hooks);
    for (const hook of Object.keys(hooks))
      for (const name of Object.keys(admissionReplies)) await createSecret(session, hook, name);
    await session.delete(`${type.toLowerCase()}webhookconfigurations/${session.namespace}`);
  },
});

const conversionScenario: Scenario = {
  name: 'broken-conversion-answers',
  steps: Object.keys(conversionReplies).join(),
  async run(session) {
    const { namespace } = session;
    const clientConfigJson = JSON.stringify(await startWebhook(conversionReplies));
    await runScript(
      session,
      `
      create {apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, ${crdPrefix}, conversion: {strategy:
        Webhook, webhook: {conversionReviewVersions: [v1], clientConfig: ${clientConfigJson}}}, versions: [{name: v1, served: true,
        storage: true, ${anySchema}}, {name: v1beta1, served: true, storage: false, ${anySchema}}]}}
      condition customresourcedefinitions/things.$NS.io Established
      settle`,
    );
    for (const name of Object.keys(conversionReplies)) {
      await session.create({ apiVersion: `${namespace}.io/v1`, kind: 'Thing', metadata: { name } });
      const path = `/apis/${namespace}.io/v1beta1/namespaces/${namespace}/things/${name}`;
      await session.request({ label: name, path, select: maskPorts });
    }
    await runScript(
      session,
      `
      DELETE /apis/apiextensions.k8s.io/v1/customresourcedefinitions/things.$NS.io quiet
      gone customresourcedefinitions/things.$NS.io`,
    );
  },
};

const connectionScenario: Scenario = {
  name: 'broken-webhook-connections',
  async run(session) {
    const { namespace } = session;
    const authority = await createCa('ca');
    const caBundle = btoa(authority.certPem);
    const startServer = async (hosts: string[], nowMs?: number) =>
      (
        await serveHttps(
          await issueServingCert(authority, hosts, nowMs),
          createHandler({ late: () => undefined }),
        )
      ).port;
    const hookViaUrl = (port: number, overrides = {}) => ({
      clientConfig: { url: `https://127.0.0.1:${port}/a`, caBundle, ...overrides },
    });
    const hookViaService = (name: string, port: number) => ({
      clientConfig: { service: { namespace, name, port }, caBundle },
    });
    const validPort = await startServer(['127.0.0.1', `alias.${namespace}.svc`]);
    const closedServer = createServer();
    const hooks = {
      'no-bundle': hookViaUrl(validPort, { caBundle: undefined }),
      'empty-bundle': hookViaUrl(validPort, { caBundle: '' }),
      'no-pem': hookViaUrl(validPort, { caBundle: 'Cg==' }),
      'other-ca': hookViaUrl(validPort, { caBundle: btoa((await createCa('other')).certPem) }),
      'renewed-ca': hookViaUrl(validPort, { caBundle: btoa((await createCa('ca')).certPem) }),
      expired: hookViaUrl(await startServer(['127.0.0.1'], Date.UTC(2020, 0))),
      early: hookViaUrl(await startServer(['127.0.0.1'], Date.UTC(2049, 0))),
      'other-ip': hookViaUrl(await startServer(['127.0.0.2', '127.0.0.3'])),
      'no-ip': hookViaUrl(await startServer(['a'])),
      'no-ip-and-ca': hookViaUrl(await startServer(['a']), { caBundle: undefined }),
      alias: hookViaService('alias', validPort),
      'other-name': hookViaService('alias', await startServer(['a', 'b'])),
      'no-name': hookViaService('alias', await startServer([])),
      headless: hookViaService('headless', 443),
      'other-port': hookViaService('web', 443),
      http: hookViaUrl(await listen(createServer())),
      late: { ...hookViaUrl(validPort), timeoutSeconds: 1 },
      refused: hookViaUrl(await listen(closedServer)),
    };
    await runScript(
      session,
      `
      POST v1/services quiet {metadata: {name: alias}, spec: {type: ExternalName, externalName: 127.0.0.1}}
      POST v1/services quiet {metadata: {name: headless}, spec: {clusterIP: None}}
      POST v1/services quiet {metadata: {name: web}, spec: {ports: [{port: 80}]}}`,
    );
    await registerWebhooks(session, 'Validating', hooks);
    closedServer.close();
    for (const hook of Object.keys(hooks)) await createSecret(session, hook, hook);
    await session.delete(`validatingwebhookconfigurations/${namespace}`);
  },
};

export const brokenWebhookScenarios: readonly Scenario[] = [
  makeAdmissionScenario('Mutating'),
  makeAdmissionScenario('Validating'),
  conversionScenario,
  connectionScenario,
];
