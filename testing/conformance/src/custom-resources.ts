// Helpers for conformance checks that need a CRD. The test resource is called `labs`, in an API group that is
// unique to each check. `lab` is the check's API client.

import type { ApiObject, Manifest } from './api-object.js';
import type { Lab } from './lab.js';
import { including } from './match.js';

export interface CrdVersion {
  readonly name: string;
  readonly served?: boolean;
  readonly storage?: boolean;
  readonly schema?: object;
  readonly [field: string]: unknown;
}

/** A schema that allows any field and prunes nothing. */
export const anySchema = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };

/** The API group of a check's custom resources. */
export function crdGroupOf({ id }: Lab): string {
  return `${id}.example.com`;
}

/**
 * A CRD for `labs.GROUP` with kind Lab. The first version is stored, and all are served, unless a
 * version overrides that.
 */
export function crdManifest(
  lab: Lab,
  versions: readonly CrdVersion[],
  spec: object = {},
  plural = 'labs',
): Manifest {
  const kind = plural[0]?.toUpperCase() + plural.slice(1, -1);
  const group = crdGroupOf(lab);
  return {
    metadata: { name: `${plural}.${group}`, labels: { lab: lab.id } },
    spec: {
      group,
      scope: 'Namespaced',
      names: { plural, singular: plural.slice(0, -1), kind, listKind: `${kind}List` },
      versions: versions.map(({ schema = anySchema, ...version }, index) => ({
        served: true,
        storage: index === 0,
        schema: { openAPIV3Schema: schema },
        ...version,
      })),
      ...spec,
    },
  };
}

/**
 * Creates a CRD and waits until its first version is served. Afterwards, the methods of `lab` accept the new
 * plural.
 */
export async function installCrd(
  lab: Lab,
  versions: readonly CrdVersion[],
  { plural = 'labs', ...spec }: { readonly plural?: string; readonly [field: string]: unknown } = {},
): Promise<ApiObject> {
  const manifest = crdManifest(lab, versions, spec, plural);
  const crd = await lab.create('customresourcedefinitions', manifest);
  await untilEstablished(lab, crd.metadata.name);
  useCrdVersion(lab, versions[0]?.name ?? 'v1', plural);
  await lab.retryUntilNoProblem(async () => {
    const { code } = await lab.rawRequest('GET', lab.path(plural));
    return code === 200 ? undefined : `answers ${code}`;
  }, plural);
  return crd;
}

/** Makes later requests of `lab` use this API version of the custom resource. */
export function useCrdVersion(lab: Lab, version: string, plural = 'labs'): void {
  const kind = plural[0]?.toUpperCase() + plural.slice(1, -1);
  lab.registerResource({ plural, apiVersion: `${crdGroupOf(lab)}/${version}`, kind, namespaced: true });
}

export async function untilEstablished(lab: Lab, name: string): Promise<void> {
  const isEstablished = including({ type: 'Established', status: 'True' });
  await lab.untilMatches('customresourcedefinitions', name, { status: { conditions: isEstablished } });
}

export function objectSchema(properties: object, extraFields: object = {}): object {
  return { type: 'object', properties, ...extraFields };
}
