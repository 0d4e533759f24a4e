// Handles objects in a failover test's manifests whose kind the cluster does not serve.

import { kinds as builtInKinds, type KubeObject } from '@kubelab/api';
import { faultCrd } from '@kubelab/chaos';
import { UsageError } from '@kubelab/terminal';
import { valueAt } from '@kubelab/world/helpers';
import type { FailoverTest } from '../contract.js';
import { builtInKind, hooksOf } from '../file/manifests.js';
import { titleOf } from './objects.js';

/** Returns the objects whose kind is neither built in nor defined by the manifests. */
export function objectsWithoutCrd(objects: readonly KubeObject[]): KubeObject[] {
  const definedKinds = [faultCrd, ...objects]
    .filter(({ kind }) => kind === 'CustomResourceDefinition')
    .map(({ spec }) => `${valueAt(spec, 'group')}/${valueAt(spec, 'names', 'kind')}`);
  return objects.filter(
    (object) =>
      builtInKind(object) === undefined && !definedKinds.includes(`${groupOf(object)}/${object.kind}`),
  );
}

/**
 * Throws UsageError if a new cluster would not know an object's kind and the object cannot be skipped. Does
 * nothing if there is a pre-install hook Job, which might install more CRDs.
 */
export function requireKnownKinds(test: FailoverTest): void {
  if (test.objects.some((object) => object.kind === 'Job' && hooksOf(object).includes('pre-install'))) return;
  for (const object of objectsWithoutCrd(test.objects)) requireSkippable(test, object);
}

/** Throws UsageError unless the object is a custom resource and the test sets `skipUnknownKinds`. */
export function requireSkippable({ skipsUnknownKinds }: FailoverTest, object: KubeObject): void {
  const mistake = describeInvalidType(object);
  if (mistake !== undefined) throw new UsageError(`${titleOf(object)}: ${mistake}`);
  if (!skipsUnknownKinds)
    throw new UsageError(
      `${titleOf(object)}: ${noMatchText(object)}; add its CRD to manifests, remove the object, or set skipUnknownKinds: true`,
    );
}

/** Describes an unknown kind that cannot be a custom resource, and so is misspelled or was removed. */
export function describeInvalidType(object: KubeObject): string | undefined {
  const group = groupOf(object);
  if (group.includes('.') && !builtInKinds.some((info) => info.group === group)) return undefined;
  const servedKind = builtInKinds.find(({ kind }) => kind === object.kind);
  const apiVersion = [servedKind?.group, servedKind?.version].filter(Boolean).join('/');
  return `${noMatchText(object)}; ${servedKind ? `use ${apiVersion}` : 'correct or remove the object'}`;
}

function noMatchText({ kind, apiVersion }: KubeObject): string {
  return `no matches for kind "${kind}" in version "${apiVersion}"`;
}

function groupOf({ apiVersion }: KubeObject): string {
  return apiVersion.split('/').at(-2) ?? '';
}
