// Conformance checks for admission and conversion webhooks. Each check receives a `Lab`: an API client with a
// separate namespace, named `lab.id`. `installCrd` defines a test custom resource with the plural `labs`.

import { listOf, messageOf, propertiesOf } from '@kubelab/world/helpers';
import {
  type AdmissionRequest,
  allowAndAddField,
  createConfigMap,
  installWebhooks,
  refuse,
  untilAdmittedWith,
  type Verdict,
  type WebhookKind,
} from '../admission.js';
import { type ConformanceCheck, checkFactoryFor } from '../contract.js';
import { crdGroupOf, crdManifest, installCrd, objectSchema, useCrdVersion } from '../custom-resources.js';
import { kubectl } from '../kubectl.js';
import type { Lab } from '../lab.js';
import { absent, expect, including } from '../match.js';
import { startPod, untilRunning } from '../pods.js';
import { idleContainer } from '../samples.js';

const needs = ['webhooks'] as const;
const baseCheck = checkFactoryFor('api-machinery');
const check = (title: string, run: (lab: Lab) => Promise<void>) => baseCheck(title, run, { needs });

const responseByKind = {
  mutating: () => allowAndAddField('/data/hooked', 'yes'),
  validating: () => refuse(),
} as const;

/** Waits until the webhook starts or stops (`shouldApply`) mutating or denying new ConfigMaps. */
async function untilWebhookApplies(lab: Lab, kind: WebhookKind, shouldApply: boolean): Promise<void> {
  if (kind === 'mutating') return untilAdmittedWith(lab, { hooked: shouldApply ? 'yes' : absent });
  let attemptCount = 0;
  await lab.retryUntilNoProblem(async () => {
    attemptCount += 1;
    const wasDenied = await createConfigMap(lab, `try-${attemptCount}`).then(
      () => false,
      (error: unknown) => {
        if (messageOf(error).includes('denied the request')) return true;
        throw error; // The polling loop retries other errors with the next name.
      },
    );
    return wasDenied === shouldApply ? undefined : `new ConfigMaps are ${wasDenied ? 'refused' : 'accepted'}`;
  }, `${kind} webhooks`);
}

const configurationChecks = (['mutating', 'validating'] as const).flatMap((kind) => {
  const plural = `${kind}webhookconfigurations`;
  return [
    check(`ten ${kind} configurations are listed and deleted by label`, async (lab) => {
      const labels = { lab: lab.id };
      const configNames = Array.from({ length: 10 }, (_, index) => `${lab.id}-${index}`);
      await Promise.all(
        configNames.map((name) =>
          installWebhooks(lab, kind, [{ respond: responseByKind[kind] }], { name, labels }),
        ),
      );
      const labelSelector = `lab=${lab.id}`;
      expect((await lab.list(plural, { labelSelector })).items.length, 10);
      await untilWebhookApplies(lab, kind, true);
      await lab.removeByLabel(plural, labelSelector);
      await untilWebhookApplies(lab, kind, false);
    }),
    check(`${kind} webhooks follow PUT and PATCH of their operations`, async (lab) => {
      await installWebhooks(lab, kind, [{ respond: responseByKind[kind] }]);
      await untilWebhookApplies(lab, kind, true);
      await lab.replace(plural, lab.id, (current) => {
        const changed = JSON.parse(JSON.stringify(current));
        changed.webhooks[0].rules[0].operations = ['UPDATE'];
        return changed;
      });
      await untilWebhookApplies(lab, kind, false);
      const patch = [{ op: 'replace', path: '/webhooks/0/rules/0/operations', value: ['CREATE'] }];
      await lab.patch(plural, lab.id, patch, { type: 'json' });
      await untilWebhookApplies(lab, kind, true);
    }),
  ];
});

const webhookDelayMs = 2_500;

/**
 * Creates a ConfigMap while a webhook takes 2.5 s, and returns whether the request succeeded and how long it
 * took.
 */
