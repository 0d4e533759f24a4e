import {
  findKind,
  type KindInfo,
  type KubeObject,
  type MatchResources,
  matchesSelector,
  namespaceKind,
  type ParamKind,
  type ParamRef,
  reviewKinds,
} from '@kubelab/api';
import { fromJson } from '@kubelab/api/cel';
import { CachedObjectReader } from '../../storage/cached-object-reader.js';
import type { PluginDependencies, ReviewedAttributes } from '../contract.js';
import { EquivalentKinds } from './equivalent-kinds.js';
import { authorizerValues, type CelVariables } from './expressions.js';
import { matchCriteriaOf, matchRequest } from './match.js';
import { buildAdmissionRequest } from './review.js';

/** The common fields of validating and mutating policies. */
export interface Policy extends KubeObject {
  readonly spec?: { readonly matchConstraints?: MatchResources; readonly paramKind?: ParamKind };
}

export interface Binding extends KubeObject {
  readonly spec?: {
    readonly policyName?: string;
    readonly matchResources?: MatchResources;
    readonly paramRef?: ParamRef;
  };
}

/** A binding that selects a request, with its policy. */
export interface PolicyMatch<P, B> {
  readonly policy: P;
  readonly binding: B;
  /** The version in which the policy wants to see the objects. */
  readonly matchedKind: KindInfo;
}

/**
 * Finds the validating or mutating admission policies that apply to a request, and the inputs of their CEL
 * expressions.
 */
export class BoundPolicies<P extends Policy, B extends Binding> {
  readonly #dependencies: PluginDependencies;
  readonly #lookup: CachedObjectReader;
  readonly #equivalentKinds: EquivalentKinds;
  readonly #policyKind: KindInfo;
  readonly #bindingKind: KindInfo;

  constructor(dependencies: PluginDependencies, policyKind: KindInfo, bindingKind: KindInfo) {
    this.#dependencies = dependencies;
    this.#lookup = new CachedObjectReader(dependencies.storage);
    this.#equivalentKinds = new EquivalentKinds(dependencies.groupVersions);
    this.#policyKind = policyKind;
    this.#bindingKind = bindingKind;
  }

  /** Returns the bindings that select a request, sorted by policy name, then by binding name. */
  async select(attributes: ReviewedAttributes): Promise<PolicyMatch<P, B>[]> {
    // Review kinds such as TokenReview are exempt, so that no policy can break authentication and
    // authorization.
    if (reviewKinds.includes(attributes.kind)) return [];
    const bindings = sortByName(await this.#lookup.list<B>(this.#bindingKind));
    if (bindings.length === 0) return [];
    const getNamespaceLabels = async (name: string) =>
      (await this.#lookup.get(namespaceKind, '', name))?.metadata.labels ?? {};
    const lookups = { getNamespaceLabels, equivalents: this.#equivalentKinds };
    const matches: PolicyMatch<P, B>[] = [];
    for (const policy of sortByName(await this.#lookup.list<P>(this.#policyKind))) {
      const policyBindings = bindings.filter(({ spec }) => spec?.policyName === policy.metadata.name);
      const { matchConstraints = {} } = policy.spec ?? {};
      if (policyBindings.length === 0) continue;
      const matchedKind = await matchRequest(attributes, matchCriteriaOf(matchConstraints), lookups);
      if (matchedKind === undefined) continue;
      for (const binding of policyBindings) {
        const { matchResources } = binding.spec ?? {};
        if (
          matchResources === undefined ||
          (await matchRequest(attributes, matchCriteriaOf(matchResources), lookups)) !== undefined
        )
          matches.push({ policy, binding, matchedKind });
      }
    }
    return matches;
  }

  /** Returns the values of all CEL variables except `object`, `oldObject`, `params` and `variables`. */
  async celVariables(attributes: ReviewedAttributes, matchedKind: KindInfo): Promise<CelVariables> {
    const { kind, object } = attributes;
    const { namespace } = object.metadata;
    const isInNamespace = kind.namespaced && namespace !== undefined;
    return {
      ...authorizerValues(this.#dependencies.authorizer, attributes, matchedKind),
      request: fromJson(buildAdmissionRequest(attributes, matchedKind)),
      namespaceObject: isInNamespace ? fromJson(await this.#lookup.get(namespaceKind, '', namespace)) : null,
    };
  }

  /**
   * Returns an error message if the policy's `paramKind` is unknown, in which case none of its bindings can
   * be evaluated.
   */
  configurationError({ spec }: P): string | undefined {
    const { paramKind } = spec ?? {};
    return paramKind && parameterKind(this.#dependencies, paramKind) === undefined
      ? unknownKindMessage(paramKind)
      : undefined;
  }

  /**
   * Returns the parameters for which the policy is evaluated, or the reason why they cannot be determined.
   */
  async resolveParams(
    { object }: ReviewedAttributes,
    { policy, binding }: PolicyMatch<P, B>,
  ): Promise<readonly (KubeObject | null)[] | string> {
    const { paramKind } = policy.spec ?? {};
    const { paramRef } = binding.spec ?? {};
    if (paramKind === undefined || paramRef === undefined) return [null];
    const kind = parameterKind(this.#dependencies, paramKind);
    if (kind === undefined) return unknownKindMessage(paramKind);
    if (!kind.namespaced && paramRef.namespace)
      return 'paramRef.namespace must not be provided for a cluster-scoped `paramKind`';
    const namespace = kind.namespaced ? (paramRef.namespace ?? object.metadata.namespace ?? '') : '';
    if (kind.namespaced && namespace === '')
      return 'cannot use namespaced paramRef in policy binding that matches cluster-scoped resources';
    const paramObjects = await this.#findParams(kind, namespace, paramRef);
    if (paramObjects.length > 0) return paramObjects;
    if (paramRef.parameterNotFoundAction === 'Allow') return [];
    return 'no params found for policy binding with `Deny` parameterNotFoundAction';
  }

  async #findParams(
    kind: KindInfo,
    namespace: string,
    { name, selector }: ParamRef,
  ): Promise<readonly KubeObject[]> {
    if (name !== undefined && name !== '') {
      const param = await this.#lookup.get<KubeObject>(kind, namespace, name);
      return param === undefined ? [] : [param];
    }
    const candidates = await this.#lookup.list(kind, kind.namespaced ? namespace : undefined);
    return candidates.filter(({ metadata }) => matchesSelector(selector, metadata.labels ?? {}));
  }
}

export function parameterKind(
  { customKind }: PluginDependencies,
  { apiVersion = '', kind = '' }: ParamKind,
): KindInfo | undefined {
  const [version = '', group = ''] = apiVersion.split('/').reverse();
  return findKind({ group, version, kind }) ?? customKind?.(group, version, kind);
}

function unknownKindMessage({ apiVersion = '', kind = '' }: ParamKind): string {
  return `failed to find resource referenced by paramKind: '${apiVersion.includes('/') ? '' : '/'}${apiVersion}, Kind=${kind}'`;
}

function sortByName<T extends KubeObject>(objects: readonly T[]): T[] {
  return [...objects].sort((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1));
}
