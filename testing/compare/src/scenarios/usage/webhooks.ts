// Admission and conversion webhooks. Each scenario runs on Kubernetes and on kubelab, and the results are
// compared. ../api/script.ts describes the step notation.

import type { KubeObject } from '@kubelab/api';
import { sendResponse, serveHttps } from '@kubelab/e2e/https-server';
import type { Scenario, Session } from '../../contract.js';
import { anySchema, crdPrefix, crdsPath, thingsPath } from '../api/custom.js';
import { runScript } from '../api/script.js';
import { createCa, issueServingCert } from '../authority.js';
import { manifestHeader, podTemplate, webDeploymentHeader, webSelector } from './script-fragments.js';

/** The request of an AdmissionReview or of a ConversionReview. */
interface Review {
  readonly object?: KubeObject | null;
  readonly objects?: readonly KubeObject[];
  readonly desiredAPIVersion?: string;
}

type Respond = (review: Review, session: Session) => object;

/**
 * Returns a scenario that starts a webhook server on localhost and then runs a script. In the script, $CLIENT
 * expands to the webhook's clientConfig.
 */
export function webhookScenario(name: string, respond: Respond, steps: string): Scenario {
  const run = async (session: Session) => {
    const authority = await createCa('webhooks');
    const server = await serveHttps(
      await issueServingCert(authority, ['127.0.0.1']),
      (body, httpResponse) => {
        const { apiVersion, kind, request } = JSON.parse(body);
        sendResponse(httpResponse, {
          apiVersion,
          kind,
          response: { uid: request.uid, ...respond(request, session) },
        });
      },
    );
    const clientConfig = `{url: 'https://127.0.0.1:${server.port}', caBundle: ${btoa(authority.certPem)}}`;
    try {
      await runScript(session, steps.replaceAll('$CLIENT', clientConfig));
    } finally {
      server.stop();
    }
  };
  return { name, steps, run };
}

/**
 * Returns script steps that register a webhook for the scenario's namespace, `$NS`. The two `settle` steps
 * give the apiserver time to load the configuration.
 */
export const registerWebhook = (type: string, rule: string) =>
  `create {${manifestHeader('admissionregistration.k8s.io/v1', `${type}WebhookConfiguration`, '$NS')}, webhooks: [{name: a.example.com,
      clientConfig: $CLIENT, sideEffects: None, admissionReviewVersions: [v1], timeoutSeconds: 30, namespaceSelector:
      {matchLabels: {kubernetes.io/metadata.name: $NS}}, rules: [{apiGroups: ['*'], apiVersions: ['*'], ${rule}}]}]}
    settle
    settle`;

const sidecarPatch = [{ op: 'add', path: '/spec/containers/-', value: { name: 'proxy', image: 'proxy' } }];
const denialsByObjectName = new Map<string | undefined, object>([
  ['silent', { allowed: false }],
  ['denied', { allowed: false, status: { code: 403, reason: 'Forbidden', message: 'no' }, warnings: ['a'] }],
  [
    'invalid',
    { allowed: false, status: { code: 422, reason: 'Invalid', details: { causes: [{ field: 'a' }] } } },
  ],
]);