async function createWithSlowWebhook(lab: Lab, timeoutSeconds: number | undefined, failurePolicy: string) {
  const respondSlowly = async (): Promise<Verdict> => {
    await lab.sleep(webhookDelayMs);
    return {};
  };
  const name = `${lab.id}-${timeoutSeconds}-${failurePolicy.toLowerCase()}`;
  const extraFields = { failurePolicy, ...(timeoutSeconds === undefined ? {} : { timeoutSeconds }) };
  await installWebhooks(lab, 'validating', [{ respond: respondSlowly, extraFields }], { name });
  const startedAtMs = performance.now();
  const isMade = await createConfigMap(lab, name).then(
    () => true,
    () => false,
  );
  await lab.remove('validatingwebhookconfigurations', name);
  return { isMade, tookMs: performance.now() - startedAtMs };
}

function makePod(name: string) {
  const spec = { schedulerName: 'none', terminationGracePeriodSeconds: 0, containers: [idleContainer] };
  return { metadata: { name }, spec };
}

const denialChecks: readonly ConformanceCheck[] = [
  check('webhooks refuse creation, change and deletion of custom resources', async (lab) => {
    await installCrd(lab, [{ name: 'v1' }]);
    // Each object's `refuse` field names the operation that the webhook denies for that object.
    const seenRequests: AdmissionRequest[] = [];
    const respond = (request: AdmissionRequest): Verdict => {
      seenRequests.push(request);
      return (request.object ?? request.oldObject)?.refuse === request.operation ? refuse() : {};
    };
    const operations = ['CREATE', 'UPDATE', 'DELETE'];
    await installWebhooks(lab, 'validating', [
      { respond, operations, resources: [`${crdGroupOf(lab)}/v1/labs`] },
    ]);
    const create = (name: string, value: string) => lab.create('labs', { metadata: { name }, refuse: value });
    await create('two', 'DELETE');
    const denialPattern = /the lab refuses this/;
    await lab.expectRejected(isErrorCode, denialPattern, create('three', 'CREATE'));
    await lab.expectRejected(isErrorCode, denialPattern, lab.patch('labs', 'two', { refuse: 'UPDATE' }));
    await lab.expectRejected(
      isErrorCode,
      denialPattern,
      lab.replace('labs', 'two', (current) => ({ ...current, refuse: 'UPDATE' })),
    );
    await lab.expectRejected(isErrorCode, denialPattern, lab.remove('labs', 'two'));
    expect(seenRequests.at(-1), { operation: 'DELETE', oldObject: { metadata: { name: 'two' } } });
    await lab.patch('labs', 'two', { refuse: 'never' });
    await lab.remove('labs', 'two');
  }),
  check('webhooks refuse pods and ConfigMaps, but not of other namespaces', async (lab) => {
    const respond = ({ name, object: sentObject }: AdmissionRequest): Verdict =>
      name?.startsWith('bad') || propertiesOf(sentObject?.data).bad === 'yes' ? refuse() : {};
    const respondLate = async (): Promise<Verdict> => {
      await lab.sleep(3_000);
      return {};
    };
    // Only the pod that must time out gets the short timeout, which any request can miss on a busy machine.
    const labels = { hangs: 'yes' };
    const extraFields = { timeoutSeconds: 1, objectSelector: { matchLabels: labels } };
    const resources = ['/v1/pods', '/v1/configmaps'];
    const operations = ['CREATE', 'UPDATE'];
    await installWebhooks(lab, 'validating', [
      { respond, resources, operations },
      { name: 'late', respond: respondLate, resources, extraFields },
    ]);
    const denialPattern = /the lab refuses this/;
    await lab.expectRejected(isErrorCode, denialPattern, lab.create('pods', makePod('bad')));
    await lab.expectRejected(
      isErrorCode,
      /timeout|deadline|timed out/i,
      lab.create('pods', { ...makePod('hangs'), metadata: { name: 'hangs', labels } }),
    );
    await lab.untilGone('pods', 'hangs');
    await createConfigMap(lab, 'good');
    await lab.expectRejected(
      isErrorCode,
      denialPattern,
      lab.patch('configmaps', 'good', { data: { bad: 'yes' } }),
    );
    const put = lab.replace('configmaps', 'good', (current) => ({ ...current, data: { bad: 'yes' } }));
    await lab.expectRejected(isErrorCode, denialPattern, put);
    const namespace = `${lab.id}-free`;
    await lab.create('namespaces', { metadata: { name: namespace } });
    await lab.create('configmaps', { metadata: { name: 'bad' } }, { namespace });
  }),
  baseCheck(
    'webhooks refuse to attach',
    async (lab) => {
      await startPod(lab);
      await untilRunning(lab);
      const resources = ['/v1/pods/attach'];
      await installWebhooks(lab, 'validating', [
        { respond: () => refuse(), resources, operations: ['CONNECT'] },
      ]);
      const { code, stderr } = await kubectl(lab, ['attach', 'pod', '--pod-running-timeout=5s']);
      expect([code === 0, stderr], [false, /the lab refuses this/]);
    },
    { needs: ['webhooks', 'nodes', 'kubectl'], limitMs: 30_000 },
  ),
  check('webhooks refuse definitions of custom resources', async (lab) => {
    const extraFields = { namespaceSelector: {}, objectSelector: { matchLabels: { lab: lab.id } } };
    const resources = ['apiextensions.k8s.io/v1/customresourcedefinitions'];
    await installWebhooks(lab, 'validating', [{ respond: () => refuse(), resources, extraFields }]);
    const request = lab.create('customresourcedefinitions', crdManifest(lab, [{ name: 'v1' }]));
    await lab.expectRejected(isErrorCode, /the lab refuses this/, request);
  }),
  check('webhooks have time until their timeout', async (lab) => {
    expect(await createWithSlowWebhook(lab, 1, 'Fail'), {
      isMade: false,
      tookMs: (ms: number) => ms < webhookDelayMs,
    });
    expect(await createWithSlowWebhook(lab, 1, 'Ignore'), {
      isMade: true,
      tookMs: (ms: number) => ms < webhookDelayMs,
    });
    expect(await createWithSlowWebhook(lab, 10, 'Fail'), {
      isMade: true,
      tookMs: (ms: number) => ms >= webhookDelayMs,
    });
    expect(await createWithSlowWebhook(lab, undefined, 'Fail'), {
      isMade: true,
      tookMs: (ms: number) => ms >= webhookDelayMs,
    });
  }),
  check('webhook configurations are exempt from webhooks', async (lab) => {
    const plurals = ['mutatingwebhookconfigurations', 'validatingwebhookconfigurations'];
    const resources = plurals.map((plural) => `admissionregistration.k8s.io/v1/${plural}`);
    const extraFields = { namespaceSelector: {}, objectSelector: { matchLabels: { victim: lab.id } } };
    const operations = ['CREATE', 'DELETE'];
    const name = `${lab.id}-guard`;
    const respond = () => refuse();
    await installWebhooks(lab, 'validating', [{ respond, resources, operations, extraFields }], { name });
    for (const plural of plurals) {
      await lab.create(plural, { metadata: { labels: { victim: lab.id } }, webhooks: [] });
      await lab.remove(plural);
      await lab.untilGone(plural);
    }
  }),
  check('a webhook with an unknown certificate fails closed', async (lab) => {
    const { webhooks } = await installWebhooks(lab, 'validating', [{ respond: () => ({}) }]);
    const [firstWebhook] = webhooks as { clientConfig: { url: string } }[];
    const name = `${lab.id}-closed`;
    const clientConfig = { url: firstWebhook?.clientConfig.url };
    await lab.create('validatingwebhookconfigurations', {
      metadata: { name },
      webhooks: [{ ...firstWebhook, name: 'closed.example.com', clientConfig, failurePolicy: 'Fail' }],
    });
    let attemptCount = 0;
    await lab.retryUntilNoProblem(async () => {
      attemptCount += 1;
      const response = await createConfigMap(lab, `try-${attemptCount}`).catch((error: Error) => error);
      return response instanceof Error && /500.*failed calling webhook/.test(response.message)
        ? undefined
        : 'new ConfigMaps are accepted';
    }, 'the webhook');
  }),
];

