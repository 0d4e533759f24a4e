// Conformance checks for API discovery and paginated lists. Each check receives a `Lab`: an API client with a
// separate namespace. A check that needs `patience` takes minutes, and runs only with --slow.

import type { ApiObjectList } from '../api-object.js';
import { type ConformanceCheck, checkFactoryFor } from '../contract.js';
import { crdGroupOf, installCrd } from '../custom-resources.js';
import type { Lab } from '../lab.js';
import { absent, expect, fieldAt, including } from '../match.js';
import { resourceOf } from '../resources.js';
import { podTemplate } from '../samples.js';

const check = checkFactoryFor('api-machinery');
const aggregatedAccept = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList';

async function listGroups(
  lab: Lab,
): Promise<{ name: string; versions: unknown[]; preferredVersion: unknown }[]> {
  const groups = fieldAt(await lab.request('GET', '/apis'), 'groups');
  if (!Array.isArray(groups) || groups.length === 0) throw new Error('/apis lists no groups');
  return groups;
}

/** Requests aggregated discovery from /api or /apis. Returns the API groups. */
async function discover(lab: Lab, path: string, accept = aggregatedAccept): Promise<unknown> {
  const list = await lab.request('GET', path, { headers: { Accept: accept } });
  expect(list, { kind: 'APIGroupDiscoveryList', apiVersion: 'apidiscovery.k8s.io/v2' });
  return fieldAt(list, 'items');
}

function hasResource(group: string | undefined, version: string, resource: string) {
  return including({
    metadata: { name: group ?? absent },
    versions: including({ version, resources: including({ resource }) }),
  });
}

async function checkCrdIsDiscovered(lab: Lab, accept: string): Promise<void> {
  // The CRD defines the resource `labs` in an API group that is unique to this check.
  await installCrd(lab, [{ name: 'v1' }]);
  await lab.retryUntilNoProblem(async () => {
    const list = await discover(lab, '/apis', accept);
    return hasResource(crdGroupOf(lab), 'v1', 'labs')(list) ? undefined : 'labs are not listed';
  }, 'aggregated discovery');
}

/** An Accept header that prefers aggregated discovery v2, and falls back to v2beta1 and to plain JSON. */
const clientAccept = `${aggregatedAccept},application/json;g=apidiscovery.k8s.io;v=v2beta1;as=APIGroupDiscoveryList,application/json`;

/** Follows the continue tokens, and returns all pages of a list. */
async function listPages(lab: Lab, plural: string, limit: number): Promise<ApiObjectList[]> {
  const pages: ApiObjectList[] = [];
  let continueToken: string | undefined;
  do {
    const page = await lab.list(plural, { limit, continue: continueToken });
    pages.push(page);
    continueToken = page.metadata.continue;
  } while (continueToken);
  return pages;
}