export const webhookScenarios: readonly Scenario[] = [
  webhookScenario(
    'operator-injection',
    (review, session) => {
      session.record('reviewed', review.object);
      return { allowed: true, patchType: 'JSONPatch', patch: btoa(JSON.stringify(sidecarPatch)) };
    },
    `
    ${registerWebhook('Mutating', 'operations: [CREATE], resources: [pods]')}
    POST v1/pods?dryRun=All {metadata: {name: a}, spec: {containers: [{name: main, image: web}]}}
    POST v1/pods {metadata: {name: a}, spec: {containers: [{name: proxy, image: web}]}}
    create {${webDeploymentHeader}, spec: {${webSelector}, ${podTemplate()}}}
    ready
    snapshot injected`,
  ),
  webhookScenario(
    'operator-validation',
    (review, session) => {
      session.record('review', review);
      return (
        denialsByObjectName.get(review.object?.metadata.name) ?? { allowed: true, warnings: ['deprecated'] }
      );
    },
    `
    ${registerWebhook('Validating', "operations: ['*'], resources: [secrets, deployments/scale, pods/eviction]")}
    POST v1/secrets {metadata: {name: silent}}
    POST v1/secrets {metadata: {name: denied}}
    POST v1/secrets {metadata: {name: invalid}}
    APPLY v1/secrets/a?fieldManager=a&fieldValidation=Strict {${manifestHeader('v1', 'Secret', 'a')}}
    MERGE v1/secrets/a?dryRun=All {stringData: {a: b}}
    DELETE v1/secrets/a?dryRun=All
    DELETE v1/secrets {propagationPolicy: Background}
    create {${webDeploymentHeader}, spec: {replicas: 0, ${webSelector}, ${podTemplate()}}}
    settle
    MERGE apps/v1/deployments/web/scale?dryRun=All {spec: {replicas: 1}}
    POST v1/pods/a/eviction {${manifestHeader('policy/v1', 'Eviction', 'a')}}`,
  ),
  webhookScenario(
    'operator-nulls',
    ({ object }) => {
      const patch = [{ op: 'add', path: `/status/${object?.metadata.name}`, value: null }];
      return { allowed: true, patchType: 'JSONPatch', patch: btoa(JSON.stringify(patch)) };
    },
    `
    create {apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, ${crdPrefix}, versions: [{name: v1,
      served: true, storage: true, subresources: {status: {}}, schema: {openAPIV3Schema: {type: object, properties:
      {status: {type: object, required: [any], properties: {text: {type: string}, any:
      {x-kubernetes-preserve-unknown-fields: true}}}}}}}]}}
    condition customresourcedefinitions/things.$NS.io Established
    ${registerWebhook('Mutating', 'operations: [UPDATE], resources: [things/status]')}
    POST ${thingsPath} {${manifestHeader('$NS.io/v1', 'Thing', 'any')}}
    MERGE ${thingsPath}/any/status {status: {text: a}}
    POST ${thingsPath} {${manifestHeader('$NS.io/v1', 'Thing', 'text')}}
    MERGE ${thingsPath}/text/status {status: {any: a}}
    GET ${thingsPath}`,
  ),
  webhookScenario(
    'operator-conversion',
    ({ objects = [], desiredAPIVersion: apiVersion = '' }) => ({
      result: { status: 'Success' },
      convertedObjects: objects.map(({ size, replicas, ...rest }) => ({
        ...rest,
        apiVersion,
        [apiVersion.endsWith('v1') ? 'size' : 'replicas']: size ?? replicas,
      })),
    }),
    `
    create {apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, ${crdPrefix}, conversion: {strategy: Webhook,
      webhook: {conversionReviewVersions: [v1], clientConfig: $CLIENT}}, versions: [{name: v1, served: true, storage: true,
      deprecated: true, ${anySchema}}, {name: v2, served: true, storage: false, ${anySchema}}]}}
    condition customresourcedefinitions/things.$NS.io Established
    settle
    APPLY ${thingsPath}/a?fieldManager=a {${manifestHeader('$NS.io/v1', 'Thing', 'a')}, size: 1}
    GET $NS.io/v2/things
    APPLY $NS.io/v2/things/a?fieldManager=b {${manifestHeader('$NS.io/v2', 'Thing', 'a')}, replicas: 2}
    MERGE $NS.io/v2/things/a {replicas: 3}
    JSON ${crdsPath}/things.$NS.io [{op: add, path: /spec/versions/0/storage, value: false},
      {op: add, path: /spec/versions/1/storage, value: true}]
    settle
    MERGE ${thingsPath}/a {}
    MERGE ${crdsPath}/things.$NS.io/status {status: {storedVersions: [v2]}}
    DELETE ${thingsPath}/a
    DELETE ${crdsPath}/things.$NS.io quiet
    gone customresourcedefinitions/things.$NS.io`,
  ),
];
