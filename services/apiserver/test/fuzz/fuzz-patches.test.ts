// Sends random patches of all four types. A patch must be applied completely or not at all, without an
// unexpected 5xx.

import { deepEqual, deploymentKind, groupVersionOf, isObject, podKind, serviceKind } from '@kubelab/api';
import fc from 'fast-check';
import t from 'tap';
import { startReadyServer } from '../harness.js';
import { checkProperty, sendAndCheck } from './fuzz-support.js';
import { randomObject } from './random-objects.js';

const runCount = 60;
const server = await startReadyServer();
t.teardown(() => server.stop());

const labels = { app: 'x' };
const containers = [
  { name: 'a', image: 'i:1', ports: [{ containerPort: 80, name: 'web' }], env: [{ name: 'E', value: '1' }] },
  { name: 'b', image: 'i:2', args: ['1', '2'] },
];
const targets = [
  {
    kind: deploymentKind,
    path: '/apis/apps/v1/namespaces/default/deployments',
    body: {
      metadata: { name: 'x', labels, finalizers: ['example.com/a'], annotations: { k: 'v' } },
      spec: {
        replicas: 2,
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec: { containers } },
      },
    },
  },
  {
    kind: podKind,
    path: '/api/v1/namespaces/default/pods',
    body: {
      metadata: { name: 'x', labels },
      spec: { containers, tolerations: [{ key: 'a', operator: 'Exists' }] },
    },
  },
  {
    kind: serviceKind,
    path: '/api/v1/namespaces/default/services',
    body: {
      metadata: { name: 'x' },
      spec: {
        selector: labels,
        ports: [{ port: 80 }, { port: 81, name: 'p' }].map((port, at) => ({ name: `p${at}`, ...port })),
      },
    },
  },
];

const fieldNames = fc.constantFrom(
  'metadata',
  'spec',
  'status',
  'labels',
  'finalizers',
  'containers',
  'template',
  'replicas',
  'ports',
  'env',
  'name',
  'image',
  'type',
  'annotations',
  'managedFields',
  'ownerReferences',
  'resourceVersion',
  'uid',
  '$patch',
  '$retainKeys',
  '$setElementOrder/containers',
  '$deleteFromPrimitiveList/finalizers',
  '__proto__',
  'constructor',
  '',
  'x',
);
const scalars = fc.oneof(
  fc.constantFrom(null, 0, 1, -1, 'a', '', 'x', 'delete', 'replace', 'merge', 'TCP', true, 2 ** 53, 1e300),
  fc.string({ maxLength: 8 }),
);
const randomJson = fc.letrec((tie) => ({
  value: fc.oneof(
    { maxDepth: 6, depthSize: 'medium' },
    scalars,
    fc.array(tie('value'), { maxLength: 3 }),
    fc.dictionary(fieldNames, tie('value'), { maxKeys: 4 }),
  ),
})).value;
const jsonPointer = fc
  .array(fc.oneof(fieldNames, fc.constantFrom('0', '1', '-', '-1', '00', '~0', '~1', '~')), { maxLength: 6 })
  .map((parts) => parts.map((fragment) => `/${fragment.replaceAll('/', '~1')}`).join(''));
const operation = fc.record(
  {
    op: fc.constantFrom('add', 'remove', 'replace', 'move', 'copy', 'test', 'x'),
    path: jsonPointer,
    from: jsonPointer,
    value: randomJson,
  },
  { requiredKeys: ['op', 'path'] },
);
const patchesByContentType = {
  'application/json-patch+json': fc.oneof(fc.array(operation, { maxLength: 4 }), randomJson),
  'application/merge-patch+json': randomJson,
  'application/strategic-merge-patch+json': randomJson,
  'application/apply-patch+yaml': randomJson,
};

/** Sends a patch and checks that the stored object is either unchanged or equal to the response. */
async function patchAndVerify(
  path: string,
  type: string,
  body: unknown,
  query: Record<string, string>,
): Promise<void> {
  const storedBefore = await sendAndCheck(server, { method: 'GET', path });
  const bytes = new TextEncoder().encode(JSON.stringify(body));
  const headers = { 'content-type': type };
  const response = await sendAndCheck(server, { method: 'PATCH', path, body: bytes, headers, query });
  const storedAfter = await sendAndCheck(server, { method: 'GET', path });
  const expectedState = response.code < 300 && query.dryRun === undefined ? response : storedBefore;
  if (!deepEqual(storedAfter.json, expectedState.json))
    throw new Error(
      `answered ${response.code} ${response.text}\n stored ${storedAfter.text}\n before ${storedBefore.text}`,
    );
}

for (const { kind, path, body } of targets) {
  const samplePath = `${path}/x`;
  const query = fc.record(
    {
      fieldManager: fc.constantFrom('m', 'n', '', 'x'.repeat(200)),
      force: fc.constantFrom('true', 'false', 'x'),
      dryRun: fc.constantFrom('All', 'Some'),
      fieldValidation: fc.constantFrom('Strict', 'Warn', 'Ignore', 'x'),
    },
    { requiredKeys: [] },
  );
  const ensureObjectExists = async () => {
    const existing = await server.call('GET', samplePath);
    if (existing.code === 200) return;
    const created = await server.call('POST', path, { body });
    if (created.code !== 201) throw new Error(created.text);
  };
  for (const [type, patch] of Object.entries(patchesByContentType)) {
    t.test(`${kind.kind}: ${type}`, async (t) => {
      const property = fc.asyncProperty(
        patch,
        query,
        fc.constantFrom('', '', '', '/status', '/scale'),
        async (randomPatch, parameters, subresource) => {
          // An apply without apiVersion and kind is rejected before its fields are read.
          const typeMeta = { apiVersion: groupVersionOf(kind), kind: kind.kind };
          const patchBody =
            type.includes('apply') && isObject(randomPatch) ? { ...typeMeta, ...randomPatch } : randomPatch;
          await ensureObjectExists();
          if (subresource === '') await patchAndVerify(samplePath, type, patchBody, parameters);
          else
            await sendAndCheck(server, {
              method: 'PATCH',
              path: `${samplePath}${subresource}`,
              headers: { 'content-type': type },
              query: parameters,
              body: new TextEncoder().encode(JSON.stringify(patchBody)),
            });
        },
      );
      await checkProperty(t, 'a patch', property, runCount);
    });
  }
  t.test(`${kind.kind}: several managers apply and merge random partial objects`, async (t) => {
    const property = fc.asyncProperty(
      fc.gen(),
      fc.constantFrom(...Object.keys(patchesByContentType)),
      async (draw, type) => {
        await ensureObjectExists();
        const fragment = randomObject(draw, kind.schema, 0);
        const fullObject = {
          apiVersion: kind.group === '' ? 'v1' : `${kind.group}/${kind.version}`,
          kind: kind.kind,
          metadata: { name: 'x' },
          ...fragment,
        };
        const patchBody = type.includes('json-patch')
          ? Object.entries(fragment).map(([name, value]) => ({ op: 'add', path: `/${name}`, value }))
          : fullObject;
        const fieldManager = draw(fc.constantFrom, 'm', 'n', 'o');
        await patchAndVerify(
          samplePath,
          type,
          patchBody,
          draw(fc.boolean) ? { fieldManager, force: 'true' } : { fieldManager },
        );
      },
    );
    await checkProperty(t, 'a patch', property, runCount);
  });
}
