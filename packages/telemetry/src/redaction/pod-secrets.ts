// Finds the credentials that a pod can read, so that they can be masked in the pod's output.

import { isRecord, propertiesOf, valueAt } from '@kubelab/world/helpers';
import { isCredentialName } from './credentials.js';

/** What is known about the program that produced some output. */
export interface OutputSource {
  /** The Pod object. Undefined if it is unknown, for example because it was deleted. */
  readonly pod: unknown;
  /** The decoded values of all Secrets in secretNames(pod). Undefined if any of them is unknown. */
  readonly secretValues?: readonly string[] | undefined;
}

export function listAt(object: unknown, ...path: string[]): readonly unknown[] {
  const list = valueAt(object, ...path);
  return Array.isArray(list) ? list : [];
}

export function podContainers(pod: unknown): unknown[] {
  return ['containers', 'initContainers', 'ephemeralContainers'].flatMap((listField) =>
    listAt(pod, 'spec', listField),
  );
}

/** The Secrets that a pod's containers can read from variables and volumes. */
export function secretNames(pod: unknown): string[] {
  const envSecretNames = podContainers(pod).flatMap((container) => [
    ...listAt(container, 'env').map((variable) => valueAt(variable, 'valueFrom', 'secretKeyRef', 'name')),
    ...listAt(container, 'envFrom').map((source) => valueAt(source, 'secretRef', 'name')),
  ]);
  const volumeSecretNames = listAt(pod, 'spec', 'volumes').flatMap((volume) => [
    valueAt(volume, 'secret', 'secretName'),
    valueAt(volume, 'csi', 'nodePublishSecretRef', 'name'),
    ...listAt(volume, 'projected', 'sources').map((source) => valueAt(source, 'secret', 'name')),
  ]);
  return [...new Set([...envSecretNames, ...volumeSecretNames].filter((name) => typeof name === 'string'))];
}

/** Returns every credential that the pod was given, or undefined if some are unknown. */
export function podCredentials({ pod, secretValues }: OutputSource): string[] | undefined {
  if (!isRecord(pod) || (secretValues === undefined && secretNames(pod).length > 0)) return undefined;
  const { values, sources } = credentialVariables(pod);
  // The value of a credential from a ConfigMap or a file is not available here.
  if (sources.some((source) => valueAt(source, 'configMapKeyRef') ?? valueAt(source, 'fileKeyRef')))
    return undefined;
  return [...(secretValues ?? []), ...values];
}

/** Returns the `value` and `valueFrom` fields of the variables that are named like a credential. */
export function credentialVariables(pod: unknown): { values: string[]; sources: unknown[] } {
  const variables = podContainers(pod)
    .flatMap((container) => listAt(container, 'env').map(propertiesOf))
    .filter(({ name }) => isCredentialName(String(name)));
  return {
    values: variables.flatMap(({ value }) =>
      typeof value === 'string' && !/^(true|false|yes|no|0|1)$/i.test(value) ? value : [],
    ),
    sources: variables.flatMap(({ valueFrom }) => valueFrom ?? []),
  };
}
