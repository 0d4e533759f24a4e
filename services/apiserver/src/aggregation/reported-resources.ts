import { isObject } from '@kubelab/api';

/** A resource in aggregated discovery (apidiscovery.k8s.io/v2, APIResourceDiscovery). */
type DiscoveredResource = Record<string, unknown> & { subresources?: object[] };

const textOf = (value: unknown): string => (typeof value === 'string' ? value : '');

/**
 * Converts the APIResourceList of an extension server to the form of aggregated discovery. Returns undefined
 * if the document has another form.
 */
export function resourcesOf(
  document: unknown,
  { group, version }: { readonly group: string; readonly version: string },
): readonly object[] | undefined {
  if (!isObject(document) || document.kind !== 'APIResourceList' || !Array.isArray(document.resources))
    return undefined;
  const resourcesByName = new Map<string, DiscoveredResource>();
  const apiResources = document.resources.filter(isObject).filter(({ name }) => typeof name === 'string');
  const responseKind = (reported: Record<string, unknown>) => ({
    group: textOf(reported.group) || group,
    version: textOf(reported.version) || version,
    kind: textOf(reported.kind),
  });
  const scope = (reported: Record<string, unknown>) =>
    reported.namespaced === true ? 'Namespaced' : 'Cluster';
  const isSubresource = ({ name }: Record<string, unknown>) => textOf(name).includes('/');
  for (const reported of apiResources.filter((resource) => !isSubresource(resource)))
    resourcesByName.set(textOf(reported.name), {
      resource: textOf(reported.name),
      responseKind: responseKind(reported),
      scope: scope(reported),
      singularResource: textOf(reported.singularName),
      verbs: reported.verbs ?? [],
      ...(reported.shortNames === undefined ? {} : { shortNames: reported.shortNames }),
      ...(reported.categories === undefined ? {} : { categories: reported.categories }),
    });
  for (const reported of apiResources.filter(isSubresource)) {
    const [resource = '', subresource = ''] = textOf(reported.name).split('/');
    // A subresource can exist without its resource.
    const parent = resourcesByName.get(resource) ?? {
      resource,
      scope: scope(reported),
      singularResource: '',
      verbs: [],
    };
    resourcesByName.set(resource, parent);
    const entry = { subresource, responseKind: responseKind(reported), verbs: reported.verbs ?? [] };
    parent.subresources = [...(parent.subresources ?? []), entry];
  }
  return [...resourcesByName.values()];
}
