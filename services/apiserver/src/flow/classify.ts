import type {
  FlowcontrolSubject,
  FlowSchema,
  NonResourcePolicyRule,
  PolicyRulesWithSubjects,
  ResourcePolicyRule,
} from '@kubelab/api';
import type { RequestInfo } from '../request/request-info.js';
import type { UserInfo } from '../request/scope.js';

/** Limit of users whose matching schemas are cached. The cache is cleared when it is full. */
const cachedUsersMax = 2_000;

type Rules = Pick<PolicyRulesWithSubjects, 'resourceRules' | 'nonResourceRules'>;

interface Candidate<T> {
  readonly schema: T;
  /** The rules whose subjects include the user. */
  readonly rules: readonly Rules[];
}

/**
 * Finds the FlowSchema of a request: the one with the lowest `matchingPrecedence` that has a rule for the
 * user and the request. `T` lets the caller attach data, such as the priority level, to each schema.
 */
export class Classifier<T extends { readonly schema: FlowSchema }> {
  readonly #sortedSchemas: readonly T[];
  readonly #candidatesByUser = new Map<string, readonly Candidate<T>[]>();

  constructor(schemas: readonly T[]) {
    const precedenceOf = ({ schema }: T) => schema.spec?.matchingPrecedence ?? 1_000;
    const nameOf = ({ schema }: T) => schema.metadata.name;
    this.#sortedSchemas = [...schemas].sort(
      (a, b) => precedenceOf(a) - precedenceOf(b) || (nameOf(a) < nameOf(b) ? -1 : 1),
    );
  }

  find(user: UserInfo, info: RequestInfo): T | undefined {
    for (const { schema, rules } of this.#candidatesOf(user))
      if (rules.some((rule) => matchesRequest(rule, info))) return schema;
    return undefined;
  }

  /** Returns the schemas that can match the user. Most schemas are for other users, so this list is short. */
  #candidatesOf(user: UserInfo): readonly Candidate<T>[] {
    const key = `${user.name}\n${user.groups.join('\n')}`;
    const cached = this.#candidatesByUser.get(key);
    if (cached !== undefined) return cached;
    const candidates = this.#sortedSchemas.flatMap((candidate) => {
      const rules = (candidate.schema.spec?.rules ?? []).filter(({ subjects }) =>
        subjects.some((subject) => matchesSubject(subject, user)),
      );
      return rules.length === 0 ? [] : [{ schema: candidate, rules }];
    });
    if (this.#candidatesByUser.size >= cachedUsersMax) this.#candidatesByUser.clear();
    this.#candidatesByUser.set(key, candidates);
    return candidates;
  }
}

function matchesSubject(
  { kind, user, group, serviceAccount }: FlowcontrolSubject,
  { name, groups }: UserInfo,
): boolean {
  switch (kind) {
    case 'User':
      return user?.name === '*' || user?.name === name;
    case 'Group':
      return group?.name === '*' || (group !== undefined && groups.includes(group.name));
    case 'ServiceAccount': {
      const prefix = `system:serviceaccount:${serviceAccount?.namespace}:`;
      return serviceAccount?.name === '*'
        ? name.startsWith(prefix)
        : name === `${prefix}${serviceAccount?.name}`;
    }
    default:
      return false;
  }
}

function matchesRequest({ resourceRules = [], nonResourceRules = [] }: Rules, info: RequestInfo): boolean {
  return info.resource
    ? resourceRules.some((rule) => matchesResource(rule, info))
    : nonResourceRules.some((rule) => matchesPath(rule, info));
}

const includesOrWildcard = (list: readonly string[], value: string) =>
  list.includes('*') || list.includes(value);

function matchesResource(rule: ResourcePolicyRule, info: RequestInfo & { readonly resource: true }): boolean {
  const { verb, group, resourceName, subresource } = info;
  if (!includesOrWildcard(rule.verbs, verb) || !includesOrWildcard(rule.apiGroups, group)) return false;
  if (
    !includesOrWildcard(rule.resources, subresource === '' ? resourceName : `${resourceName}/${subresource}`)
  )
    return false;
  const namespace = namespaceOf(info);
  return namespace === '' ? rule.clusterScope === true : includesOrWildcard(rule.namespaces ?? [], namespace);
}

function matchesPath(
  { verbs, nonResourceURLs }: NonResourcePolicyRule,
  { verb, path }: RequestInfo & { readonly resource: false },
): boolean {
  return (
    includesOrWildcard(verbs, verb) &&
    nonResourceURLs.some((url) => url === path || (url.endsWith('*') && path.startsWith(url.slice(0, -1))))
  );
}

/** For a Namespace object, the namespace is its own name. */
function namespaceOf({ resourceName, name, namespace }: RequestInfo & { readonly resource: true }): string {
  return resourceName === 'namespaces' && name !== '' ? name : namespace;
}

/**
 * Returns the flow distinguisher. Requests of one flow compete with each other, and share the level fairly
 * with other flows.
 */
export function distinguisherOf({ spec }: FlowSchema, user: UserInfo, info: RequestInfo): string {
  switch (spec?.distinguisherMethod?.type) {
    case 'ByUser':
      return user.name;
    case 'ByNamespace':
      return info.resource ? namespaceOf(info) : '';
    default:
      return '';
  }
}
