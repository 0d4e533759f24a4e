import {
  aggregatedRules,
  type ClusterRole,
  type ClusterRoleBinding,
  clusterRoleBindingKind,
  clusterRoleKind,
  type KindInfo,
  type PolicyRule,
  roleBindingKind,
  roleKind,
  type Subject,
} from '@kubelab/api';
import type { UserInfo } from '../request/scope.js';
import { objectKeyText } from '../storage/keys.js';
import type { Storage } from '../storage/storage.js';
import type { Attributes, Decision } from './attributes.js';

/** A binding, and the subject in it that matches a user. */
interface BoundSubject {
  readonly binding: ClusterRoleBinding;
  readonly subject: Subject;
}

/** Bindings of one scope, indexed by subject: `User/ann`, `Group/devs`. */
type SubjectIndex = ReadonlyMap<string, readonly BoundSubject[]>;

/**
 * RBAC allows the rules of bound roles, and has no opinion on other requests
 * (https://kubernetes.io/docs/reference/access-authn-authz/rbac/). Bindings are indexed by subject, so a
 * request checks only the bindings of its user and groups. The index is rebuilt after a binding has changed.
 */
export class Rbac {
  readonly #storage: Storage;
  #clusterCache: { readonly builtFrom: unknown; readonly index: SubjectIndex } | undefined;
  #namespaceCache:
    | { readonly builtFrom: unknown; readonly byNamespace: ReadonlyMap<string, SubjectIndex> }
    | undefined;

  constructor(storage: Storage) {
    this.#storage = storage;
  }

  authorize(user: UserInfo, attributes: Attributes): Decision {
    const errors: string[] = [];
    const namespace = 'path' in attributes ? '' : attributes.namespace;
    for (const boundSubject of this.#bindingsFor(user, namespace)) {
      const rules = this.#rulesOf(boundSubject.binding, errors);
      if (!rules.some((rule) => ruleAllows(rule, attributes))) continue;
      return { allowed: true, reason: `RBAC: allowed by ${describeBinding(boundSubject)}` };
    }
    if (errors.length === 0) return { allowed: false, reason: '' };
    return { allowed: false, reason: `RBAC: ${joinErrors(errors)}` };
  }

  /** Returns all rules of a user in a namespace, and an error for each bound role that does not exist. */
  rulesFor(user: UserInfo, namespace: string): { rules: PolicyRule[]; errors: string[] } {
    const errors: string[] = [];
    const rules = this.#bindingsFor(user, namespace).flatMap(({ binding }) => this.#rulesOf(binding, errors));
    return { rules, errors };
  }

  /**
   * Returns the rules of a role, or undefined if it does not exist. `namespace` is ignored for a ClusterRole.
   */
  roleRules(
    ref: { readonly kind: string; readonly name: string },
    namespace: string,
  ): readonly PolicyRule[] | undefined {
    const isClusterRole = ref.kind === 'ClusterRole';
    const kind = isClusterRole ? clusterRoleKind : roleKind;
    const key = objectKeyText(kind, isClusterRole ? '' : namespace, ref.name);
    const storedRole = this.#storage.cache(kind).get(key);
    if (storedRole === undefined) return undefined;
    const { rules } = storedRole.object as ClusterRole;
    return rules ?? [];
  }

  /** Returns the rules that an aggregated role should contain, or undefined for other roles. */
  aggregatedRulesOf(role: ClusterRole): readonly PolicyRule[] | undefined {
    const clusterRoles = this.#storage.cache(clusterRoleKind).all();
    return aggregatedRules(
      role,
      clusterRoles.map(({ object }) => object as ClusterRole),
    );
  }

