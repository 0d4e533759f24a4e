import { createServer, type ServerResponse } from 'node:http';
import { type Handler, listen, send, serve } from '@kubelab/e2e/https-server';
import type { ApiResult, Scenario, Session } from '../../contract.js';
import { any, named } from '../api/custom.js';
import { script } from '../api/script.js';
import { certificateFor, newAuthority } from '../authority.js';

/** Responds to a review. The second argument is the correct response. */
type Reply = (out: ServerResponse, good: { readonly response: object }) => void;

const says =
  (fields: object): Reply =>
  (out, good) =>
    send(out, { ...good, response: { ...good.response, ...fields } });
const patches = (patch: unknown) => says({ patchType: 'JSONPatch', patch: btoa(JSON.stringify(patch)) });
const adds = (path: string, value: unknown) => patches([{ op: 'add', path, value }]);
const raw =
  (body: unknown, code?: number, type?: string): Reply =>
  (out) =>
    send(out, body, code, type);
const failure = { apiVersion: 'v1', kind: 'Status', status: 'Failure', message: 'own words', code: 409 };
const codes = [204, 207, 302, 400, 401, 403, 404, 405, 406, 409, 410, 415, 418, 422, 429, 500, 502, 503, 504];

const httpReplies: Readonly<Record<string, Reply>> = {
  ...Object.fromEntries(codes.map((code) => [`code-${code}`, raw('why\n', code, 'text/plain')])),
  'json-500': raw({ error: 'why' }, 500),
  'empty-500': raw('', 500, ''),
  'status-500': raw(failure, 500),
  'status-200': raw(failure),
  empty: raw(''),
  html: raw('<html>', 200, 'text/html'),
  words: raw('ok'),
  cut: raw('{"response":'),
  python: raw("{'response': True}"),
  twice: raw('{} {}'),
  array: raw([]),
  'null-body': raw('null'),
  nothing: raw({}),
  'as-text': (out, good) => send(out, good, 200, 'text/plain'),
  untyped: (out, good) => send(out, good, 200, ''),
  'no-kind': (out, { response }) => send(out, { response }),
  'no-version': (out, good) => send(out, { ...good, apiVersion: undefined }),
  'other-kind': (out, good) => send(out, { ...good, kind: 'Other' }),
  'text-response': (out, good) => send(out, { ...good, response: 'a' }),
  'no-uid': says({ uid: undefined }),
  hangup: (out) => out.destroy(),
  moved: (out) => out.writeHead(307, { location: '/good' }).end(),
  loop: (out) => out.writeHead(307, { location: '/loop' }).end(),
};

const admissionReplies: Readonly<Record<string, Reply>> = {
  ...httpReplies,
  beta: (out, good) => send(out, { ...good, apiVersion: 'admission.k8s.io/v1beta1' }),
  'text-allowed': says({ allowed: 'true' }),
  'text-warnings': says({ warnings: 'a' }),
  'number-warning': says({ warnings: [1] }),
  'odd-warnings': says({ warnings: ['a', 'a', '', 'b\nc', 'd "e"'] }),
  'text-status': says({ allowed: false, status: 'no' }),
  'text-code': says({ allowed: false, status: { code: '403' } }),
  nulls: says({ status: null, patch: null, patchType: null, warnings: null }),
  reason: says({ allowed: false, status: { reason: 'Too many replicas', code: 200 } }),
  details: says({ allowed: false, status: { status: 'No', message: 'a', details: { name: 'b', c: 1 } } }),
  'only-type': says({ patchType: 'JSONPatch' }),
  'only-patch': says({ patch: btoa('[]') }),
  'empty-type': says({ patch: btoa('[]'), patchType: '' }),
  'merge-type': says({ patch: btoa('[{}]'), patchType: 'Merge' }),
  'plain-patch': says({ patch: '[{}]', patchType: 'JSONPatch' }),
  'list-patch': says({ patch: [{}], patchType: 'JSONPatch' }),
  'no-json': says({ patch: btoa('no'), patchType: 'JSONPatch' }),
  'denied-patch': says({ allowed: false, patch: btoa('no'), patchType: 'JSONPatch' }),
  'object-patch': patches({}),
  'null-patch': patches(null),
  'number-patch': patches([1]),
  'empty-patch': patches([]),
  'no-parent': adds('/metadata/annotations/a', 'b'),
  'remove-absent': patches([{ op: 'remove', path: '/a' }]),
  'replace-absent': patches([{ op: 'replace', path: '/a/b', value: 1 }]),
  'failed-test': patches([{ op: 'test', path: '/kind', value: 1 }]),
  'no-op': patches([{ op: 'set', path: '/a' }]),
  mistyped: adds('/data', 1),
  unknown: adds('/a', 1),
  rename: adds('/metadata/name', 'other'),
  'other-namespace': adds('/metadata/namespace', 'default'),
  'own-uid': adds('/metadata/uid', 'a'),
};

