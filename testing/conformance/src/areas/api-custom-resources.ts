// Conformance checks for CRDs and strict field validation. `lab` is the check's API client, and `labs` is the
// plural of the test custom resource, whose kind is Lab. Expected values are partial patterns, so `{}`
// matches any object.

import { listOf, propertiesOf } from '@kubelab/world/helpers';
import type { ApiObject } from '../api-object.js';
import { type ConformanceCheck, checkFactoryFor } from '../contract.js';
import {
  anySchema,
  crdGroupOf,
  crdManifest,
  installCrd,
  objectSchema,
  untilEstablished,
} from '../custom-resources.js';
import type { Lab } from '../lab.js';
import { absent, expect, including } from '../match.js';
import { testCondition } from '../verbs.js';

const check = checkFactoryFor('api-machinery');
const crds = 'customresourcedefinitions';

/** Puts a schema into the CRD's only version. */
function setSchema(lab: Lab, openAPIV3Schema: object): Promise<ApiObject> {
  const path = '/spec/versions/0/schema/openAPIV3Schema';
  const patch = [{ op: 'replace', path, value: openAPIV3Schema }];
  return lab.patch(crds, `labs.${crdGroupOf(lab)}`, patch, { type: 'json' });
}

export const customResourceChecks: readonly ConformanceCheck[] = [
  check('a watch reports changes to custom resources', async (lab) => {
    await installCrd(lab, [{ name: 'v1' }]);
    const watch = await lab.watch('labs');
    await lab.create('labs', { metadata: { name: 'one' } });
    await lab.patch('labs', 'one', { spec: { size: 1 } });
    await lab.remove('labs', 'one');
    await watch.until({ type: 'DELETED' });
    expect(watch.summary, ['ADDED one', 'MODIFIED one', 'DELETED one']);
  }),
  check('a definition is established and deleted', async (lab) => {
    const { name } = (await installCrd(lab, [{ name: 'v1' }])).metadata;
    await lab.remove(crds, name);
    await lab.untilGone(crds, name);
  }),
  check('a definition takes conditions at /status', async (lab) => {
    const { name } = (await installCrd(lab, [{ name: 'v1' }])).metadata;
    const subresource = { sub: 'status' };
    const withCondition = { status: { conditions: including({ type: testCondition.type }) } };
    const addCondition = (current: ApiObject) => {
      const status = propertiesOf(current.status);
      return { ...current, status: { ...status, conditions: [...listOf(status.conditions), testCondition] } };
    };
    expect(await lab.replace(crds, name, addCondition, subresource), withCondition);
    expect(await lab.read(crds, name, subresource), withCondition);
    const changedCondition = { ...testCondition, message: 'patched' };
    const type = 'json' as const;
    const patch = [
      { op: 'add', path: '/status/conditions/-', value: { ...changedCondition, type: 'LabPatched' } },
    ];
    expect(await lab.patch(crds, name, patch, { ...subresource, type }), {
      status: { conditions: including({ type: 'LabPatched', message: 'patched' }) },
    });
  }),
  check('definitions are listed and deleted by label', async (lab) => {
    const plurals = ['labs', 'tools', 'cups'];
    for (const plural of plurals) {
      const manifest = crdManifest(lab, [{ name: 'v1' }], {}, plural);
      const group = plural === 'cups' ? 'stays' : 'goes';
      const crd = await lab.create(crds, {
        ...manifest,
        metadata: { ...manifest.metadata, labels: { lab: lab.id, group } },
      });
      await untilEstablished(lab, crd.metadata.name);
    }
    const labelSelector = `lab=${lab.id},group=goes`;
    expect((await lab.list(crds, { labelSelector })).items, [{}, {}]);
    await lab.removeByLabel(crds, labelSelector);
    await lab.untilListMatches(crds, `lab=${lab.id}`, [{ metadata: { name: `cups.${crdGroupOf(lab)}` } }]);
  }),
  check('defaults of a schema show in old objects and are stored in new ones', async (lab) => {
    const makeSchema = (fields: object) => objectSchema({ ...fields, b: { type: 'string' } });
    const defaultingSchema = makeSchema({ a: { type: 'string', default: 'A' } });
    await installCrd(lab, [{ name: 'v1', schema: makeSchema({ a: { type: 'string' } }) }]);
    await lab.create('labs', { metadata: { name: 'old' } });
    await setSchema(lab, defaultingSchema);
    await lab.untilMatches('labs', 'old', { a: 'A' });
    expect(await lab.create('labs', { metadata: { name: 'new' } }), { a: 'A' });
    await setSchema(lab, makeSchema({ a: { type: 'string' }, c: { type: 'string', default: 'C' } }));
    await lab.untilMatches('labs', 'old', { a: absent, c: 'C' });
    expect(await lab.read('labs', 'new'), { a: 'A', c: 'C' });
  }),
  check('custom resources are selected by their fields', async (lab) => {
    const schema = objectSchema({ color: { type: 'string' } });
    await installCrd(lab, [{ name: 'v1', schema, selectableFields: [{ jsonPath: '.color' }] }]);
    const fieldSelector = 'color=red';
    const watch = await lab.watch('labs', { fieldSelector });
    await lab.create('labs', { metadata: { name: 'one' }, color: 'red' });
    await lab.create('labs', { metadata: { name: 'two' }, color: 'blue' });
    expect((await lab.list('labs', { fieldSelector })).items, [{ metadata: { name: 'one' } }]);
    await lab.patch('labs', 'one', { color: 'blue' });
    await watch.until({ type: 'DELETED' });
    expect(watch.summary, ['ADDED one', 'DELETED one']);
  }),
];

