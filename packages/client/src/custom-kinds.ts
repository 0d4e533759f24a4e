import {
  ApiError,
  type CustomResourceDefinition,
  crdKind,
  groupVersionOf,
  type KindInfo,
} from '@kubelab/api';
import { propertiesOf } from '@kubelab/world/helpers';
import type { CallContext, Client, ListOptions } from './client.js';

/** Asks the API's discovery. A 404 for a list alone does not prove that there are no objects. */
export async function isKindServed(client: Client, kind: KindInfo, context?: CallContext): Promise<boolean> {
  try {
    const path = `/${kind.group === '' ? 'api' : 'apis'}/${groupVersionOf(kind)}`;
    const { resources } = propertiesOf(await client.read(path, {}, context));
    return Array.isArray(resources) && resources.some((entry) => propertiesOf(entry).name === kind.resource);
  } catch (error) {
    if (error instanceof ApiError && error.code === 404) return false;
    throw error;
  }
}

/** Finds a custom kind for which `matches` is true. Prefers the version in which objects are stored. */
export async function findCustomKind(
  client: Client,
  matches: (kind: KindInfo) => boolean,
  options: ListOptions = {},
): Promise<KindInfo | undefined> {
  const { items } = await client.for<CustomResourceDefinition>(crdKind).list(options);
  return items.flatMap(servedKindsOf).find(matches);
}

function servedKindsOf({ spec }: CustomResourceDefinition): KindInfo[] {
  const { group = '', scope, names, versions = [] } = spec ?? {};
  if (names === undefined) return [];
  const { kind, listKind, plural, singular, shortNames, categories } = names;
  const servedVersions = versions.filter((version) => version.served);
  return servedVersions
    .toSorted((a, b) => Number(b.storage) - Number(a.storage))
    .map((version) => ({
      group,
      version: version.name,
      kind,
      listKind: listKind ?? `${kind}List`,
      resource: plural,
      singular: singular ?? kind.toLowerCase(),
      shortNames: shortNames ?? [],
      categories: categories ?? [],
      namespaced: scope === 'Namespaced',
      // Clients do not need these fields. The apiserver derives them from the CRD.
      verbs: [],
      subresources: [],
      schema: '',
      createOnUpdate: false,
      hasGeneration: true,
      hasStatus: version.subresources?.status !== undefined,
    }));
}