const converts =
  (fields: object, metadata: object = {}): Reply =>
  (out, good) => {
    const { convertedObjects } = good.response as { convertedObjects: { metadata: object }[] };
    const changed = convertedObjects.map((object) => ({
      ...object,
      metadata: { ...object.metadata, ...metadata },
      ...fields,
    }));
    says({ convertedObjects: changed })(out, good);
  };

const conversionReplies: Readonly<Record<string, Reply>> = {
  ...httpReplies,
  failed: says({ result: { status: 'Failure', message: 'why' } }),
  'no-result': says({ result: undefined }),
  'text-result': says({ result: 'Success' }),
  'no-objects': says({ convertedObjects: [] }),
  'other-version': converts({ apiVersion: 'a.io/v1' }),
  'other-object': converts({ kind: 'Other' }),
  'no-metadata': converts({ metadata: undefined }),
  rename: converts({}, { name: 'other' }),
  'bad-label': converts({}, { labels: { a: 1 } }),
};

/** Chooses the reply by the object's name. */
const handler =
  (replies: Readonly<Record<string, Reply>>): Handler =>
  (body, out, { url }) => {
    const { apiVersion, kind, request } = JSON.parse(body);
    const { uid, name, objects, desiredAPIVersion } = request;
    const convertedObjects = objects?.map((object: object) => ({ ...object, apiVersion: desiredAPIVersion }));
    const response = objects
      ? { uid, result: { status: 'Success' }, convertedObjects }
      : { uid, allowed: true };
    const good = { apiVersion, kind, response };
    const reply = url === '/good' ? undefined : replies[name ?? objects[0].metadata.name];
    (reply ?? says({}))(out, good);
  };

const withoutPorts = (response: ApiResult): unknown =>
  JSON.parse(JSON.stringify(response).replace(/(127\.0\.0\.1|svc|localhost):\d+/g, '$1:PORT'));

async function startWebhook(replies: Readonly<Record<string, Reply>>) {
  const authority = await newAuthority('ca');
  const { port } = await serve(await certificateFor(authority, ['127.0.0.1']), handler(replies));
  return { url: `https://127.0.0.1:${port}`, caBundle: btoa(authority.certPem) };
}

/** Each webhook sees the Secrets whose label `hook` has its name. */
async function register(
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
    select: withoutPorts,
  });
}

const respondingWith = (type: string): Scenario => ({
  name: `broken-${type.toLowerCase()}-answers`,
  steps: Object.keys(admissionReplies).join(),
  async run(session) {
    const clientConfig = await startWebhook(admissionReplies);
    const hooks = {
      fail: { clientConfig },
      ignore: { clientConfig, failurePolicy: 'Ignore' },
      beta: { clientConfig, admissionReviewVersions: ['v2', 'v1beta1', 'v1'] },
    };
    await register(session, type, hooks);
    for (const hook of Object.keys(hooks))
      for (const name of Object.keys(admissionReplies)) await createSecret(session, hook, name);
    await session.delete(`${type.toLowerCase()}webhookconfigurations/${session.namespace}`);
  },
});

