// Helpers that register admission webhooks for conformance checks. A `Lab` is a check's API client, and
// `lab.id` is the name of the check's namespace.

import type { ApiObject } from './api-object.js';
import type { Lab } from './lab.js';
import { absent, fieldAt } from './match.js';
import type { ClientConfig } from './webhook-server.js';

export interface AdmissionRequest {
  readonly uid: string;
  readonly operation: string;
  readonly name?: string;
  readonly object?: ApiObject;
  readonly oldObject?: ApiObject;
}

/** A webhook's decision: it denies with a message, or allows with an optional JSON patch. */
export type Verdict = { readonly refuse: string } | { readonly patch?: readonly object[] };

export interface TestWebhook {
  readonly name?: string;
  readonly respond: (request: AdmissionRequest) => Verdict | Promise<Verdict>;
  /** `GROUP/VERSION/PLURAL[/SUBRESOURCE]`; default `/v1/configmaps`. */
  readonly resources?: readonly string[];
  readonly operations?: readonly string[];
  /** Other fields of the webhook. */
  readonly extraFields?: object;
}

export type WebhookKind = 'mutating' | 'validating';

export const refuse = (message = 'the lab refuses this'): Verdict => ({ refuse: message });
export const allowAndAddField = (path: string, value: unknown): Verdict => ({
  patch: [{ op: 'add', path, value }],
});

function serveHook(lab: Lab, name: string, respond: TestWebhook['respond']): ClientConfig {
  return lab.webhooks.serve(lab, name, async (review) => {
    const request = fieldAt(review, 'request') as AdmissionRequest;
    const verdict = await respond(request);
    const { uid } = request;
    const typeMeta = { apiVersion: 'admission.k8s.io/v1', kind: 'AdmissionReview' };
    if ('refuse' in verdict)
      return { ...typeMeta, response: { uid, allowed: false, status: { message: verdict.refuse } } };
    const patch = Buffer.from(JSON.stringify(verdict.patch ?? [])).toString('base64');
    const patchFields = verdict.patch === undefined ? {} : { patchType: 'JSONPatch', patch };
    return { ...typeMeta, response: { uid, allowed: true, ...patchFields } };
  });
}

/** Starts serving the hook, and returns a webhook entry that matches only the check's namespace. */
export function startWebhook(lab: Lab, hook: TestWebhook): object {
  const { name = 'hook', resources = ['/v1/configmaps'], operations = ['CREATE'], extraFields = {} } = hook;
  return {
    name: `${name}.example.com`,
    clientConfig: serveHook(lab, name, hook.respond),
    rules: resources.map((resource) => {
      const [group = '', version = '', ...plural] = resource.split('/');
      return { apiGroups: [group], apiVersions: [version], operations, resources: [plural.join('/')] };
    }),
    namespaceSelector: { matchLabels: { lab: lab.id } },
    sideEffects: 'None',
    admissionReviewVersions: ['v1'],
    ...extraFields,
  };
}

/** Creates a configuration, and waits until the apiserver calls its webhooks. */
export async function installWebhooks(
  lab: Lab,
  kind: WebhookKind,
  hooks: readonly TestWebhook[],
  { name = lab.id, labels = {} }: { readonly name?: string; readonly labels?: object } = {},
): Promise<ApiObject> {
  let wasCalled = false;
  // This extra webhook matches only the marker ConfigMap. A call to it proves that the apiserver has loaded
  // the configuration.
  const readinessHook: TestWebhook = {
    name: `${name}-ready`,
    respond: () => {
      wasCalled = true;
      return {};
    },
    extraFields: { objectSelector: { matchLabels: { marker: name } } },
  };
  const webhooks = [...hooks, readinessHook].map((hook) => startWebhook(lab, hook));
  const configuration = await lab.create(`${kind}webhookconfigurations`, {
    metadata: { name, labels },
    webhooks,
  });
  await lab.retryUntilNoProblem(async () => {
    const metadata = { name: 'marker', labels: { marker: name } };
    await lab
      .create('configmaps', { metadata, data: { sent: 'yes' } }, { query: { dryRun: 'All' } })
      .catch(() => undefined);
    return wasCalled ? undefined : 'is not asked';
  }, 'the webhook');
  return configuration;
}

export function createConfigMap(lab: Lab, name: string, data: object = { sent: 'yes' }): Promise<ApiObject> {
  return lab.create('configmaps', { metadata: { name }, data });
}

/** Creates ConfigMaps until one is stored with `data`, because admission changes take effect with a delay. */
export async function untilAdmittedWith(lab: Lab, data: object): Promise<void> {
  let attemptCount = 0;
  await lab.retryUntilNoProblem(async () => {
    attemptCount += 1;
    const createdConfigMap = await createConfigMap(lab, `try-${attemptCount}`);
    const mismatch = Object.entries(data).find(
      ([key, value]) => fieldAt(createdConfigMap.data, key) !== (value === absent ? undefined : value),
    );
    return mismatch === undefined
      ? undefined
      : `data.${mismatch[0]} is ${fieldAt(createdConfigMap.data, mismatch[0])}`;
  }, 'a new ConfigMap');
}
