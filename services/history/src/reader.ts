import { ApiError, isObject } from '@kubelab/api';
import type { ApiTransport } from '@kubelab/client';
import { groups } from '@kubelab/topology';
import { WireError } from '@kubelab/wire';
import type { Identity } from '@kubelab/world';

const reviewDeadlineMs = 3_000;
/** The only user that may impersonate others. The apiservers apply the same rule. */
const impersonator = 'dashboard-0';

/** `resourceAttributes` of a SubjectAccessReview. Without a namespace it means all namespaces. */
export interface Permission {
  readonly verb: 'get' | 'list';
  /** '' for the core group. */
  readonly group: string;
  readonly resource: string;
  readonly subresource?: string | undefined;
  readonly namespace?: string | undefined;
  readonly name?: string | undefined;
}

/** The user who sends a query to the history service, with methods to check their permissions. */
export interface Reader {
  /**
   * Operators may read data about the cluster's components: incidents, traces, and their logs and metrics.
   */
  readonly isOperator: boolean;
  /**
   * Throws WireError `permissionDenied` unless the user is an operator. `resourceName` names the requested
   * data, such as `incidents`.
   */
  requireOperator(resourceName: string): void;
  /**
   * Sends a SubjectAccessReview, whose result is cached for the query. Members of `system:masters` skip the
   * review, so the administrator can read while the cluster is broken. Throws WireError `unavailable` if no
   * apiserver responds.
   */
  isAllowed(permission: Permission): Promise<boolean>;
  /**
   * Throws WireError `permissionDenied`, with the same message as an apiserver, if the user lacks the
   * permission.
   */
  require(permission: Permission): Promise<void>;
}

/** history-0 itself, when one recorder queries another. */
export const ownReader: Reader = {
  isOperator: true,
  requireOperator: () => undefined,
  isAllowed: async () => true,
  require: async () => undefined,
};

/**
 * Creates the `Reader` for an authenticated peer. `impersonation` is the user that the dashboard server
 * impersonates, if any.
 */
export function createReader(api: ApiTransport, peer: Identity, impersonation: unknown): Reader {
  const { commonName: user, organizations } =
    impersonation === undefined ? peer : resolveImpersonation(peer, impersonation);
  const isOperator = organizations.includes(groups.operators);
  const decisions = new Map<string, Promise<boolean>>();
  const isAllowed = async (permission: Permission) => {
    if (organizations.includes(groups.masters)) return true;
    const key = JSON.stringify(permission);
    const spec = { user, groups: [...organizations, 'system:authenticated'], resourceAttributes: permission };
    const decision = decisions.get(key) ?? reviewAccess(api, spec);
    decisions.set(key, decision);
    return decision;
  };
  return {
    isOperator,
    requireOperator: (resourceName) => {
      if (isOperator) return;
      throw new WireError(
        'permissionDenied',
        `only ${groups.operators} may read ${resourceName}; you are ${user}`,
      );
    },
    isAllowed,
    require: async (permission) => {
      if (!(await isAllowed(permission)))
        throw new WireError('permissionDenied', forbiddenMessage(user, permission));
    },
  };
}

function resolveImpersonation(peer: Identity, impersonation: unknown): Identity {
  if (peer.commonName !== impersonator)
    throw new WireError('permissionDenied', `${peer.commonName} may not impersonate other users`);
  const { commonName, organizations } = isObject(impersonation) ? impersonation : {};
  if (typeof commonName === 'string' && Array.isArray(organizations))
    return { commonName, organizations: organizations.map(String) };
  throw new WireError(
    'invalidArgument',
    'the field "as" must be an object with commonName and organizations',
  );
}

async function reviewAccess(api: ApiTransport, spec: object): Promise<boolean> {
  const request = { apiVersion: 'authorization.k8s.io/v1', kind: 'SubjectAccessReview', spec };
  try {
    const { body } = await api.request({
      method: 'POST',
      path: '/apis/authorization.k8s.io/v1/subjectaccessreviews',
      body: Buffer.from(JSON.stringify(request)),
      deadlineMs: reviewDeadlineMs,
    });
    const response: unknown = JSON.parse(Buffer.from(body).toString());
    return isObject(response) && isObject(response.status) && response.status.allowed === true;
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    throw new WireError('unavailable', `no apiserver can check your permissions: ${error.message}`);
  }
}

function forbiddenMessage(
  user: string,
  { verb, group, resource, subresource, namespace }: Permission,
): string {
  const resourceName = subresource === undefined ? resource : `${resource}/${subresource}`;
  const scope = namespace === undefined ? 'at the cluster scope' : `in the namespace "${namespace}"`;
  return `User "${user}" cannot ${verb} resource "${resourceName}" in API group "${group}" ${scope}`;
}