const conversions: Scenario = {
  name: 'broken-conversion-answers',
  steps: Object.keys(conversionReplies).join(),
  async run(session) {
    const { namespace } = session;
    const client = JSON.stringify(await startWebhook(conversionReplies));
    await script(
      session,
      `
      create {apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, ${named}, conversion: {strategy:
        Webhook, webhook: {conversionReviewVersions: [v1], clientConfig: ${client}}}, versions: [{name: v1, served: true,
        storage: true, ${any}}, {name: v1beta1, served: true, storage: false, ${any}}]}}
      condition customresourcedefinitions/things.$NS.io Established
      settle`,
    );
    for (const name of Object.keys(conversionReplies)) {
      await session.create({ apiVersion: `${namespace}.io/v1`, kind: 'Thing', metadata: { name } });
      const path = `/apis/${namespace}.io/v1beta1/namespaces/${namespace}/things/${name}`;
      await session.request({ label: name, path, select: withoutPorts });
    }
    await script(
      session,
      `
      DELETE /apis/apiextensions.k8s.io/v1/customresourcedefinitions/things.$NS.io quiet
      gone customresourcedefinitions/things.$NS.io`,
    );
  },
};

const connections: Scenario = {
  name: 'broken-webhook-connections',
  async run(session) {
    const { namespace } = session;
    const authority = await newAuthority('ca');
    const caBundle = btoa(authority.certPem);
    const start = async (hosts: string[], nowMs?: number) =>
      (await serve(await certificateFor(authority, hosts, nowMs), handler({ late: () => undefined }))).port;
    const at = (port: number, more = {}) => ({
      clientConfig: { url: `https://127.0.0.1:${port}/a`, caBundle, ...more },
    });
    const behind = (name: string, port: number) => ({
      clientConfig: { service: { namespace, name, port }, caBundle },
    });
    const good = await start(['127.0.0.1', `alias.${namespace}.svc`]);
    const closed = createServer();
    const hooks = {
      'no-bundle': at(good, { caBundle: undefined }),
      'empty-bundle': at(good, { caBundle: '' }),
      'no-pem': at(good, { caBundle: 'Cg==' }),
      'other-ca': at(good, { caBundle: btoa((await newAuthority('other')).certPem) }),
      'renewed-ca': at(good, { caBundle: btoa((await newAuthority('ca')).certPem) }),
      expired: at(await start(['127.0.0.1'], Date.UTC(2020, 0))),
      early: at(await start(['127.0.0.1'], Date.UTC(2049, 0))),
      'other-ip': at(await start(['127.0.0.2', '127.0.0.3'])),
      'no-ip': at(await start(['a'])),
      'no-ip-and-ca': at(await start(['a']), { caBundle: undefined }),
      alias: behind('alias', good),
      'other-name': behind('alias', await start(['a', 'b'])),
      'no-name': behind('alias', await start([])),
      headless: behind('headless', 443),
      'other-port': behind('web', 443),
      http: at(await listen(createServer())),
      late: { ...at(good), timeoutSeconds: 1 },
      refused: at(await listen(closed)),
    };
    await script(
      session,
      `
      POST v1/services quiet {metadata: {name: alias}, spec: {type: ExternalName, externalName: 127.0.0.1}}
      POST v1/services quiet {metadata: {name: headless}, spec: {clusterIP: None}}
      POST v1/services quiet {metadata: {name: web}, spec: {ports: [{port: 80}]}}`,
    );
    await register(session, 'Validating', hooks);
    closed.close();
    for (const hook of Object.keys(hooks)) await createSecret(session, hook, hook);
    await session.delete(`validatingwebhookconfigurations/${namespace}`);
  },
};

export const brokenWebhookScenarios: readonly Scenario[] = [
  respondingWith('Mutating'),
  respondingWith('Validating'),
  conversions,
  connections,
];
