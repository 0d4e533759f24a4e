// Conformance checks for the OpenAPI schemas of CRDs. `lab` is the check's API client, and `labs` is the
// plural of the test custom resource, whose kind is Lab.

import { type ConformanceCheck, checkFactoryFor } from '../contract.js';
import { anySchema, crdGroupOf, installCrd, objectSchema } from '../custom-resources.js';
import { kubectl, kubectlOutput } from '../kubectl.js';
import type { Lab } from '../lab.js';
import { expect, formatValue } from '../match.js';

const check = checkFactoryFor('api-machinery');
const withKubectl = { needs: ['kubectl'] as const };

/**
 * Waits until /openapi/v2 has the expected definitions (such as `v1.Lab`) for the check's API group, and none
 * of `removedNames`.
 */
async function untilPublished(
  lab: Lab,
  expectedNames: readonly string[],
  removedNames: readonly string[] = [],
): Promise<void> {
  const definitionKeyOf = (name: string) => `"com.example.${lab.id}.${name}"`;
  await lab.retryUntilNoProblem(async () => {
    const { text } = await lab.rawRequest('GET', '/openapi/v2');
    const missing = expectedNames.find((name) => !text.includes(`${definitionKeyOf(name)}:`));
    if (missing !== undefined) return `${missing} is missing`;
    const staleName = removedNames.find((name) => text.includes(`${definitionKeyOf(name)}:`));
    return staleName === undefined ? undefined : `${staleName} is still there`;
  }, '/openapi/v2');
}

function makeCustomResource(lab: Lab, fields: object, name = 'one'): object {
  return { apiVersion: `${crdGroupOf(lab)}/v1`, kind: 'Lab', metadata: { name }, ...fields };
}

/** Checks that kubectl creates, applies and deletes an object with these fields. */
async function expectAccepted(lab: Lab, fields: object): Promise<void> {
  await kubectlOutput(lab, ['create', '-f', '-'], makeCustomResource(lab, fields));
  await kubectlOutput(lab, ['delete', '-f', '-'], makeCustomResource(lab, fields));
  await kubectlOutput(lab, ['apply', '-f', '-'], makeCustomResource(lab, fields));
}

async function expectRefused(lab: Lab, fields: object, messagePattern: RegExp): Promise<void> {
  const { code, stderr } = await kubectl(lab, ['create', '-f', '-'], makeCustomResource(lab, fields));
  if (code === 0 || !messagePattern.test(stderr))
    throw new Error(`kubectl takes ${formatValue(fields)}: ${stderr}`);
}

const explainTimeoutMs = 6_000;

/** Waits until the output of `kubectl explain` matches all patterns. */
async function untilExplained(lab: Lab, path: string, patterns: readonly RegExp[]): Promise<void> {
  await lab.retryUntilNoProblem(
    async () => {
      const { stdout, stderr } = await kubectl(lab, ['explain', path]);
      const missing = patterns.find((pattern) => !pattern.test(stdout));
      return missing === undefined ? undefined : `no ${missing} in: ${stdout}${stderr}`;
    },
    `kubectl explain ${path}`,
    explainTimeoutMs,
  );
}

