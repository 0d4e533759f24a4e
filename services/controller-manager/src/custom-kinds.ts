import {
  ApiError,
  type CustomResourceDefinition,
  crdKind,
  customSubresources,
  type KindInfo,
  kindsOf,
} from '@kubelab/api';
import type { CallContext } from '@kubelab/client';
import { discoverAggregatedKinds, getAggregatedKinds, type KindHandlers } from './aggregated-kinds.js';
import type { ControllerContext } from './controller.js';

const verbs = ['create', 'delete', 'deletecollection', 'get', 'list', 'patch', 'update', 'watch'];

/** Whether `kindOfCrd` has returned this kind. */
export const isFromCrd = (kind: KindInfo): boolean => kind.verbs === verbs;

/** Returns a CRD's kind in a served version, or undefined if there is none. */
export function kindOfCrd({ spec, status }: CustomResourceDefinition): KindInfo | undefined {
  const isEstablished = (status?.conditions ?? []).some(
    (condition) => condition.type === 'Established' && condition.status === 'True',
  );
  const servedVersions = (spec?.versions ?? []).filter(({ served }) => served);
  const version = servedVersions.find(({ storage }) => storage) ?? servedVersions[0];
  if (spec === undefined || !isEstablished || version === undefined) return undefined;
  const { kind, plural, singular, listKind } = status?.acceptedNames ?? spec.names;
  return {
    group: spec.group,
    version: version.name,
    kind,
    listKind: listKind ?? `${kind}List`,
    resource: plural,
    singular: singular ?? kind.toLowerCase(),
    shortNames: [],
    categories: [],
    namespaced: spec.scope === 'Namespaced',
    verbs,
    subresources: customSubresources(version),
    schema: `custom ${spec.group}/${version.name} ${kind}`,
    createOnUpdate: false,
    hasGeneration: true,
    hasStatus: version.subresources?.status !== undefined,
  };
}

export interface ServedKinds {
  /** Built-in, custom and aggregated kinds. */
  readonly kinds: readonly KindInfo[];
  /** The `GROUP/VERSION` of each aggregated API whose kinds are unknown. */
  readonly unavailableApis: readonly string[];
  /** If the CRDs or the APIServices could not be listed, `kinds` is incomplete. */
  readonly failures: readonly ApiError[];
}

/** Reads all served kinds from the apiserver, for a search that must not miss any object. */
export async function discoverKinds(
  context: ControllerContext,
  callContext: CallContext,
): Promise<ServedKinds> {
  const failures: ApiError[] = [];
  const recordFailure = (error: unknown) => {
    if (!(error instanceof ApiError)) throw error;
    failures.push(error);
    return undefined;
  };
  const [customKinds = [], aggregated] = await Promise.all([
    readCustomKinds(context, callContext).catch(recordFailure),
    discoverAggregatedKinds(context, callContext).catch(recordFailure),
  ]);
  return {
    kinds: [...kindsOf(context.world), ...customKinds, ...(aggregated?.kinds ?? [])],
    unavailableApis: aggregated?.unavailableApis ?? [],
    failures,
  };
}

async function readCustomKinds({ client }: ControllerContext, callContext: CallContext): Promise<KindInfo[]> {
  const { items } = await client.for<CustomResourceDefinition>(crdKind).list({}, callContext);
  return items.flatMap((definition) => kindOfCrd(definition) ?? []);
}

function cachedCustomKinds(context: ControllerContext): KindInfo[] {
  return context
    .informer<CustomResourceDefinition>(crdKind, { isOptional: true })
    .list()
    .flatMap((definition) => kindOfCrd(definition) ?? []);
}

/**
 * Finds the custom or aggregated kind of an owner or dependent, regardless of the API version in the
 * reference. The result comes from caches, so a new kind may be missing.
 */
export function findCustomKind(
  context: ControllerContext,
  group: string,
  kind: string,
): KindInfo | undefined {
  return [...cachedCustomKinds(context), ...getAggregatedKinds(context).kinds].find(
    (info) => info.group === group && info.kind === kind,
  );
}

/**
 * Reports custom and aggregated kinds that appear and disappear. If the served version of a CRD changes, its
 * kind disappears and appears again.
 */
export function watchCustomKinds(context: ControllerContext, handlers: KindHandlers): void {
  getAggregatedKinds(context).subscribe(handlers);
  const kindsByCrdName = new Map<string, KindInfo>();
  const removeKind = (name: string) => {
    const kind = kindsByCrdName.get(name);
    if (kind === undefined) return;
    kindsByCrdName.delete(name);
    handlers.removed(kind);
  };
  context.informer<CustomResourceDefinition>(crdKind, { isOptional: true }).addHandlers({
    changed: (definition) => {
      const { name } = definition.metadata;
      const kind = kindOfCrd(definition);
      if (kind?.schema === kindsByCrdName.get(name)?.schema) return;
      removeKind(name);
      if (kind === undefined) return;
      kindsByCrdName.set(name, kind);
      handlers.added(kind);
    },
    deleted: ({ metadata }) => removeKind(metadata.name),
  });
}
