import { isObject } from '@kubelab/api';

/** A resource in aggregated discovery (apidiscovery.k8s.io/v2, APIResourceDiscovery). */
type DiscoveredResource = Record<string, unknown> & { subresources?: object[] };

const textOf = (value: unknown): string => (typeof value === 'string' ? value : '');

/**
 * Converts the APIResourceList of an extension server to the form of aggregated discovery. Returns undefined
 * if the document has another form.
 */
export function toDiscoveredResources(
  document: unknown,
  { group, version }: { readonly group: string; readonly version: string },
): readonly object[] | undefined {
  if (!isObject(document) || document.kind !== 'APIResourceList' || !Array.isArray(document.resources))
    return undefined;
  const resourcesByName = new Map<string, DiscoveredResource>();
  const apiResources = document.resources.filter(isObject).filter(({ name }) => typeof name === 'string');
  const responseKindOf = (apiResource: Record<string, unknown>) => ({
    group: textOf(apiResource.group) || group,
    version: textOf(apiResource.version) || version,
    kind: textOf(apiResource.kind),
  });
  const scope = (apiResource: Record<string, unknown>) =>
    apiResource.namespaced === true ? 'Namespaced' : 'Cluster';
  const isSubresource = ({ name }: Record<string, unknown>) => textOf(name).includes('/');
  for (const apiResource of apiResources.filter((resource) => !isSubresource(resource)))
    resourcesByName.set(textOf(apiResource.name), {
      resource: textOf(apiResource.name),
      responseKind: responseKindOf(apiResource),
      scope: scope(apiResource),
      singularResource: textOf(apiResource.singularName),
      verbs: apiResource.verbs ?? [],
      ...(apiResource.shortNames === undefined ? {} : { shortNames: apiResource.shortNames }),
      ...(apiResource.categories === undefined ? {} : { categories: apiResource.categories }),
    });
  for (const apiResource of apiResources.filter(isSubresource)) {
    const [resource = '', subresource = ''] = textOf(apiResource.name).split('/');
    // A subresource can exist without its resource.
    const parent = resourcesByName.get(resource) ?? {
      resource,
      scope: scope(apiResource),
      singularResource: '',
      verbs: [],
    };
    resourcesByName.set(resource, parent);
    const entry = { subresource, responseKind: responseKindOf(apiResource), verbs: apiResource.verbs ?? [] };
    parent.subresources = [...(parent.subresources ?? []), entry];
  }
  return [...resourcesByName.values()];
}