export const openApiChecks: readonly ConformanceCheck[] = [
  check('OpenAPI loses a version that is no longer served', async (lab) => {
    const crd = await installCrd(lab, [{ name: 'v1' }, { name: 'v2' }]);
    await untilPublished(lab, ['v1.Lab', 'v2.Lab']);
    const patch = [{ op: 'replace', path: '/spec/versions/1/served', value: false }];
    await lab.patch('customresourcedefinitions', crd.metadata.name, patch, { type: 'json' });
    await untilPublished(lab, ['v1.Lab'], ['v2.Lab']);
  }),
  check('OpenAPI follows the new name of a version', async (lab) => {
    const crd = await installCrd(lab, [{ name: 'v1' }, { name: 'v2' }]);
    await untilPublished(lab, ['v1.Lab', 'v2.Lab']);
    const patch = [{ op: 'replace', path: '/spec/versions/1/name', value: 'v3' }];
    await lab.patch('customresourcedefinitions', crd.metadata.name, patch, { type: 'json' });
    await untilPublished(lab, ['v1.Lab', 'v3.Lab'], ['v2.Lab']);
  }),
  check(
    'kubectl takes any field where the root preserves them',
    async (lab) => {
      await installCrd(lab, [
        { name: 'v1', schema: { ...anySchema, properties: { spec: { type: 'object' } } } },
      ]);
      await expectAccepted(lab, { any: { thing: 1 } });
      await untilExplained(lab, `labs.${crdGroupOf(lab)}`, [/KIND:\s+Lab/]);
    },
    withKubectl,
  ),
  check(
    'kubectl takes any field of an object that preserves them',
    async (lab) => {
      const schema = objectSchema({ spec: { ...anySchema, description: 'Holds a recipe' } });
      await installCrd(lab, [{ name: 'v1', schema }]);
      await expectAccepted(lab, { spec: { any: { thing: 1 } } });
      await untilExplained(lab, `labs.${crdGroupOf(lab)}.spec`, [/Holds a recipe/]);
    },
    withKubectl,
  ),
  check(
    'kubectl follows the schema of custom resources',
    async (lab) => {
      const bars = {
        type: 'array',
        items: objectSchema({ name: { type: 'string' }, age: { type: 'string' } }, { required: ['name'] }),
      };
      const level = { type: 'string', enum: ['low', 'high'] };
      const spec = objectSchema({ bars: { ...bars, description: 'Bars of the lab' }, level });
      await installCrd(lab, [{ name: 'v1', schema: objectSchema({ spec }) }]);
      await expectAccepted(lab, { spec: { bars: [{ name: 'a' }], level: 'low' } });
      await expectRefused(lab, { spec: { unknown: 1 } }, /unknown field "spec\.unknown"/);
      await expectRefused(lab, { spec: { bars: [{ age: '1' }] } }, /[Rr]equired|missing/);
      await expectRefused(lab, { spec: { level: 'none' } }, /Unsupported value: "none"/);
      const name = `labs.${crdGroupOf(lab)}`;
      await untilExplained(lab, name, [/APIVersion defines/, /Standard object's metadata/]);
      await untilExplained(lab, `${name}.metadata`, [/CreationTimestamp is a timestamp/]);
      await untilExplained(lab, `${name}.spec.bars`, [/Bars of the lab/, /age\s+<string>/]);
    },
    withKubectl,
  ),
  check(
    'kubectl takes anything without a schema',
    async (lab) => {
      await installCrd(lab, [{ name: 'v1' }]);
      await expectAccepted(lab, { any: 'thing' });
      await untilExplained(lab, `labs.${crdGroupOf(lab)}`, [/DESCRIPTION:\s+<empty>/]);
    },
    withKubectl,
  ),
  check('OpenAPI has custom resources of two groups', async (lab) => {
    await installCrd(lab, [{ name: 'v1' }]);
    const group = `${lab.id}-two.example.com`;
    const crdNames = { plural: 'cups', singular: 'cup', kind: 'Cup', listKind: 'CupList' };
    const versions = [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: anySchema } }];
    await lab.create('customresourcedefinitions', {
      metadata: { name: `cups.${group}` },
      spec: { group, scope: 'Namespaced', names: crdNames, versions },
    });
    await untilPublished(lab, ['v1.Lab']);
    await lab.retryUntilNoProblem(async () => {
      const { text } = await lab.rawRequest('GET', '/openapi/v2');
      return text.includes(`"com.example.${lab.id}-two.v1.Cup":`) ? undefined : 'v1.Cup is missing';
    }, '/openapi/v2');
  }),
  check('OpenAPI has two kinds of one group', async (lab) => {
    await installCrd(lab, [{ name: 'v1' }]);
    await installCrd(lab, [{ name: 'v1' }], { plural: 'cups' });
    await untilPublished(lab, ['v1.Lab', 'v1.Cup']);
  }),
  check('OpenAPI has two versions of one kind', async (lab) => {
    await installCrd(lab, [{ name: 'v1' }, { name: 'v2' }]);
    await untilPublished(lab, ['v1.Lab', 'v2.Lab']);
    expect((await lab.rawRequest('GET', `/apis/${crdGroupOf(lab)}`)).code, 200);
  }),
];
