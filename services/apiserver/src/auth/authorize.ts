import { type ClusterRole, deepEqual, type PolicyRule, type Versioned } from '@kubelab/api';
import type { UserInfo } from '../request/scope.js';
import type { Storage } from '../storage/storage.js';
import type { Attributes, Decision } from './attributes.js';
import { NodeAuthorizer, nodeNameOf } from './node-authorizer.js';
import { NodeGraph } from './node-graph.js';
import { Rbac } from './rbac.js';

export type { Attributes } from './attributes.js';

/** Members of this group may do everything, regardless of roles. */
export const mastersGroup = 'system:masters';
/**
 * Reported when a node's rules are requested. The permissions of a node follow from its pods, and cannot be
 * listed as rules.
 */
export const nodeRulesError = 'node authorizer does not support user rule resolution';

export const authorizationModes = ['Node', 'RBAC', 'AlwaysAllow', 'AlwaysDeny'] as const;
export type AuthorizationMode = (typeof authorizationModes)[number];

/**
 * Checks `system:masters`, then the authorization modes in order. The first mode that allows a request
 * decides, and none of them can deny it. If no mode allows the request, the client gets the reasons of all
 * modes.
 */
export class Authorizer {
  readonly #nodeAuthorizer: NodeAuthorizer;
  readonly #rbac: Rbac;
  readonly #modes: readonly AuthorizationMode[];
  /** Objects to which the pods of each node refer. NodeRestriction uses them too. */
  readonly graph: NodeGraph;

  readonly #onAllowed: (mode: 'Node' | 'RBAC') => void;

  /** `onAllowed` is called whenever the Node or RBAC authorizer allows a request. */
  constructor(
    cluster: Versioned,
    storage: Storage,
    onAllowed: (mode: 'Node' | 'RBAC') => void,
    modes: readonly AuthorizationMode[] = ['Node', 'RBAC'],
  ) {
    this.#modes = modes;
    this.#onAllowed = onAllowed;
    this.graph = new NodeGraph(storage);
    this.#nodeAuthorizer = new NodeAuthorizer(cluster, this.graph);
    this.#rbac = new Rbac(storage);
  }

  authorize(user: UserInfo, attributes: Attributes): Decision {
    if (user.groups.includes(mastersGroup)) return { allowed: true, reason: '' };
    const abstentions: Decision[] = [];
    for (const mode of this.#modes) {
      if (mode === 'AlwaysAllow') return { allowed: true, reason: '' };
      if (mode === 'AlwaysDeny') {
        abstentions.push({ allowed: false, reason: 'Everything is forbidden.' });
        continue;
      }
      const decision = (mode === 'Node' ? this.#nodeAuthorizer : this.#rbac).authorize(user, attributes);
      if (decision.allowed) {
        this.#onAllowed(mode);
        return decision;
      }
      abstentions.push(decision);
    }
    return {
      allowed: false,
      reason: abstentions.flatMap(({ reason }) => (reason === '' ? [] : [reason])).join('\n'),
    };
  }

  allows(user: UserInfo, attributes: Attributes): boolean {
    return this.authorize(user, attributes).allowed;
  }

  /** All RBAC rules of a user in a namespace, for SelfSubjectRulesReview and the escalation check. */
  rulesFor(user: UserInfo, namespace: string): PolicyRule[] {
    return this.#rbac.rulesFor(user, namespace).rules;
  }

  /** Reasons why the result of `rulesFor` may be incomplete. */
  ruleErrors(user: UserInfo, namespace: string): string[] {
    const { errors } = this.#rbac.rulesFor(user, namespace);
    const isNode = this.#modes.includes('Node') && nodeNameOf(user) !== undefined;
    return isNode ? [nodeRulesError, ...errors] : errors;
  }

  /**
   * Whether an aggregated role contains only rules of the roles that it selects. A subset is enough: while
   * many roles are being created, as by a Helm chart, the aggregation controller may not know all of them
   * yet.
   */
  hasOnlyAggregatedRules(role: ClusterRole): boolean {
    const aggregated = this.#rbac.aggregatedRulesOf(role);
    if (aggregated === undefined) return false;
    return (role.rules ?? []).every((rule) => aggregated.some((known) => deepEqual(known, rule)));
  }

  /**
   * Returns the rules of a role, or undefined if it does not exist. `namespace` is ignored for a ClusterRole.
   */
  rulesOfRole(
    ref: { readonly kind: string; readonly name: string },
    namespace: string,
  ): readonly PolicyRule[] | undefined {
    return this.#rbac.roleRules(ref, namespace);
  }
}