function isErrorCode(code: unknown): boolean {
  return typeof code === 'number' && code >= 400;
}

const stringSchema = { type: 'string' };

const mutationChecks: readonly ConformanceCheck[] = [
  check('a second webhook sees the changes of the first', async (lab) => {
    const respondSecond = ({ object: sentObject }: AdmissionRequest): Verdict =>
      propertiesOf(sentObject?.data).first === 'yes' ? allowAndAddField('/data/second', 'yes') : {};
    await installWebhooks(lab, 'mutating', [
      { name: 'first', respond: () => allowAndAddField('/data/first', 'yes') },
      { name: 'second', respond: respondSecond },
    ]);
    await untilAdmittedWith(lab, { first: 'yes', second: 'yes' });
  }),
  check('webhooks change custom resources', async (lab) => {
    await installCrd(lab, [{ name: 'v1' }]);
    const resources = [`${crdGroupOf(lab)}/v1/labs`];
    await installWebhooks(lab, 'mutating', [
      { respond: () => allowAndAddField('/hooked', 'yes'), resources },
    ]);
    expect(await lab.create('labs', {}), { hooked: 'yes' });
  }),
  check('webhooks change custom resources of an older storage version', async (lab) => {
    const crd = await installCrd(lab, [{ name: 'v1' }, { name: 'v2' }]);
    await lab.create('labs', { metadata: { name: 'old' } });
    const resources = [`${crdGroupOf(lab)}/v1/labs`, `${crdGroupOf(lab)}/v2/labs`];
    const operations = ['CREATE', 'UPDATE'];
    await installWebhooks(lab, 'mutating', [
      { respond: () => allowAndAddField('/hooked', 'yes'), resources, operations },
    ]);
    const setStorage = (index: number, value: boolean) => ({
      op: 'replace',
      path: `/spec/versions/${index}/storage`,
      value,
    });
    const patch = [setStorage(0, false), setStorage(1, true)];
    await lab.patch('customresourcedefinitions', crd.metadata.name, patch, { type: 'json' });
    expect(await lab.patch('labs', 'old', { size: 1 }), { size: 1, hooked: 'yes' });
    useCrdVersion(lab, 'v2');
    expect(await lab.read('labs', 'old'), { apiVersion: `${crdGroupOf(lab)}/v2`, size: 1, hooked: 'yes' });
  }),
  check('fields that webhooks add are pruned by the schema', async (lab) => {
    await installCrd(lab, [{ name: 'v1', schema: objectSchema({ known: stringSchema }) }]);
    const resources = [`${crdGroupOf(lab)}/v1/labs`];
    await installWebhooks(lab, 'mutating', [
      { name: 'first', respond: () => allowAndAddField('/known', 'yes'), resources },
      { name: 'second', respond: () => allowAndAddField('/unknown', 'yes'), resources },
    ]);
    expect(await lab.create('labs', {}), { known: 'yes', unknown: absent });
  }),
  check('matchConditions exempt a ConfigMap by its name', async (lab) => {
    const matchConditions = [{ name: 'skip', expression: "object.metadata.name != 'skip-me'" }];
    await installWebhooks(lab, 'mutating', [
      { respond: responseByKind.mutating, extraFields: { matchConditions } },
    ]);
    expect(await createConfigMap(lab, 'one'), { data: { hooked: 'yes' } });
    expect(await createConfigMap(lab, 'skip-me'), { data: { hooked: absent } });
  }),
  check('containers that webhooks add get their defaults', async (lab) => {
    const respond = () => allowAndAddField('/spec/initContainers', [{ name: 'added', image: 'busybox' }]);
    await installWebhooks(lab, 'mutating', [{ respond, resources: ['/v1/pods'] }]);
    const addedContainer = {
      name: 'added',
      terminationMessagePolicy: 'File',
      terminationMessagePath: '/dev/termination-log',
    };
    expect(await lab.create('pods', makePod('one')), { spec: { initContainers: [addedContainer] } });
  }),
];

