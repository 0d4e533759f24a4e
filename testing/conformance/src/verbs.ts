// Generic conformance checks that exercise the standard API verbs on any kind. A `Lab` is a check's API
// client. `lab.id` is the name of the check's namespace, and also labels its objects.

import { versionPath } from '@kubelab/e2e/connection';
import type { ApiObject, Manifest } from './api-object.js';
import type { Lab } from './lab.js';
import { expect, fieldAt, formatValue, including } from './match.js';
import { resourceOf } from './resources.js';

/** Describes the test object of one kind, and the changes to send. */
export interface Sample {
  readonly plural: string;
  /** Returns the manifest of the object to create. */
  readonly makeManifest: (lab: Lab) => Manifest | Promise<Manifest>;
  /** Names of the two objects that `checkEveryVerb` creates. By default they are derived from `lab.id`. */
  readonly names?: readonly [string, string];
  /** A merge patch whose fields the object must have afterwards. Default: an annotation. */
  readonly change?: Manifest;
  /** A status to write by PATCH and PUT of /status. The responses must contain it. */
  readonly status?: object;
  /** Whether requests to /status change labels and annotations too. Default: true. */
  readonly statusUpdatesMetadata?: boolean;
}

const standardVerbs = ['create', 'delete', 'deletecollection', 'get', 'list', 'patch', 'update', 'watch'];

export const testCondition = {
  type: 'LabChecked',
  status: 'True',
  reason: 'Checked',
  message: 'sent by a client',
  lastTransitionTime: '2026-01-02T03:04:05Z',
};
/** A status with one test condition, for use as `Sample.status`. */
export const testStatus = { conditions: [testCondition] };

/**
 * Checks that discovery lists the resource with all verbs, and its status subresource if the sample has a
 * status.
 */
async function checkDiscovery(lab: Lab, { plural, status }: Sample): Promise<void> {
  const { apiVersion, plural: name } = resourceOf(plural);
  const resourceList = await lab.request('GET', versionPath(apiVersion));
  const hasVerbs = (verbs: unknown) =>
    Array.isArray(verbs) && standardVerbs.every((verb) => verbs.includes(verb) || plural === 'namespaces');
  if (!including({ name })(fieldAt(resourceList, 'resources')))
    throw new Error(`discovery does not list ${name}`);
  expect(fieldAt(resourceList, 'resources'), including({ name, verbs: hasVerbs }), `discovery of ${name}`);
  if (status !== undefined)
    expect(
      fieldAt(resourceList, 'resources'),
      including({ name: `${name}/status` }),
      `discovery of ${name}/status`,
    );
}

async function createSample(
  lab: Lab,
  { plural, makeManifest, names }: Sample,
  index: 0 | 1,
): Promise<ApiObject> {
  const manifest = await makeManifest(lab);
  const name = names?.[index] ?? `${lab.id}-${'ab'[index]}`;
  const labels = { lab: lab.id, ...(manifest.metadata?.labels as object | undefined) };
  return lab.create(plural, { ...manifest, metadata: { ...manifest.metadata, name, labels } });
}

/**
 * Checks create, get, list, watch, patch, PUT, /status, delete and deletecollection of one kind, and the
 * resulting watch events.
 */
export async function checkEveryVerb(lab: Lab, sample: Sample): Promise<void> {
  const { plural, status } = sample;
  const labelSelector = `lab=${lab.id}`;
  await checkDiscovery(lab, sample);
  const firstObject = await createSample(lab, sample, 0);
  const { name } = firstObject.metadata;
  expect(await lab.read(plural, name), { metadata: { uid: firstObject.metadata.uid } });
  const { resourceVersion } = (await lab.list(plural, { labelSelector })).metadata;
  const watch = await lab.watch(plural, { labelSelector, resourceVersion });
  const secondObject = await createSample(lab, sample, 1);
  await watch.until({ type: 'ADDED', object: { metadata: { name: secondObject.metadata.name } } });
  expect(
    (await lab.listInAllNamespaces(plural, { labelSelector })).items.length,
    2,
    'the list over all namespaces',
  );

  const change = sample.change ?? { metadata: { annotations: { patched: 'yes' } } };
  expect(await lab.patch(plural, name, change), change, 'the patched object');
  await watch.until({ type: 'MODIFIED', object: change });
  await putAnnotation(lab, plural, name);
  if (status !== undefined)
    await checkStatusSubresource(lab, plural, name, status, {
      annotations: sample.statusUpdatesMetadata ?? true,
    });

  await lab.remove(plural, name);
  await watch.until({ type: 'DELETED', object: { metadata: { name } } });
  await lab.untilGone(plural, name);
  await lab.removeByLabel(plural, labelSelector);
  await lab.untilListMatches(plural, labelSelector, []);
}

async function putAnnotation(lab: Lab, plural: string, name: string): Promise<void> {
  const addAnnotation = (object: ApiObject) => ({
    ...object,
    metadata: { ...object.metadata, annotations: { ...object.metadata.annotations, put: 'yes' } },
  });
  const expectedObject = { metadata: { annotations: { put: 'yes' } } };
  expect(await lab.replace(plural, name, addAnnotation), expectedObject, 'the answer to PUT');
  expect(await lab.read(plural, name), expectedObject, 'after PUT');
}

/** Sends `status` by PATCH, with an annotation, and by PUT. Checks that both responses contain it. */
export async function checkStatusSubresource(
  lab: Lab,
  plural: string,
  name: string,
  status: object,
  { annotations = true }: { readonly annotations?: boolean } = {},
): Promise<void> {
  const subresource = { sub: 'status' };
  expect(await lab.read(plural, name, subresource), { metadata: { name } }, 'GET of /status');
  const metadata = annotations ? { metadata: { annotations: { 'lab-status': 'patched' } } } : {};
  const patched = await lab.patch(plural, name, { ...metadata, status }, subresource);
  expect(patched, { ...metadata, status }, 'PATCH of /status');
  const mergeStatus = (object: ApiObject) => ({
    ...object,
    status: { ...(object.status as object), ...status },
  });
  expect(await lab.replace(plural, name, mergeStatus, subresource), { status }, 'PUT of /status');
}

/** Checks that deletecollection with a label selector deletes only the matching objects. */
export async function checkDeleteCollection(lab: Lab, sample: Sample): Promise<void> {
  const { plural } = sample;
  const manifest = await sample.makeManifest(lab);
  const createInGroup = (name: string, group: string) =>
    lab.create(plural, {
      ...manifest,
      metadata: { ...manifest.metadata, name: `${lab.id}-${name}`, labels: { lab: lab.id, group } },
    });
  await Promise.all([createInGroup('a', 'goes'), createInGroup('b', 'goes'), createInGroup('c', 'stays')]);
  const deletionSelector = `lab=${lab.id},group=goes`;
  expect(
    (await lab.listInAllNamespaces(plural, { labelSelector: deletionSelector })).items.length,
    2,
    formatValue(deletionSelector),
  );
  await lab.removeByLabel(plural, deletionSelector);
  await lab.untilListMatches(plural, deletionSelector, []);
  expect((await lab.list(plural, { labelSelector: `lab=${lab.id}` })).items.length, 1, 'objects that stay');
}