export const discoveryChecks: readonly ConformanceCheck[] = [
  check('webhook configurations are in discovery', async (lab) => {
    const names = ['mutatingwebhookconfigurations', 'validatingwebhookconfigurations'];
    expect(await listGroups(lab), including({ name: 'admissionregistration.k8s.io' }));
    const list = await lab.request('GET', '/apis/admissionregistration.k8s.io/v1');
    for (const name of names) expect(fieldAt(list, 'resources'), including({ name }));
  }),
  check('two requests of a client discover everything', async (lab) => {
    expect(await discover(lab, '/api', clientAccept), hasResource(undefined, 'v1', 'pods'));
    const list = await discover(lab, '/apis', clientAccept);
    // Other checks create and delete custom resources concurrently.
    for (const { name } of await listGroups(lab))
      if (!name.endsWith('.example.com')) expect(list, including({ metadata: { name } }), name);
  }),
  check('a client discovers a new custom resource', (lab) => checkCrdIsDiscovered(lab, clientAccept)),
  check('aggregated discovery has the built-in resources', async (lab) => {
    expect(await discover(lab, '/api'), hasResource(undefined, 'v1', 'configmaps'));
    const list = await discover(lab, '/apis');
    for (const plural of ['deployments', 'jobs', 'ingresses', 'leases', 'storageclasses']) {
      const [group, version = ''] = resourceOf(plural).apiVersion.split('/');
      expect(list, hasResource(group, version, plural), plural);
    }
  }),
  check('aggregated discovery has a new custom resource', (lab) =>
    checkCrdIsDiscovered(lab, aggregatedAccept),
  ),
  check('definitions of custom resources are in discovery', async (lab) => {
    expect(await listGroups(lab), including({ name: 'apiextensions.k8s.io' }));
    expect(await lab.request('GET', '/apis/apiextensions.k8s.io'), {
      versions: including({ version: 'v1' }),
    });
    const list = await lab.request('GET', '/apis/apiextensions.k8s.io/v1');
    expect(fieldAt(list, 'resources'), including({ name: 'customresourcedefinitions' }));
  }),
  check('every group lists resources in its preferred version', async (lab) => {
    for (const { name, preferredVersion } of await listGroups(lab)) {
      const groupVersion = String(fieldAt(preferredVersion, 'groupVersion'));
      const response = await lab.rawRequest('GET', `/apis/${groupVersion}`);
      // Another check's custom resource may have been deleted meanwhile.
      if (response.code === 404 && name.endsWith('.example.com')) continue;
      expect(response.body, { groupVersion, resources: including({ name: /./ }) }, name);
    }
  }),
  check('a preferred version is one of its group', async (lab) => {
    for (const { name } of await listGroups(lab)) {
      const { body, code } = await lab.rawRequest('GET', `/apis/${name}`);
      if (code === 404 && name.endsWith('.example.com')) continue;
      const version = fieldAt(body, 'preferredVersion.version');
      expect(fieldAt(body, 'versions'), including({ version }), name);
    }
  }),
  check('the version is made of numbers', async (lab) => {
    expect(await lab.request('GET', '/version'), { major: /^\d+$/, minor: /^\d+$/ });
  }),
  check('a review has no table', async (lab) => {
    const { apiVersion, kind } = { apiVersion: 'authorization.k8s.io/v1', kind: 'SelfSubjectAccessReview' };
    const response = await lab.rawRequest('POST', `/apis/${apiVersion}/selfsubjectaccessreviews`, {
      body: { apiVersion, kind, spec: { resourceAttributes: { verb: 'get', resource: 'pods' } } },
      headers: { Accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' },
    });
    expect(response.code, 406, 'the code');
  }),
  check('a list comes in chunks of one version', async (lab) => {
    const names = Array.from({ length: 120 }, (_, index) => `one-${String(index).padStart(4, '0')}`);
    for (let batchStart = 0; batchStart < names.length; batchStart += 20)
      await Promise.all(
        names
          .slice(batchStart, batchStart + 20)
          .map((name) => lab.create('podtemplates', { metadata: { name }, template: podTemplate('one') })),
      );
    const pages = await listPages(lab, 'podtemplates', 17);
    const [firstPage] = pages;
    let remainingCount = names.length;
    for (const { items, metadata } of pages) {
      remainingCount -= items.length;
      expect(items.length, Math.min(17, items.length + remainingCount), 'items of a chunk');
      expect(metadata, {
        resourceVersion: firstPage?.metadata.resourceVersion,
        remainingItemCount: remainingCount || absent,
      });
    }
    const listedNames = pages.flatMap(({ items }) => items.map(({ metadata }) => metadata.name));
    expect(listedNames, names, 'the order');
    expect((await lab.list('podtemplates')).items.length, names.length, 'a list without a limit');
  }),
  check(
    'an expired list continuation returns a new token',
    async (lab) => {
      const names = ['a', 'b', 'c', 'd'];
      for (const name of names)
        await lab.create('podtemplates', { metadata: { name }, template: podTemplate('one') });
      const path = lab.path('podtemplates');
      const firstPage = await lab.list('podtemplates', { limit: 1 });
      const oldToken = firstPage.metadata.continue;
      let newToken: unknown;
      await lab.retryUntilNoProblem(
        async () => {
          await lab.sleep(10_000);
          const { code, body } = await lab.rawRequest('GET', path, {
            query: { limit: 1, continue: oldToken },
          });
          newToken = fieldAt(body, 'metadata.continue');
          return code === 410 ? undefined : `still ${code}`;
        },
        'the token',
        900_000,
      );
      const remainingList = await lab.list('podtemplates', { continue: String(newToken) });
      expect(
        remainingList.items.map(({ metadata }) => metadata.name),
        ['b', 'c', 'd'],
      );
    },
    { needs: ['patience'], limitMs: 960_000 },
  ),
];