/**
 * Starts a webhook that converts between `size` in v1 and `spec.size` in v2, and returns the CRD's conversion
 * settings.
 */
function startConversionWebhook(lab: Lab): object {
  const clientConfig = lab.webhooks.serve(lab, 'convert', (review) => {
    const { uid, desiredAPIVersion, objects } = propertiesOf(propertiesOf(review).request);
    const convert = ({ size, spec, ...rest }: { size?: string; spec?: { size: string } }) => ({
      ...rest,
      apiVersion: desiredAPIVersion,
      ...(String(desiredAPIVersion).endsWith('/v2')
        ? { spec: { size: size ?? spec?.size } }
        : { size: size ?? spec?.size }),
    });
    const response = {
      uid,
      result: { status: 'Success' },
      convertedObjects: listOf(objects).map(propertiesOf).map(convert),
    };
    return { apiVersion: 'apiextensions.k8s.io/v1', kind: 'ConversionReview', response };
  });
  // Keep the webhook up until the CRD is gone, because deleting its objects may convert them.
  lab.onTeardown(() => lab.untilGone('customresourcedefinitions', `labs.${crdGroupOf(lab)}`));
  return { strategy: 'Webhook', webhook: { clientConfig, conversionReviewVersions: ['v1'] } };
}

function makeTwoVersions(v1Fields: object = {}, v2Fields: object = {}) {
  const v1Version = { name: 'v1', schema: objectSchema({ size: stringSchema }), ...v1Fields };
  return [
    v1Version,
    { name: 'v2', schema: objectSchema({ spec: objectSchema({ size: stringSchema }) }), ...v2Fields },
  ];
}

