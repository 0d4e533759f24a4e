// A conversion webhook for a CRD whose version v1beta1 has `hostPort: "a:1"` and whose version v1 has
// `host: a` and `port: "1"`.

import { startWebhook } from '../admission/webhook-server.js';
import { eventually, startReadyServer } from '../harness.js';

export const crdsPath = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
export const group = 'stable.example.com';
export const v1Path = `/apis/${group}/v1/namespaces/default/crontabs`;
export const v1beta1Path = `/apis/${group}/v1beta1/namespaces/default/crontabs`;

export interface CronTab {
  apiVersion: string;
  kind: string;
  metadata: Record<string, unknown>;
  spec: Record<string, string>;
}
interface ConversionRequest {
  readonly uid: string;
  readonly desiredAPIVersion: string;
  readonly objects: CronTab[];
}

const stringSchema = { type: 'string' };
export const makeVersion = (name: string, storage: boolean, properties: object) => ({
  name,
  served: true,
  storage,
  schema: {
    openAPIV3Schema: { type: 'object', properties: { spec: { type: 'object', properties } } },
  },
});
export const makeVersions = (storageVersion: 'v1' | 'v1beta1') => [
  makeVersion('v1', storageVersion === 'v1', {
    host: stringSchema,
    port: { ...stringSchema, default: '80' },
    note: stringSchema,
  }),
  makeVersion('v1beta1', storageVersion === 'v1beta1', { hostPort: stringSchema, note: stringSchema }),
];

export function convertObject(object: CronTab, apiVersion: string): CronTab {
  const { hostPort = '', host = '', port = '', ...otherFields } = object.spec;
  const [hostPart = '', portPart = ''] = hostPort.split(':');
  const spec: Record<string, string> = apiVersion.endsWith('/v1')
    ? { host: hostPart, port: portPart }
    : { hostPort: `${host}:${port}` };
  // No schema declares `extra`, so the apiserver must prune it.
  return { ...object, apiVersion, spec: { ...otherFields, ...spec, extra: 'x' } };
}

/** Starts an apiserver and a webhook. A test may replace how the webhook responds. */
export async function startWithWebhook(test: { teardown(work: () => Promise<void>): void }) {
  const requests: ConversionRequest[] = [];
  const convertCorrectly = ({ objects, desiredAPIVersion }: ConversionRequest): object => ({
    result: { status: 'Success' },
    convertedObjects: objects.map((object) => convertObject(object, desiredAPIVersion)),
  });
  const webhookBehavior = { well: convertCorrectly, respond: convertCorrectly, code: 200 };
  const hook = await startWebhook((body) => {
    const { request, ...typeMeta } = body as { request: ConversionRequest };
    requests.push(request);
    return {
      code: webhookBehavior.code,
      body: { ...typeMeta, response: { uid: request.uid, ...webhookBehavior.respond(request) } },
    };
  });
  const server = await startReadyServer();
  test.teardown(async () => {
    await server.stop();
    await hook.dispose();
  });
  const clientConfig = { url: `${hook.url}/convert`, caBundle: hook.caBundle };
  const names = { plural: 'crontabs', kind: 'CronTab' };
  const conversion = { strategy: 'Webhook', webhook: { clientConfig, conversionReviewVersions: ['v1'] } };
  const createResponse = await server.call('POST', crdsPath, {
    body: {
      metadata: { name: `crontabs.${group}` },
      spec: { group, scope: 'Namespaced', names, versions: makeVersions('v1'), conversion },
    },
  });
  if (createResponse.code !== 201) throw new Error(createResponse.text);
  await eventually('served', async () => (await server.call('GET', v1Path)).code === 200);
  return { server, hook, webhookBehavior, requests, call: server.call };
}