const strictApplyQuery = { fieldValidation: 'Strict', fieldManager: 'lab', force: 'true' };

function applyStrictly(lab: Lab, name: string, body: object | string): Promise<ApiObject> {
  const header = { apiVersion: `${crdGroupOf(lab)}/v1`, kind: 'Lab' };
  const manifest = typeof body === 'string' ? body : { ...header, metadata: { name }, ...body };
  return lab.patch('labs', name, manifest, { type: 'apply', query: strictApplyQuery });
}

/** Builds the JSON as text, so that `spec` can add duplicate keys. */
function buildDeploymentJson(metadata: object, spec: string): string {
  const template = {
    metadata: { labels: { app: 'web' } },
    spec: { containers: [{ name: 'main', image: 'busybox' }] },
  };
  const header = JSON.stringify({
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'web', ...metadata },
  });
  const specJson = JSON.stringify({ selector: { matchLabels: { app: 'web' } }, template });
  return `${header.slice(0, -1)},"spec":{${spec}${specJson.slice(1)}}`;
}

export const fieldValidationChecks: readonly ConformanceCheck[] = [
  check('strict apply takes any field without a schema', async (lab) => {
    await installCrd(lab, [{ name: 'v1' }]);
    expect(await applyStrictly(lab, 'one', { spec: { any: 'thing' } }), { spec: { any: 'thing' } });
  }),
  check('strict apply takes what the schema has', async (lab) => {
    await installCrd(lab, [{ name: 'v1', schema: objectSchema({ size: { type: 'integer' } }) }]);
    expect(await applyStrictly(lab, 'one', { size: 1 }), { size: 1 });
  }),
  check('strict apply refuses an unknown field', async (lab) => {
    await installCrd(lab, [{ name: 'v1', schema: objectSchema({ size: { type: 'integer' } }) }]);
    const request = applyStrictly(lab, 'one', { size: 1, unknownField: 'a' });
    // Kubernetes returns 500 without a reason.
    const isRefusal = (code: unknown) => code === 400 || code === 500;
    await lab.expectRejected(isRefusal, /\.unknownField: field not declared in schema/, request);
  }),
  check('strict apply refuses a key that is there twice', async (lab) => {
    await installCrd(lab, [{ name: 'v1' }]);
    const header = `apiVersion: ${crdGroupOf(lab)}/v1\nkind: Lab\nmetadata:\n  name: one\n`;
    const request = applyStrictly(lab, 'one', `${header}spec:\n  foo: a\n  foo: b\n`);
    await lab.expectRejected(400, /line \d+: key "foo" already set in map/, request);
  }),
  check('strict creation names unknown and duplicate fields', async (lab) => {
    const body = buildDeploymentJson({}, '"unknownField":1,"replicas":1,"replicas":2,');
    const request = lab.request('POST', lab.path('deployments'), {
      body,
      query: { fieldValidation: 'Strict' },
    });
    const { message } = await lab.expectRejected(400, /unknown field "spec\.unknownField"/, request);
    expect(message, /duplicate field "spec\.replicas"/);
  }),
  check('strict apply refuses unknown metadata, also of an embedded object', async (lab) => {
    const embeddedSchema = { ...anySchema, 'x-kubernetes-embedded-resource': true };
    await installCrd(lab, [{ name: 'v1', schema: objectSchema({ template: embeddedSchema }) }]);
    const template = (metadata: object) => ({ template: { apiVersion: 'v1', kind: 'Any', metadata } });
    await applyStrictly(lab, 'one', template({ name: 'inner' }));
    const expectUnknownMetaError = async (body: object) => {
      const response = await applyStrictly(lab, 'one', body).then(
        () => 'accepted',
        (error: Error) => error.message,
      );
      expect(response, /unknownMeta/);
    };
    await expectUnknownMetaError({ metadata: { name: 'one', unknownMeta: 'a' } });
    await expectUnknownMetaError(template({ name: 'inner', unknownMeta: 'a' }));
  }),
  check('strict creation names unknown metadata', async (lab) => {
    const body = buildDeploymentJson({ unknownMeta: 'a' }, '');
    const request = lab.request('POST', lab.path('deployments'), {
      body,
      query: { fieldValidation: 'Strict' },
    });
    await lab.expectRejected(400, /unknown field "metadata\.unknownMeta"/, request);
  }),
];