const conversionChecks: readonly ConformanceCheck[] = [
  check('a custom resource is converted by a webhook', async (lab) => {
    await installCrd(lab, makeTwoVersions(), { conversion: startConversionWebhook(lab) });
    await lab.create('labs', { size: 'big' });
    useCrdVersion(lab, 'v2');
    expect(await lab.read('labs'), {
      apiVersion: `${crdGroupOf(lab)}/v2`,
      spec: { size: 'big' },
      size: absent,
    });
  }),
  check('a list of both stored versions is converted by a webhook', async (lab) => {
    const crd = await installCrd(lab, makeTwoVersions(), { conversion: startConversionWebhook(lab) });
    await lab.create('labs', { metadata: { name: 'one' }, size: 'one' });
    const setStorage = (index: number, value: boolean) => ({
      op: 'replace',
      path: `/spec/versions/${index}/storage`,
      value,
    });
    const patch = [setStorage(0, false), setStorage(1, true)];
    await lab.patch('customresourcedefinitions', crd.metadata.name, patch, { type: 'json' });
    useCrdVersion(lab, 'v2');
    await lab.create('labs', { metadata: { name: 'two' }, spec: { size: 'two' } });
    expect((await lab.list('labs')).items, [{ spec: { size: 'one' } }, { spec: { size: 'two' } }]);
    useCrdVersion(lab, 'v1');
    expect((await lab.list('labs')).items, [{ size: 'one' }, { size: 'two' }]);
  }),
  check('fields of converted custom resources can be selected by', async (lab) => {
    const selectableBy = (jsonPath: string) => ({ selectableFields: [{ jsonPath }] });
    const versions = makeTwoVersions(selectableBy('.size'), selectableBy('.spec.size'));
    await installCrd(lab, versions, { conversion: startConversionWebhook(lab) });
    await lab.create('labs', { metadata: { name: 'one' }, size: 'big' });
    await lab.create('labs', { metadata: { name: 'two' }, size: 'small' });
    const includesExpected = including({ metadata: { name: 'one' } });
    const v1Items = (await lab.list('labs', { fieldSelector: 'size=big' })).items;
    expect([v1Items.length, includesExpected(v1Items)], [1, true], 'v1');
    useCrdVersion(lab, 'v2');
    const watch = await lab.watch('labs', { fieldSelector: 'spec.size=big' });
    const v2Items = (await lab.list('labs', { fieldSelector: 'spec.size=big' })).items;
    expect(v2Items, [{ metadata: { name: 'one' }, spec: { size: 'big' } }], 'v2');
    await lab.patch('labs', 'one', { spec: { size: 'small' } });
    await watch.until({ type: 'DELETED' });
  }),
];

export const webhookChecks: readonly ConformanceCheck[] = [
  ...configurationChecks,
  ...denialChecks,
  ...mutationChecks,
  ...conversionChecks,
];
