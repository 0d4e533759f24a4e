import { programName } from '@kubelab/api';
import { type ApiFault, apiFaultExemptions, possibleVerbs } from '@kubelab/chaos';
import type { ApiCall } from '../request/contract.js';
import type { ObservedRequest } from './contract.js';

/** Whether an injected API fault applies to the request's client, verb and resource. */
export function selectsRequest(fault: ApiFault, call: ApiCall, request: ObservedRequest): boolean {
  const verbs: readonly string[] = fault.verbs ?? possibleVerbs(fault);
  return (
    request.group !== apiFaultExemptions.apiGroup &&
    verbs.includes(request.verb) &&
    selectsClient(fault, call) &&
    selectsResource(fault, request)
  );
}

function selectsClient(fault: ApiFault, { user, headers }: ApiCall): boolean {
  const account = fault.serviceAccount?.replace('/', ':');
  return (
    !apiFaultExemptions.users.includes(user.name) &&
    (fault.user === undefined || fault.user === user.name) &&
    (fault.group === undefined || user.groups.includes(fault.group)) &&
    (account === undefined || user.name === `system:serviceaccount:${account}`) &&
    matchesUserAgent(headers['user-agent'] ?? '', fault.userAgent ?? '')
  );
}

export function selectsResource(
  fault: ApiFault,
  { group, resource, subresource }: Pick<ObservedRequest, 'group' | 'resource' | 'subresource'>,
): boolean {
  if (fault.resource === undefined) return true;
  const [faultResource, faultSubresource = ''] = fault.resource.split('/');
  return (
    (faultResource === resource || faultResource === `${resource}.${group}`) &&
    (faultSubresource === '*' || faultSubresource === subresource)
  );
}

interface ObjectIdentity {
  readonly namespace?: string | undefined;
  readonly name?: string | undefined;
  readonly generateName?: string | undefined;
}

/** Whether the fault selects the namespace and the name of a request or of an object. */
export function selectsObject({ namespace, name }: ApiFault, object: ObjectIdentity): boolean {
  if (namespace !== undefined && namespace !== object.namespace) return false;
  if (name === undefined) return true;
  return [object.name ?? '', object.generateName ?? ''].some((candidate) =>
    name.endsWith('*') ? candidate.startsWith(name.slice(0, -1)) : candidate === name,
  );
}

/**
 * kubelab's components also match by their short names: `scheduler` matches the user agent
 * `kube-scheduler/kubelab`.
 */
function matchesUserAgent(agent: string, prefix: string): boolean {
  return agent.startsWith(prefix) || agent === `${programName(prefix.split('/')[0] ?? '')}/kubelab`;
}
