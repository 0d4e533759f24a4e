import t from 'tap';
import type { WebhookCaller, WebhookTarget } from '../../src/webhook/webhook-caller.js';
import { type ApiResult, eventually, startReadyServer, type TestServer } from '../harness.js';

/**
 * Fixtures for admission webhook tests. `FakeWebhooks` replaces the apiserver's HTTPS client: it records each
 * call and returns the response that the test has set.
 */
export const codeAndMessage = (response: ApiResult) => `${response.code} ${response.at('message')}`;
const admissionApiPath = '/apis/admissionregistration.k8s.io/v1';
export const validatingConfigsPath = `${admissionApiPath}/validatingwebhookconfigurations`;
export const mutatingConfigsPath = `${admissionApiPath}/mutatingwebhookconfigurations`;
export const configMapsPath = '/api/v1/namespaces/default/configmaps';

interface RecordedCall {
  readonly target: WebhookTarget;
  readonly request: Record<string, unknown>;
}
type AdmissionReply = { allowed: boolean } & Record<string, unknown>;

export class FakeWebhooks {
  readonly calls: RecordedCall[] = [];
  /**
   * Handlers by the path of the webhook's URL. A returned Error makes the call fail, and a string is sent as
   * the raw body. A path without a handler allows the request.
   */
  readonly handlers = new Map<
    string,
    (request: Record<string, unknown>) => AdmissionReply | Error | string
  >();

  readonly call: WebhookCaller = async (target, body) => {
    const request = JSON.parse(body).request as Record<string, unknown>;
    this.calls.push({ target, request });
    const { pathname } = new URL(target.url);
    const reply = this.handlers.get(pathname)?.(request) ?? { allowed: true };
    if (reply instanceof Error) throw reply;
    if (typeof reply === 'string') return { code: 200, text: reply };
    const response = { uid: request.uid, ...reply };
    const apiVersion = 'admission.k8s.io/v1';
    return { code: 200, text: JSON.stringify({ apiVersion, kind: 'AdmissionReview', response }) };
  };

  calledPaths(): string[] {
    return this.calls.map(({ target }) => new URL(target.url).pathname);
  }
}

export const patchResponse = (patch: readonly object[]) => ({
  allowed: true,
  patchType: 'JSONPatch',
  patch: Buffer.from(JSON.stringify(patch)).toString('base64'),
});
export const makeRules = (resources: readonly string[], operations: readonly string[] = ['*']) => [
  { apiGroups: ['*'], apiVersions: ['*'], operations, resources },
];
export const makeWebhook = (name: string, overrides: object = {}) => ({
  name: `${name}.example.com`,
  clientConfig: { url: `https://hooks.example.com/${name}` },
  rules: makeRules(['configmaps']),
  admissionReviewVersions: ['v1'],
  sideEffects: 'None',
  ...overrides,
});

const hooks = new FakeWebhooks();
let sharedServer: TestServer | undefined;

/** Returns the server that all tests of a file share, after removing the webhooks of earlier tests. */
export async function serverWithFakeWebhooks(): Promise<{ server: TestServer; hooks: FakeWebhooks }> {
  if (sharedServer === undefined) {
    const server = await startReadyServer(undefined, undefined, undefined, { callWebhook: hooks.call });
    sharedServer = server;
    t.teardown(async () => {
      sharedServer = undefined;
      await server.stop();
    });
  }
  hooks.handlers.clear();
  for (const path of [validatingConfigsPath, mutatingConfigsPath]) await sharedServer.call('DELETE', path);
  await waitForProbe(sharedServer, (wasCalled) => !wasCalled);
  return { server: sharedServer, hooks };
}

/**
 * A webhook that matches only a probe object. Once this webhook is called, the test knows that the server has
 * received the configuration.
 */
const probeWebhook = makeWebhook('heard', { objectSelector: { matchLabels: { heard: 'x' } } });

/**
 * Repeats a dry-run create of the probe object until the probe webhook is called, or is no longer called, as
 * `isExpected` requires.
 */
async function waitForProbe(
  { call }: TestServer,
  isExpected: (wasCalled: boolean) => boolean,
): Promise<void> {
  const body = { metadata: { name: 'heard', labels: { heard: 'x' } } };
  await eventually('the server has seen the webhook configuration', async () => {
    hooks.calls.length = 0;
    await call('POST', configMapsPath, { body, query: { dryRun: 'All' } });
    return isExpected(hooks.calledPaths().includes('/heard'));
  });
  hooks.calls.length = 0;
}

export async function configureWebhooks(
  server: TestServer,
  path: string,
  webhooks: readonly object[],
): Promise<void> {
  const body = { metadata: { name: 'test' }, webhooks: [...webhooks, probeWebhook] };
  const created = await server.call('POST', path, { body });
  t.equal(created.code, 201, codeAndMessage(created));
  await waitForProbe(server, (wasCalled) => wasCalled);
}