  #rulesOf({ roleRef, metadata }: ClusterRoleBinding, errors: string[]): readonly PolicyRule[] {
    const rules = this.roleRules(roleRef, metadata.namespace ?? '');
    if (rules !== undefined) return rules;
    const kind = roleRef.kind === 'ClusterRole' ? 'clusterrole' : 'role';
    const error = `${kind}.rbac.authorization.k8s.io "${roleRef.name}" not found`;
    if (!errors.includes(error)) errors.push(error);
    return [];
  }

  /** Cluster-wide bindings first, like in Kubernetes. */
  #bindingsFor(user: UserInfo, namespace: string): BoundSubject[] {
    const indexes = [this.#clusterIndex(), ...(namespace === '' ? [] : [this.#namespaceIndex(namespace)])];
    const subjectKeys = [`User/${user.name}`, ...new Set(user.groups.map((group) => `Group/${group}`))];
    return indexes.flatMap((index) => {
      const matches = subjectKeys.flatMap((name) => index?.get(name) ?? []);
      // Remove duplicates: a binding may name both the user and their groups.
      return matches.filter(
        ({ binding }, at) => matches.findIndex((other) => other.binding === binding) === at,
      );
    });
  }

  #clusterIndex(): SubjectIndex {
    const storedBindings = this.#storage.cache(clusterRoleBindingKind).all();
    if (this.#clusterCache?.builtFrom !== storedBindings)
      this.#clusterCache = { builtFrom: storedBindings, index: indexBySubject(bindingsOf(storedBindings)) };
    return this.#clusterCache.index;
  }

  #namespaceIndex(namespace: string): SubjectIndex | undefined {
    const storedBindings = this.#storage.cache(roleBindingKind).all();
    if (this.#namespaceCache?.builtFrom !== storedBindings) {
      const bindingsByNamespace = new Map<string, ClusterRoleBinding[]>();
      for (const binding of bindingsOf(storedBindings)) {
        const bindingNamespace = binding.metadata.namespace ?? '';
        bindingsByNamespace.set(bindingNamespace, [
          ...(bindingsByNamespace.get(bindingNamespace) ?? []),
          binding,
        ]);
      }
      const byNamespace = new Map(
        [...bindingsByNamespace].map(([name, bindings]) => [name, indexBySubject(bindings)]),
      );
      this.#namespaceCache = { builtFrom: storedBindings, byNamespace };
    }
    return this.#namespaceCache.byNamespace.get(namespace);
  }
}

function bindingsOf(stored: readonly { readonly object: unknown }[]): ClusterRoleBinding[] {
  return stored.map(({ object }) => object as ClusterRoleBinding);
}

function indexBySubject(bindings: readonly ClusterRoleBinding[]): SubjectIndex {
  const index = new Map<string, BoundSubject[]>();
  for (const binding of bindings)
    for (const subject of binding.subjects ?? []) {
      const key = subjectKey(subject, binding.metadata.namespace ?? '');
      if (key !== undefined) index.set(key, [...(index.get(key) ?? []), { binding, subject }]);
    }
  return index;
}

function subjectKey(subject: Subject, namespace: string): string | undefined {
  if (subject.kind === 'User' || subject.kind === 'Group') return `${subject.kind}/${subject.name}`;
  const subjectNamespace = subject.namespace || namespace;
  // A service account without a namespace in a ClusterRoleBinding matches nobody.
  return subjectNamespace === ''
    ? undefined
    : `User/system:serviceaccount:${subjectNamespace}:${subject.name}`;
}

function describeBinding({ binding, subject }: BoundSubject): string {
  const { name, namespace } = binding.metadata;
  const { kind, name: role } = binding.roleRef;
  const bindingText =
    namespace === undefined ? `ClusterRoleBinding "${name}"` : `RoleBinding "${name}/${namespace}"`;
  const subjectNamespace = subject.namespace ?? namespace ?? '';
  const subjectText =
    subject.kind === 'ServiceAccount'
      ? `ServiceAccount "${subject.name}/${subjectNamespace}"`
      : `${subject.kind} "${subject.name}"`;
  return `${bindingText} of ${kind} "${role}" to ${subjectText}`;
}

export function ruleAllows(rule: PolicyRule, attributes: Attributes): boolean {
  if (!includesOrWildcard(rule.verbs, attributes.verb)) return false;
  if ('path' in attributes) return allowsPath(rule, attributes.path);
  const { group, resource, subresource, name } = attributes;
  const resourcePath = subresource === '' ? resource : `${resource}/${subresource}`;
  const resourceMatches =
    includesOrWildcard(rule.resources, resourcePath) ||
    (subresource !== '' && rule.resources?.includes(`*/${subresource}`) === true);
  const nameMatches = (rule.resourceNames ?? []).length === 0 || rule.resourceNames?.includes(name) === true;
  return includesOrWildcard(rule.apiGroups, group) && resourceMatches && nameMatches;
}

/** A pattern that ends with asterisks matches all paths with that prefix. */
export function allowsPath({ nonResourceURLs = [] }: PolicyRule, path: string): boolean {
  return nonResourceURLs.some((pattern) =>
    pattern.endsWith('*') ? path.startsWith(pattern.replace(/(?<!\*)\*+$/, '')) : pattern === path,
  );
}

/** Formats several errors like Kubernetes: `[first, second]`. */
export function joinErrors(errors: readonly string[]): string {
  return errors.length > 1 ? `[${errors.join(', ')}]` : errors.join();
}

function includesOrWildcard(list: readonly string[] | undefined, value: string): boolean {
  return list?.includes('*') === true || list?.includes(value) === true;
}

/** Whether objects of this kind grant permissions. Writing them is checked for escalation. */
export function grantsPermissions(kind: KindInfo): boolean {
  return [roleKind, clusterRoleKind, roleBindingKind, clusterRoleBindingKind].includes(kind);
}
